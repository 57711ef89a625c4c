#include "try/config/repository.h"

#include <filesystem>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/files.h"

namespace try_::config {

Repository ReadRepository() {
  namespace fs = std::filesystem;
  Repository files;
  std::error_code error;
  fs::recursive_directory_iterator at(".", fs::directory_options::skip_permission_denied, error);
  for (; !error && at != fs::end(at); at.increment(error)) {
    const std::string name = at->path().filename(), path = at->path().lexically_normal();
    if (name[0] == '.' || name == "node_modules" || name == "third_party" || name == "vendor") {
      at.disable_recursion_pending();
    } else if (IsYamlFile(path) || IsDockerfile(path) || name == "main.go" || name == "Makefile") {
      files[path] = base::ReadFile(path).value_or("");
    }
  }
  return files;
}

bool IsSamplePath(const std::string& path) {
  return Mentions(path, {"sample", "example", "quickstart", "_cr.y", "/cr.y"});
}

bool IsTestPath(const std::string& path) {
  return Mentions("/" + path, {"/e2e/", "/hack/", "/test/", "/tests/", "/testdata/"});
}

bool IsDockerfile(const std::string& path) {
  const std::string name = absl::AsciiStrToLower(std::filesystem::path(path).filename().string());
  const auto has = [&](const char* word) { return name.starts_with(word) || name.ends_with(word); };
  return (has("dockerfile") || has("containerfile")) && !name.ends_with("ignore");
}

bool IsYamlFile(const std::string& path) {
  return path.ends_with(".yaml") || path.ends_with(".yml");
}

std::string DirectoryOf(const std::string& path) {
  const std::string directory = std::filesystem::path(path).parent_path();
  return directory.empty() ? "." : directory;
}

bool Mentions(const std::string& text, std::initializer_list<const char*> parts) {
  return absl::c_any_of(parts, [&](const char* part) { return absl::StrContains(text, part); });
}

std::vector<Yaml> ObjectsIn(const std::string& text) {
  return ParseYaml(text, "").value_or(std::vector<Yaml>());
}

}  // namespace try_::config

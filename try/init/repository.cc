#include "try/init/repository.h"

#include <filesystem>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "base/files.h"

namespace try_::config {
namespace {

namespace fs = std::filesystem;

// Both paths are absolute, and `here` is the working directory. It is left out unless it is `root`.
Repository ReadTree(const fs::path& root, const fs::path& here) {
  Repository files;
  std::error_code error;
  fs::recursive_directory_iterator at(root, fs::directory_options::skip_permission_denied, error);
  for (; !error && at != fs::end(at); at.increment(error)) {
    const std::string name = at->path().filename(), path = at->path().lexically_relative(here);
    if (path == "." || name[0] == '.' || name == "node_modules" || name == "third_party" ||
        name == "vendor") {
      at.disable_recursion_pending();
    } else if (IsYamlFile(path) || IsDockerfile(path)) {
      files[path] = base::ReadFile(path).value_or("");
    } else if (name.ends_with(".go") && !name.ends_with("_test.go")) {
      const std::string text = "\n" + base::ReadFile(path).value_or("");
      const bool is_program =
          Mentions(text, {"\npackage main"}) && Mentions(text, {"\nfunc main()"});
      if (is_program && !Mentions(text, {"\n//go:build ignore"})) files[path] = text;
    }
  }
  return files;
}

}  // namespace

Repository ReadRepository() {
  std::error_code error;
  const fs::path here = fs::current_path(error);
  return ReadTree(here, here);
}

Repository ReadRestOfWorkTree() {
  std::error_code error;
  const fs::path here = fs::current_path(error);
  for (fs::path root = here; root.has_relative_path(); root = root.parent_path()) {
    if (fs::exists(root / ".git", error)) return root == here ? Repository() : ReadTree(root, here);
  }
  return {};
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

std::string ApiGroupOf(const Yaml& object) {
  const std::string version = TextAt(object, {"apiVersion"});
  return absl::StrContains(version, '/') ? version.substr(0, version.find('/')) : "";
}

bool IsCustomResource(const Yaml& object) {
  constexpr absl::string_view kOwn[] = {"admissionregistration.k8s.io",
                                        "apiextensions.k8s.io",
                                        "coordination.k8s.io",
                                        "networking.k8s.io",
                                        "node.k8s.io",
                                        "rbac.authorization.k8s.io",
                                        "scheduling.k8s.io",
                                        "storage.k8s.io"};
  const std::string group = ApiGroupOf(object);
  return absl::StrContains(group, '.') && !absl::c_linear_search(kOwn, group);
}

const Yaml* VersionOf(const Yaml& object, const std::vector<Yaml>& crds) {
  for (const Yaml& crd : crds) {
    for (const Yaml& version : At(crd, {"spec", "versions"})) {
      const std::string api_version =
          absl::StrCat(TextAt(crd, {"spec", "group"}), "/", TextAt(version, {"name"}));
      const bool is_its_type = At(crd, {"spec", "names", "kind"}) == At(object, {"kind"}) &&
                               TextAt(object, {"apiVersion"}) == api_version;
      if (is_its_type && At(version, {"served"}) == true) return &version;
    }
  }
  return nullptr;
}

const Yaml& SchemaOf(const Yaml& version) { return At(version, {"schema", "openAPIV3Schema"}); }

std::vector<Yaml> ObjectsIn(const std::string& text) {
  return ParseYaml(text, "").value_or(std::vector<Yaml>());
}

}  // namespace try_::config

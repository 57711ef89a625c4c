#include "reports/render/repository.h"

#include <filesystem>
#include <set>
#include <string>
#include <vector>

#include "base/command.h"

namespace reports {
namespace {

using Path = std::filesystem::path;

bool PathExists(const Path& path) {
  std::error_code error;
  return std::filesystem::exists(path, error);
}

// A checkout in CI has no .git if the runner lacks Git.
Path RepositoryOf(const Path& directory) {
  std::error_code error;
  const Path workspace = base::GetEnv("GITHUB_WORKSPACE", "/");
  for (Path at = directory; at.has_relative_path(); at = at.parent_path()) {
    if (PathExists(at / ".git") || std::filesystem::equivalent(at, workspace, error)) return at;
  }
  return directory;
}

// Returns the directories with a go.mod under `root`.
std::set<Path> GoModulesIn(const Path& root) {
  std::set<Path> modules;
  std::error_code error;
  std::filesystem::recursive_directory_iterator at(
      root, std::filesystem::directory_options::skip_permission_denied, error);
  for (; !error && at != std::filesystem::end(at); at.increment(error)) {
    const std::string name = at->path().filename();
    if (name.starts_with('.') || name == "vendor" || name == "node_modules")
      at.disable_recursion_pending();
    if (name == "go.mod") modules.insert(at->path().parent_path());
  }
  return modules;
}

class RepositoryPaths {
 public:
  // A source of `try` is relative to its Go module, which may be above, below or beside the
  // working directory.
  explicit RepositoryPaths(const Result& result) {
    std::error_code error;
    const Path here = std::filesystem::current_path(error);
    root_ = RepositoryOf(here);
    if (result.has_gate()) bases_.push_back(std::filesystem::canonical(base::Root(), error));
    for (Path at = here; at != root_; at = at.parent_path()) bases_.push_back(at);
    bases_.push_back(root_);
    if (result.has_gate() || root_ == root_.root_path()) return;
    for (const Path& module : GoModulesIn(here)) bases_.push_back(module);
    for (const Path& module : GoModulesIn(root_)) bases_.push_back(module);
  }

  std::string OfFile(const std::string& file) const {
    for (const Path& base : bases_) {
      if (file.empty() || !PathExists(base / file)) continue;
      const Path relative = (base / file).lexically_normal().lexically_relative(root_);
      return relative.empty() || *relative.begin() == ".." ? file : relative.string();
    }
    return file;
  }

  // The same for "FILE:LINE".
  std::string OfSource(const std::string& source) const {
    const size_t colon = source.rfind(':');
    return colon == std::string::npos ? OfFile(source)
                                      : OfFile(source.substr(0, colon)) + source.substr(colon);
  }

 private:
  Path root_;
  std::vector<Path> bases_;  // The most likely first.
};

}  // namespace

Result WithRepositoryPaths(Result result) {
  if (result.causes().empty()) return result;
  const RepositoryPaths paths(result);
  for (CauseReport& cause : *result.mutable_causes()) {
    cause.set_input_file(paths.OfFile(cause.input_file()));
    for (PlaceReport& place : *cause.mutable_where())
      place.set_source(paths.OfSource(place.source()));
    for (engine::TimelineStep& step : *cause.mutable_timeline()->mutable_steps()) {
      for (engine::Event& event : *step.mutable_events())
        event.set_source(paths.OfSource(event.source()));
    }
  }
  return result;
}

}  // namespace reports

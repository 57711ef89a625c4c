// The operator under test: its file, its build, its bundle and its selected workloads.
// See: docs/try/project.md

#ifndef TRY_COMMANDS_PROJECT_H_
#define TRY_COMMANDS_PROJECT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "reports/result.pb.h"
#include "try/commands/options.h"
#include "try/config/bundle.h"
#include "try/config/workloads.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

// Like base::ReadFile, but refuses a file of more than `mebibytes` without reading it.
absl::StatusOr<std::string> ReadFileOfAtMost(size_t mebibytes, const std::string& file);

// Returns the project file or the example that `options` name, or else stopgap.yaml. With a
// command, that file is optional. Errors: InvalidArgument if it is missing or invalid.
absl::StatusOr<config::File> LoadFile(const TryOptions& options);

class Project {
 public:
  // Runs the file's `build`, selects the workloads and renders the bundle into `directory`. Errors:
  // InvalidArgument, with the place in the file.
  static absl::StatusOr<Project> Prepare(config::File file, const TryOptions& options,
                                         const std::string& directory);

  const config::File& file() const { return file_; }
  const config::Bundle& bundle() const { return bundle_; }
  const std::vector<config::Workload>& workloads() const { return workloads_; }

  bool omits_workloads() const { return omits_workloads_; }

  // Sets the digests of each workload's `images`, which are in the same order.
  void PinImages(const std::vector<protocol::FetchedImage>& images);

  // Returns the rules that are not in `results`, if these come from a complete test.
  std::vector<reports::RuleUse> UnusedRules(const std::vector<reports::Result>& results) const;

  // Adds rules for the bugs in `result` to the file.
  absl::Status Accept(const reports::Result& result, const std::string& reason) const;

 private:
  config::File file_;
  config::Bundle bundle_;
  std::vector<config::Workload> workloads_;
  bool omits_workloads_ = false;
  bool tests_all_ = false;  // Whether no flag narrows the search.
};

}  // namespace try_

#endif  // TRY_COMMANDS_PROJECT_H_

// Turns the workloads of a project file into the options of campaigns.

#ifndef CLI_PROJECT_WORKLOADS_H_
#define CLI_PROJECT_WORKLOADS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "cli/common/options.h"
#include "cli/project/file.h"
#include "live/sandbox.pb.h"

namespace cli {

struct Workload {
  std::string name;   // "basic", or "basic-delete" if it is generated.
  std::string entry;  // Its key in the file: "basic".
  // The file's flags, followed by the user's. `arguments` selects this workload again.
  TryOptions options;
  // Only the processes, namespace, steps and step expectations.
  live::protocol::OpenRequest open;
  std::vector<std::string> labels;  // Of the steps.
};

// Returns all workloads in the file's order; a file without any has one named "default". The lists
// of `flags`, the user's command line, add to the file's, and its other values replace the file's.
// Errors: InvalidArgument, with the place in the file.
absl::StatusOr<std::vector<Workload>> WorkloadsOf(const ProjectFile& file, const TryOptions& flags);

}  // namespace cli

#endif  // CLI_PROJECT_WORKLOADS_H_

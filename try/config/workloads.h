// Turns the workloads of a project file into the options of campaigns.

#ifndef TRY_CONFIG_WORKLOADS_H_
#define TRY_CONFIG_WORKLOADS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/config/file.h"
#include "try/options.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

struct Workload {
  std::string name;   // "basic", or "basic-delete" if it is generated.
  std::string entry;  // Its key in the file: "basic".
  // The file's flags, followed by the user's. `arguments` selects this workload again.
  TryOptions options;
  // Only the processes, namespace, steps and step expectations.
  protocol::OpenRequest open;
  std::vector<std::string> labels;  // Of the steps.
};

// Returns all workloads in the file's order; a file without any has one named "default". The lists
// of `flags`, the user's command line, add to the file's, and its other values replace the file's.
// Errors: InvalidArgument, with the place in the file.
absl::StatusOr<std::vector<Workload>> WorkloadsOf(const ProjectFile& file, const TryOptions& flags);

}  // namespace try_

#endif  // TRY_CONFIG_WORKLOADS_H_

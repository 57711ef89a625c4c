// Turns a file and the flags into one complete Campaign for each workload.

#ifndef TRY_CONFIG_WORKLOADS_H_
#define TRY_CONFIG_WORKLOADS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/config/file.h"

namespace try_::config {

struct Workload {
  std::string entry;  // Its key in the file, such as "basic"; empty if the file has no workloads.
  Campaign campaign;  // Has no `workloads`.
};

// Returns all workloads in the file's order. The top level, the workload and `flags` are merged in
// this order: lists add up, and for other values the last one counts.
std::vector<Workload> WorkloadsOf(const File& file, const Campaign& flags);

// Keeps the workloads whose name is among `names`, or all if that is empty. Errors:
// InvalidArgument if a name selects none.
absl::Status Select(const std::vector<std::string>& names, std::vector<Workload>& workloads);

}  // namespace try_::config

#endif  // TRY_CONFIG_WORKLOADS_H_

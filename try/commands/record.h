// `stopgap record`: turns the writes of a client, such as an end-to-end test, into a workload.
// See: docs/try/project.md#recording

#ifndef TRY_COMMANDS_RECORD_H_
#define TRY_COMMANDS_RECORD_H_

#include "absl/status/statusor.h"
#include "try/commands/options.h"

namespace try_ {

// Returns the exit code, which is 1 if the client fails and 3 if the saved workload fails RunCheck.
// Only a client that succeeds changes any file. Errors: InvalidArgument if the workload cannot be
// added, the controller fails or the client writes nothing.
absl::StatusOr<int> RecordWorkload(const RecordOptions& options);

}  // namespace try_

#endif  // TRY_COMMANDS_RECORD_H_

// `stopgap init`: writes stopgap.yaml for the repository in the working directory.
// See: docs/try/project.md#stopgap-init

#ifndef TRY_COMMANDS_INIT_H_
#define TRY_COMMANDS_INIT_H_

#include "absl/status/statusor.h"
#include "try/commands/options.h"

namespace try_ {

// Returns the exit code, which is 3 if the file is written but its sample has not worked. Errors:
// InvalidArgument if the file exists, if the repository has neither a bundle nor CRDs, or if the
// user has not chosen among several programs or samples.
absl::StatusOr<int> RunInit(const InitOptions& options);

}  // namespace try_

#endif  // TRY_COMMANDS_INIT_H_

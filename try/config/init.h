// `stopgap init`: writes stopgap.yaml for the repository in the working directory.
// See: docs/try/project.md#stopgap-init

#ifndef CLI_PROJECT_INIT_H_
#define CLI_PROJECT_INIT_H_

#include "absl/status/statusor.h"
#include "cli/common/options.h"

namespace cli {

// Returns the exit code. Errors: InvalidArgument if the file exists, or if the repository has
// neither a bundle nor CRDs.
absl::StatusOr<int> RunInit(const InitOptions& options);

}  // namespace cli

#endif  // CLI_PROJECT_INIT_H_

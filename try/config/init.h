// `stopgap init`: writes stopgap.yaml for the repository in the working directory.
// See: docs/try/project.md#stopgap-init

#ifndef TRY_CONFIG_INIT_H_
#define TRY_CONFIG_INIT_H_

#include "absl/status/statusor.h"

namespace try_::config {

inline constexpr char kDefaultFile[] = "stopgap.yaml";

struct InitOptions {
  bool force = false;
  bool schema = false;     // Only print the JSON Schema.
  bool reference = false;  // Only print the reference page.
};

// Returns the exit code. Errors: InvalidArgument if the file exists, or if the repository has
// neither a bundle nor CRDs.
absl::StatusOr<int> RunInit(const InitOptions& options);

}  // namespace try_::config

#endif  // TRY_CONFIG_INIT_H_

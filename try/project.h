// `stopgap try` with a project file: one campaign for each of its workloads.
// See: docs/try/project.md

#ifndef TRY_PROJECT_H_
#define TRY_PROJECT_H_

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "try/options.h"

namespace try_ {

// Builds the operator, tests the selected workloads of `flags.config`, prints and writes the
// reports, and returns the exit code. Errors: InvalidArgument for an invalid file, a failed build
// or unusable paths.
absl::StatusOr<int> RunProject(const TryOptions& flags);

// Builds the operator and returns the result of `replay` for the first of `flags.workloads`. Known
// findings do not apply. Errors: as above.
absl::StatusOr<int> ReplayProject(const TryOptions& flags,
                                  absl::FunctionRef<absl::StatusOr<int>(const TryOptions&)> replay);

}  // namespace try_

#endif  // TRY_PROJECT_H_

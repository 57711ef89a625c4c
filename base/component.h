// Finds the other programs that a command needs, such as the sandbox.

#ifndef BASE_COMPONENT_H_
#define BASE_COMPONENT_H_

#include <string>

#include "absl/status/statusor.h"

namespace base {

// Returns the path of a component that tools/setup/component lists. The first of these applies:
// - The variable STOPGAP_NAME, with NAME in upper case and underscores.
// - In a source checkout, the output of `tools/setup/component NAME`, which installs or rebuilds
// it.
// - In a release archive, `archived`. An initial "./" stands for the executable's directory.
// Errors: InvalidArgument if the script fails, or if `archived` is needed but empty.
absl::StatusOr<std::string> Component(const std::string& name, const std::string& archived = "");

}  // namespace base

#endif  // BASE_COMPONENT_H_

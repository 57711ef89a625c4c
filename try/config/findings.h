// Extends the key `known` of a project file.

#ifndef TRY_CONFIG_FINDINGS_H_
#define TRY_CONFIG_FINDINGS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/config/file.h"

namespace try_::config {

// Returns the `text` of a project file with further entries, keeping its comments and layout.
// Errors: InvalidArgument if the text is invalid, or in a flow style that does not allow this.
absl::StatusOr<std::string> WithKnown(const std::string& text, const std::string& name,
                                      const std::vector<Known>& added);

}  // namespace try_::config

#endif  // TRY_CONFIG_FINDINGS_H_

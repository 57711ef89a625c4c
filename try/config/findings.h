// Reads and extends the key `known` of a project file.

#ifndef TRY_CONFIG_FINDINGS_H_
#define TRY_CONFIG_FINDINGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "try/config/file.h"
#include "try/search/known.h"

namespace try_ {

// Returns the entries in the file's order.
KnownFindings KnownIn(const ProjectFile& file);

// Returns the `text` of a project file with further entries, keeping its comments and layout.
// Errors: InvalidArgument if the text is invalid, or in a flow style that does not allow this.
absl::StatusOr<std::string> WithKnown(const std::string& text, const std::string& name,
                                      const KnownFindings& added, const std::string& reason);

}  // namespace try_

#endif  // TRY_CONFIG_FINDINGS_H_

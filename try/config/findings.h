// Reads and extends the key `known` of a project file.

#ifndef CLI_PROJECT_FINDINGS_H_
#define CLI_PROJECT_FINDINGS_H_

#include <string>

#include "absl/status/statusor.h"
#include "cli/project/file.h"
#include "live/known.h"

namespace cli {

// Returns the entries in the file's order.
live::KnownFindings KnownIn(const ProjectFile& file);

// Returns the `text` of a project file with further entries, keeping its comments and layout.
// Errors: InvalidArgument if the text is invalid, or in a flow style that does not allow this.
absl::StatusOr<std::string> WithKnown(const std::string& text, const std::string& name,
                                      const live::KnownFindings& added, const std::string& reason);

}  // namespace cli

#endif  // CLI_PROJECT_FINDINGS_H_

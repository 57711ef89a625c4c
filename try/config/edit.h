// Adds rules, expectations and workloads to the text of a project file.

#ifndef TRY_CONFIG_EDIT_H_
#define TRY_CONFIG_EDIT_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/config/file.h"

namespace try_::config {

// Returns a flow mapping on one line.
std::string MatchText(const Match& match);

// Returns the `text` of a project file with a first rule that ignores each of `matches`, which are
// from MatchText. It keeps the file's comments and layout.
// Errors: InvalidArgument if the text is invalid, or in a flow style that does not allow this.
absl::StatusOr<std::string> WithRules(const std::string& text, const std::string& name,
                                      const std::vector<std::string>& matches,
                                      const std::string& reason);

// Precedes a workload of `init` until WithExpectations edits that.
inline constexpr char kUnconfirmedComment[] =
    "  # Uncertain: no condition shows success. `stopgap check --confirm` adds `expect`.\n";

// Likewise adds values of `expect` to the workload `entry`, or to the top level if that is empty.
// `text` may be empty. Errors: InvalidArgument if it is invalid, or its layout does not allow this.
absl::StatusOr<std::string> WithExpectations(const std::string& text, const std::string& name,
                                             const std::string& entry,
                                             const std::vector<std::string>& expectations);

// Likewise adds a workload named `key`, with the `apply` and `steps` of `workload`. Errors: as
// above, and if the name is malformed or in use, or the top level is the file's only workload.
absl::StatusOr<std::string> WithWorkload(const std::string& text, const std::string& name,
                                         const std::string& key, const Campaign& workload);

}  // namespace try_::config

#endif  // TRY_CONFIG_EDIT_H_

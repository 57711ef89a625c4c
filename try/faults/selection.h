// The names by which the setting `faults` and the rules select actions.
// See: docs/try/faults.md

#ifndef TRY_FAULTS_SELECTION_H_
#define TRY_FAULTS_SELECTION_H_

#include "absl/status/status.h"
#include "try/config/file.h"
#include "try/faults/action.h"

namespace try_ {

// Returns the name that users write, such as "watches".
const char* NameOf(Family family);

// Returns whether `name` is that of the action, or of a set that has the action: its family,
// "default" or "all".
bool NamesAction(absl::string_view name, const FaultAction& action);

// Returns whether a campaign injects the action. The last item of `options.faults` that names the
// action decides: {"api", "no-conflict"} selects the other faults of the API. If all items are
// exclusions, they apply to the default selection.
bool IsSelected(const FaultAction& action, const PlannerOptions& options);

// Checks the names of faults in a project and in the flags. Errors: InvalidArgument, with the line
// and the valid names.
absl::Status CheckFaultNames(const config::File& file, const config::Campaign& flags);

}  // namespace try_

#endif  // TRY_FAULTS_SELECTION_H_

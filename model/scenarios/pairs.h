// Combines two scenarios, to test interactions between faults that no hand-written scenario covers.
// A pair has no file; its name identifies the two scenarios.

#ifndef MODEL_SCENARIOS_PAIRS_H_
#define MODEL_SCENARIOS_PAIRS_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "model/scenarios/scenario.h"

namespace model {

// Separates the two names, as in schema-rival+schema-altered.
inline constexpr char kPairSeparator = '+';

// Returns `first` with the user actions and environment faults of `second` added. Other fields come
// from `second` only if unset in `first`. The pair has no goals and a fault bound of 2. If it has a
// migration, a user can acknowledge its runs. Errors: InvalidArgument if the families differ or the
// combination is invalid.
absl::StatusOr<LoadedScenario> CombineScenarios(const LoadedScenario& first,
                                                const LoadedScenario& second);

}  // namespace model

#endif  // MODEL_SCENARIOS_PAIRS_H_

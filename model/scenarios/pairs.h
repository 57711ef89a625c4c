// Two scenarios made into one: what disturbs the one meets what disturbs the other. Nobody has to
// write it, and it has no file: its name says which two it is made of.

#ifndef MODEL_SCENARIOS_PAIRS_H_
#define MODEL_SCENARIOS_PAIRS_H_

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "model/scenarios/scenario.h"

namespace model {

// What stands between the names of the two, as in schema-rival+schema-altered.
inline constexpr char kPairSeparator = '+';

// Returns the first with the people and the world of the second added. What else the first says
// counts, such as its policy and its files; what it leaves open the second says. Nothing has to be
// reached. Errors: InvalidArgument where the two are of different families, or do not go together.
absl::StatusOr<LoadedScenario> CombineScenarios(const LoadedScenario& first,
                                                const LoadedScenario& second);

}  // namespace model

#endif  // MODEL_SCENARIOS_PAIRS_H_

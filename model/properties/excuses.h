// The properties that an assumption excuses.
//
// The simulator keeps some assumptions by not offering a fault. For the others it does offer the
// fault, such as a forced deletion, so that all remaining properties are checked after it. The harm
// that no operator can prevent is then counted as a reached goal instead of a violation, and the
// search continues.
//
// See: docs/gate/guide.md#reading-the-verdict.

#ifndef MODEL_PROPERTIES_EXCUSES_H_
#define MODEL_PROPERTIES_EXCUSES_H_

#include <array>
#include <cstdint>
#include <iterator>
#include <optional>

#include "model/properties/properties.h"
#include "sim/state/assumption.h"

namespace model {

struct Excuse {
  sim::Assumption assumption;
  Property property;

  friend bool operator==(const Excuse&, const Excuse&) = default;
};

// Everything that a check may excuse.
inline constexpr Excuse kExcuses[] = {
    {sim::Assumption::kNamespaceOutlivesItsRuns, Property::kOperatorStopsNoExecutor},
    {sim::Assumption::kNamespaceOutlivesItsRuns, Property::kNoRunIsForgotten},
    {sim::Assumption::kNamespaceOutlivesItsRuns, Property::kNothingIsLeftInSilence},
    {sim::Assumption::kDeletionIsNotForced, Property::kOperatorStopsNoExecutor},
    {sim::Assumption::kDeletionIsNotForced, Property::kNoRunIsForgotten},
    {sim::Assumption::kDeletionIsNotForced, Property::kNothingIsLeftInSilence},
    {sim::Assumption::kStatusIsNotLost, Property::kOperatorStopsNoExecutor},
    {sim::Assumption::kStatusIsNotLost, Property::kNoRunIsForgotten},
    {sim::Assumption::kStatusIsNotLost, Property::kNothingIsLeftInSilence},
    {sim::Assumption::kLeaseIsNotRemoved, Property::kSqlRunsOnce},
    {sim::Assumption::kLeaseIsNotRemoved, Property::kOneExecutorPerRealm},
    {sim::Assumption::kLeaseIsNotRemoved, Property::kAllBeforeTheMark},
    {sim::Assumption::kLeaseIsNotRemoved, Property::kRealmHeldThroughTheProof},
    {sim::Assumption::kLeaseIsNotRemoved, Property::kEveryVerdictIsSound},
    {sim::Assumption::kJobRunsOnce, Property::kSqlRunsOnce},
    {sim::Assumption::kJobIsStoredOnce, Property::kNothingIsLeftInSilence},
    {sim::Assumption::kRejectionsEnd, Property::kRecoveryEnds},
};

// The number of excused checks, by index in kExcuses.
using ExcuseCounts = std::array<uint64_t, std::size(kExcuses)>;

// Returns the number of the goal that counts `excuse`, which must be in kExcuses.
uint32_t GoalOf(Excuse excuse);

// Returns the index in kExcuses that `goal` counts, or nullopt if it is another kind of goal.
std::optional<size_t> ExcuseOfGoal(uint32_t goal);

// Returns `assumption` if `is_broken`, for Findings::ExpectUnless.
inline std::optional<sim::Assumption> BrokenIf(bool is_broken, sim::Assumption assumption) {
  return is_broken ? std::optional(assumption) : std::nullopt;
}

}  // namespace model

#endif  // MODEL_PROPERTIES_EXCUSES_H_

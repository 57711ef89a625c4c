// The table of what happens to a Pod and when. All faults of single Pods are planned from it, and
// each of its cells gets an early run.
// See: docs/internals/try.md#faults-of-pods

#ifndef TRY_FAULTS_POD_TABLE_H_
#define TRY_FAULTS_POD_TABLE_H_

#include <compare>
#include <cstdint>
#include <optional>

#include "absl/types/span.h"
#include "try/faults/action.h"

namespace try_ {

enum class PodFailure : uint8_t { kDeleted, kFails, kUnready, kNeverStarts };

enum class PodMoment : uint8_t {
  kAfterCreation,
  kWhileIdle,
  kWhileDown,  // The controller has crashed at a convergence point.
  kAtStep,
};

struct PodCell {
  PodFailure what;
  PodMoment when;
  friend auto operator<=>(const PodCell&, const PodCell&) = default;
};

// A way to inject a cell, or the reason why the cell has none.
struct PodTableRow {
  PodCell cell;
  const FaultAction* action = nullptr;
  Trigger::Moment moment = Trigger::START;  // Of the faults that the row plans.
  // A row with an action has one of these. They receive that action.
  Faults (*plan)(const FaultAction&, const PlanInput&) = nullptr;
  Faults (*plan_at_stop)(const FaultAction&, const RestartInput&) = nullptr;
  // Recognizes the row's faults, if the action has others at that moment.
  bool (*has)(const Fault&) = nullptr;
  const char* why_empty = nullptr;
};

absl::Span<const PodTableRow> PodTable();

// These return the faults of all rows with this action.
Faults PlanPodFaults(const FaultAction& action, const PlanInput& input);
Faults PlanPodFaults(const FaultAction& action, const RestartInput& input);

// A value for FaultAction::plan.
template <const FaultAction& action>
FaultLists FromPodTable(const PlanInput& input) {
  FaultLists lists = Singly(input, [](const PlanInput& one) { return PlanPodFaults(action, one); });
  lists.append_range(
      AtStops(input, [](const RestartInput& one) { return PlanPodFaults(action, one); }));
  return lists;
}

// Returns the cell that a fault tests, if it is in the table.
std::optional<PodCell> PodCellOf(const Fault& fault);

// Returns whether a fault's trigger is the creation of a Pod.
bool FollowsPodCreation(const Fault& fault);

}  // namespace try_

#endif  // TRY_FAULTS_POD_TABLE_H_

// Collects the faults that the selected actions plan, and turns them into runs.

#ifndef TRY_SEARCH_PLANNER_H_
#define TRY_SEARCH_PLANNER_H_

#include <compare>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "try/faults/actions.h"
#include "try/faults/lists.h"
#include "try/faults/pod_table.h"

namespace try_ {

class Planner {
 public:
  // `snapshots` must outlive the planner.
  Planner(SnapshotStore& snapshots, PlannerOptions options)
      : snapshots_(snapshots), options_(std::move(options)) {}

  // Returns the input for the faults after those of `run`, without any stop.
  PlanInput InputFor(const RunRecord& run) const;

  // Returns the same with each stop that the run has.
  PlanInput WithAllStops(const RunRecord& run) const;

  // Returns the selected actions that apply to `run`.
  std::vector<const FaultAction*> ActionsFor(const RunRecord& run) const;

  // Returns the requests that repeat the input's run, and add a later fault with a selected action.
  std::vector<RunRequest> Extensions(const PlanInput& input) const;

  // Returns why a plan for `reference` has no run with this action, as a clause.
  std::string WhyUnplanned(const FaultAction& action, const RunRecord& reference) const;

  // Returns what the selected actions leave out without --thorough, beyond the writes that are no
  // targets: "shutdown at more than 2 writes".
  std::vector<std::string> Omissions(const RunRecord& reference) const;

  const PlannerOptions& options() const { return options_; }

 private:
  SnapshotStore& snapshots_;
  const PlannerOptions options_;
};

// Returns the requests that repeat the input's run, and add a later fault with this action.
std::vector<RunRequest> ExtensionsBy(const FaultAction& action, const PlanInput& input);

// Returns the action that a run tests, which is its last. An upgrade counts as a crash.
const FaultAction& ActionOf(const RunRequest& run);

// An action at one kind of moment, or in one cell of the table of Pod faults. Any other fault of
// the cluster is one kind at any moment. The search gives each such kind an early run.
struct RunKind {
  size_t rank;  // See RankOf.
  Trigger::Moment moment = Trigger::START;
  std::string holder = {};  // The action that holds up the controller for an early step.
  std::optional<PodCell> cell = {};
  bool replaces_crashed_pod = false;
  friend auto operator<=>(const RunKind&, const RunKind&) = default;
};
RunKind KindOf(const RunRequest& run);

}  // namespace try_

#endif  // TRY_SEARCH_PLANNER_H_

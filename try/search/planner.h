// Collects the faults that the selected actions plan, and turns them into runs.

#ifndef TRY_SEARCH_PLANNER_H_
#define TRY_SEARCH_PLANNER_H_

#include <compare>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "try/faults/actions.h"
#include "try/faults/pod_table.h"

namespace try_ {

// A run, and the history that it continues.
struct PlannedRun {
  History before;  // Empty, or ends in a crash or a shutdown.
  RunRequest request;
};

class Planner {
 public:
  // `snapshots` must outlive the planner.
  Planner(SnapshotStore& snapshots, PlannerOptions options)
      : snapshots_(snapshots), options_(std::move(options)) {}

  // Returns the runs with a selected fault that can follow `history`, which is empty or ends in a
  // crash or a shutdown. Runs from the initial snapshot target the writes of `reference`. A plain
  // restart counts as the fault that precedes it.
  std::vector<RunRequest> RunsAfter(const History& history, const RunRecord& reference) const;

  // Returns the runs that repeat `failure`, a run from the initial snapshot whose only fault is one
  // of the cluster, and that also fail one of the writes with these indexes.
  std::vector<RunRequest> RunsBeside(const Segment& failure,
                                     const std::vector<size_t>& writes) const;

  // Returns why a plan for `reference` has no run with this action, as a clause.
  std::string WhyUnplanned(const FaultAction& action, const RunRecord& reference) const;

  // Returns what the selected actions leave out without --thorough, beyond the writes that are no
  // targets: "shutdown at more than 2 writes".
  std::vector<std::string> Omissions(const RunRecord& reference) const;

  const PlannerOptions& options() const { return options_; }

 private:
  std::vector<const FaultAction*> ActionsFor(const RunRecord& reference) const;
  PlanInput InputFor(const RunRecord& reference) const;
  bool MayRestartWithFault(const History& history) const;

  SnapshotStore& snapshots_;
  const PlannerOptions options_;
};

// Returns the run of `request` after `history`. If the request replaces the Pod of a crashed
// controller for no other reason, the description of the crash says so.
PlannedRun Continuing(History history, RunRequest request);

// Returns the action that a run tests. That of a plain restart is the crash or the shutdown
// before it.
const FaultAction& ActionOf(const PlannedRun& run);

// An action at one kind of moment, or in one cell of the table of Pod faults. Any other fault of
// the cluster is one kind at any moment. The search gives each such kind an early run.
struct RunKind {
  size_t rank;  // See RankOf.
  Trigger::Moment moment = Trigger::START;
  std::string during = {};
  std::optional<PodCell> cell = {};
  bool replaces_crashed_pod = false;
  friend auto operator<=>(const RunKind&, const RunKind&) = default;
};
RunKind KindOf(const PlannedRun& run);

// Returns the faults of a history in one line, or "no faults".
std::string Describe(const History& history);
std::string Describe(const PlannedRun& run);

// Returns WholeRun(request, record) with the description of its fault.
Segment DescribedRun(const RunRequest& request, const RunRecord& record);

// Returns the descriptions of the faults and crashes in `history`, in order.
std::vector<std::string> FaultsIn(const History& history);

}  // namespace try_

#endif  // TRY_SEARCH_PLANNER_H_

// Chooses the faults to inject, based on the writes of a run without faults.
//
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (OSDI 2022),
// for intermediate, stale and unobserved states.

#ifndef TRY_SEARCH_PLANNER_H_
#define TRY_SEARCH_PLANNER_H_

#include <cstddef>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "try/sandbox/run.h"
#include "try/state/snapshot.h"

namespace try_ {

struct PlannerOptions {
  std::string start;                       // ID of the initial snapshot.
  std::vector<std::string> workload = {};  // A label for each step: "apply changed.yaml".
  bool thorough = false;                   // Inject all fault kinds, at every target.
  // The keys of the only kinds to inject, even if they are not default ones. Empty selects all.
  std::set<std::string> faults = {};
  bool busy = false;          // Inject kBusyCluster even if not thorough.
  bool can_run_twice = true;  // A second process can have its own ports.
  bool upgrade = false;       // An old version of the controller is available.
  bool cuts_runs = false;     // See cut.h.
  // Containers really run. No two histories then reach one state, and long jumps are expensive.
  bool has_images = false;
  std::set<size_t> client_steps = {};  // The indexes of the steps that cannot be early.
};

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

  // Returns why a plan for `reference` has no run of this kind, as a clause.
  std::string WhyUnplanned(Fault::Kind kind, const RunRecord& reference) const;

  // Returns what the selected kinds of fault leave out without --thorough, beyond the writes that
  // are no targets: "shutdown at more than 2 writes".
  std::vector<std::string> Omissions(const RunRecord& reference) const;

  // Returns the runs that stop a Pod of `reference` in a converged cluster, whatever is selected.
  std::vector<RunRequest> Failovers(const RunRecord& reference) const;

  const PlannerOptions& options() const { return options_; }

 private:
  bool Selects(Fault::Kind kind) const;
  std::vector<size_t> TargetsIn(const RunRecord& record) const;
  void AddWriteFaults(const RunRecord& reference, std::vector<Fault>& faults) const;
  void AddBusySteps(const RunRecord& reference, const WriteTarget& target,
                    std::vector<Fault>& faults) const;
  std::vector<size_t> FirstOfEachGroup(const RunRecord& reference) const;
  void AddRejections(const RunRecord& reference, std::vector<Fault>& faults) const;
  std::vector<Fault> InterferencesWith(const RunRecord& reference) const;
  const Object* ChildWrittenBy(const RunRecord& reference, size_t index) const;
  void AddWatchFaults(const RunRecord& reference, std::vector<Fault>& faults) const;
  void AddConcurrencyFaults(const RunRecord& reference, std::vector<Fault>& faults) const;
  void AddPodFaults(const RunRecord& reference, std::vector<Fault>& faults) const;
  using RunningPods = google::protobuf::RepeatedPtrField<protocol::RunningPod>;
  std::vector<PodTarget> PodTargetsOf(Fault::Kind kind, const RunningPods& running) const;
  void AddRestartFaults(const History& history, std::vector<Fault>& faults) const;
  void AddStaleStates(const Segment& past, std::vector<Fault>& faults) const;
  void AddSteps(Fault fault, size_t first, std::vector<Fault>& faults) const;

  SnapshotStore& snapshots_;
  const PlannerOptions options_;
};

// Returns the kind of fault that a run tests. That of a plain restart is kNone after a crash, and
// kTermination after a shutdown.
Fault::Kind KindOf(const PlannedRun& run);

// Returns the faults of a history in one line, or "no faults".
std::string Describe(const History& history);
std::string Describe(const PlannedRun& run);

// Returns whether `history` is a prefix of a run of the current version without faults.
bool IsReferencePrefix(const History& history);

// Returns the value of Fault::step_labels for `count` steps of `workload` from the index `first`
// on.
std::string DescribeSteps(const std::vector<std::string>& workload, size_t first, size_t count);

// Returns WholeRun(request, record) with the description of its fault.
Segment DescribedRun(const RunRequest& request, const RunRecord& record);

// Returns the descriptions of the faults and crashes in `history`, in order.
std::vector<std::string> FaultsIn(const History& history);

}  // namespace try_

#endif  // TRY_SEARCH_PLANNER_H_

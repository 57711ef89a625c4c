// Chooses the faults to inject, based on the writes of a run without faults.
//
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (OSDI 2022),
// for intermediate, stale and unobserved states.

#ifndef TRY_SEARCH_PLANNER_H_
#define TRY_SEARCH_PLANNER_H_

#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "try/oracles/snapshot.h"
#include "try/sandbox/run.h"

namespace try_ {

struct PlannerOptions {
  std::string start;                       // ID of the initial snapshot.
  std::vector<std::string> workload = {};  // A label for each step: "apply changed.yaml".
  bool thorough = false;                   // Inject all fault kinds, without sampling.
  bool busy = false;                       // Inject kBusyCluster even if not thorough.
  bool upgrade = false;                    // An old version of the controller is available.
};

class Planner {
 public:
  // `snapshots` must outlive the planner.
  Planner(SnapshotStore& snapshots, PlannerOptions options)
      : snapshots_(snapshots), options_(std::move(options)) {}

  // Returns the runs that can follow `history`, which is empty or ends in a crash or a shutdown.
  // The first has no fault. Runs from the initial snapshot target the writes of `reference`.
  std::vector<RunRequest> RunsAfter(const History& history, const RunRecord& reference) const;

  const PlannerOptions& options() const { return options_; }

 private:
  void AddWriteFaults(const RunRecord& reference, std::vector<Fault>& faults) const;
  void AddWatchFaults(const RunRecord& reference, std::vector<Fault>& faults) const;
  void AddConcurrencyFaults(const RunRecord& reference, std::vector<Fault>& faults) const;
  void AddRestartFaults(const History& history, std::vector<Fault>& faults) const;
  void AddStaleStates(const Segment& past, std::vector<Fault>& faults) const;
  void AddSteps(Fault fault, size_t first, std::vector<Fault>& faults) const;

  SnapshotStore& snapshots_;
  const PlannerOptions options_;
};

// Returns whether `history` is a prefix of a run of the current version without faults.
bool IsReferencePrefix(const History& history);

// Returns the name of a run in schedules, such as `start, and the request "..." is lost`. It is
// unique among the results of RunsAfter.
std::string LabelOf(const RunRequest& request);

// Returns WholeRun(request, record) with the description of its fault.
Segment DescribedRun(const RunRequest& request, const RunRecord& record);

// Returns the descriptions of the faults and crashes in `history`, in order.
std::vector<std::string> FaultsIn(const History& history);

// Returns up to `most` evenly spaced elements, including the first and the last. Requires most > 1.
std::vector<size_t> Spread(const std::vector<size_t>& all, size_t most);

}  // namespace try_

#endif  // TRY_SEARCH_PLANNER_H_

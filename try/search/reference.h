// The first phase of a search: the runs without faults, to which all others are compared.

#ifndef TRY_SEARCH_REFERENCE_H_
#define TRY_SEARCH_REFERENCE_H_

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "try/oracles/oracle.h"
#include "try/oracles/reference/health.h"
#include "try/oracles/reference/success.h"
#include "try/search/broken_step.h"
#include "try/search/session.h"

namespace try_ {

// A failed reference run is reported too, so it is a value and not an error.
struct Reference {
  // InvalidArgument if the input is invalid, or the controller fails or is inconclusive without
  // faults; Unavailable if the sandbox cannot execute a run; Cancelled if interrupted.
  absl::Status status = absl::OkStatus();
  const RunRecord* run = nullptr;  // The latest run without faults; null if there is none.
  Health health = {};
  // The evidence in that run, without the samples that a rule accepts as unready. It is empty
  // unless the run has converged.
  Success success = {};
  std::set<size_t> rules = {};  // The indexes of the rules that accept its problems.

  // If RunReference sets it, `run` and all others end before that step.
  std::optional<BrokenStep> broken_step = {};

  // RunReference sets the remaining members if `status` is OK.
  std::unique_ptr<Oracle> oracle = nullptr;
  std::vector<WriteTarget> targets = {};   // One for each write of the run.
  std::vector<std::string> labels = {};    // The same.
  const RunRecord* old_version = nullptr;  // The run of `upgrade-from`, if faults upgrade it.
  // False if the run violates an invariant, and also has a problem. That violation is a finding,
  // but no other run can be compared with this one.
  bool permits_faults = true;

  bool is_inconclusive() const { return !health.problems.empty(); }
};

// Gives `pool` the commits to PostgreSQL that have the same results with other random numbers and
// another clock, if there are any.
void LearnCommits(WorkerPool& pool);

// Executes the experiments with which an oracle learns its mask. `run` has converged. The arguments
// must outlive the oracle.
std::unique_ptr<Oracle> LearnOracle(const RunRecord& run, StuckDeletions endless_deletions,
                                    Runner& runner, SnapshotStore& snapshots, Session& session);

// Gives that oracle the runs with which it may judge a difference.
void PlanExperiments(const RunRecord& run, SnapshotStore& snapshots, const Session& session,
                     Oracle& oracle);

// Executes the reference runs. The result refers to `session`.
Reference RunReference(Session& session);

// Executes only the first of them. No other phase accepts the result.
Reference ProbeReference(Session& session);

// Returns the values of `expect` that state the outcome of the samples without evidence. It
// executes further runs.
std::vector<std::string> ProposeExpectations(const Reference& reference, Session& session);

}  // namespace try_

#endif  // TRY_SEARCH_REFERENCE_H_

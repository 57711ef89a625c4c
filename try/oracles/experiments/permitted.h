// Executes the runs without faults that a history may resemble instead of the reference run. Runs
// that do not converge are omitted.

#ifndef TRY_ORACLES_EXPERIMENTS_PERMITTED_H_
#define TRY_ORACLES_EXPERIMENTS_PERMITTED_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/trace.h"
#include "try/sandbox/runner.h"

namespace try_ {

// Histories that show how else a stage may end.
struct Permitted {
  Qualifier when;  // For a difference that one of them lacks.
  std::vector<History> histories = {};
  // A run without the transition that `histories` make. They execute the controller under test, so
  // they prove nothing where it agrees with the reference run.
  std::optional<History> anchor = {};
};

// Ends the last run at its convergence point after `step`, and returns whether it has one.
bool CutAfter(int64_t step, History& history);

// Returns the state at the last convergence point of the step, or null.
const Snapshot* StateAfter(int64_t step, const History& history, SnapshotStore& snapshots);

// Returns RunRequest::last_step for an experiment on `step` in a workload that has `steps`. Whole
// runs would take a time that is quadratic in the steps, but the oracles can reuse them. So a run
// ends early only if that saves several steps.
int32_t EarlyEndFor(int64_t step, int64_t steps);

class Alternatives {
 public:
  // `start` is the ID of the initial snapshot. `runner` must outlive this object.
  Alternatives(Runner& runner, std::string start) : runner_(runner), start_(std::move(start)) {}

  // If `history` has early steps up to `step`: runs in which the controller is down throughout
  // them. The anchor is a fresh install, in which it first starts after `step`.
  Permitted SkippedSteps(const Trace& trace, int64_t step);

  // If `history` is an upgrade: the old version, which is also the anchor, and upgrades at the
  // convergence points before and after its own.
  Permitted Upgrades(const History& history);

  // If `history` still changes in `step` at a time when `reference` has left it: a run that stays
  // in the step until then. Both pass the same deadlines, such as a time to live.
  Permitted LongerRun(const History& history, int64_t step, const RunRecord& reference);

  // The runs with other orders and entropy that are as healthy as `reference`.
  Permitted Orders(const RunRecord& reference);

  // Those of `requests` that stop a Pod up to `step`, and after which the cluster is as healthy as
  // in `reference`. That includes `verify` and the number of ready Pods.
  Permitted Failovers(const std::vector<RunRequest>& requests, int64_t step,
                      const RunRecord& reference);

  // A run in which the controller first starts after `step`. The steps in `omitted` do nothing.
  std::optional<History> StartedAfter(int64_t step, const std::vector<int32_t>& omitted,
                                      int32_t last_step = 0);

  // The same, if it is as healthy as `reference`.
  std::optional<History> CreatedDirectly(int64_t step, const std::vector<int32_t>& omitted,
                                         const RunRecord& reference);

  // A run without faults in which these steps do nothing, if it is as healthy as `reference`.
  std::optional<History> Omitting(const std::vector<int32_t>& steps, const RunRecord& reference);

  // `history` up to its convergence point after `step`, and then a restart.
  std::optional<History> Restarted(History history, int64_t step);

  // A run that stays in `step` for `seconds` longer than `reference`.
  std::optional<History> StayingIn(int64_t step, uint32_t seconds, const RunRecord& reference);

  // Appends a whole run to `history`, and returns whether it converges.
  bool Extend(RunRequest request, History& history);

 private:
  using StepRanges = std::vector<std::pair<int64_t, int64_t>>;  // First and last step.

  std::optional<History> Coalesce(const StepRanges& ranges);

  Runner& runner_;
  const std::string start_;
};

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_PERMITTED_H_

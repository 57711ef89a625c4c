// Executes the runs without faults that a run may resemble instead of the reference run. Runs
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

// Runs that show how else a stage may end.
struct Permitted {
  Qualifier when;  // For a difference that one of them lacks.
  std::vector<const RunRecord*> runs = {};
  // A run without the transition that `runs` make. They execute the controller under test, so
  // they prove nothing where it agrees with the reference run.
  const RunRecord* anchor = nullptr;
};

// Returns the request that repeats `run` and crashes the controller at its convergence point after
// `step`, if it has one since its last start.
std::optional<RunRequest> CrashAfterStep(int64_t step, const RunRecord& run);

// Returns the state at the last convergence point of the step, or null.
const Snapshot* StateAfter(int64_t step, const RunRecord& run, SnapshotStore& snapshots);

// Returns RunRequest::last_step for an experiment on `step` in a workload that has `steps`. Whole
// runs would take a time that is quadratic in the steps, but the oracles can reuse them. So a run
// ends early only if that saves several steps.
int32_t EarlyEndFor(int64_t step, int64_t steps);

class Alternatives {
 public:
  // `runner` must outlive this object. The functions that return a run return null without one.
  explicit Alternatives(Runner& runner) : runner_(runner) {}

  // If `run` has early steps up to `step`: runs in which the controller is down throughout
  // them. The anchor is a fresh install, in which it first starts after `step`.
  Permitted SkippedSteps(const Trace& trace, int64_t step);

  // If `run` is an upgrade: the old version, which is also the anchor, and upgrades at the
  // convergence points before and after its own.
  Permitted Upgrades(const RunRecord& run);

  // If `run` still changes in `step` at a time when `reference` has left it: a run that stays
  // in the step until then. Both pass the same deadlines, such as a time to live.
  Permitted LongerRun(const RunRecord& run, int64_t step, const RunRecord& reference);

  // The runs with other orders and entropy that are as healthy as `reference`.
  Permitted Orders(const RunRecord& reference);

  // Those of `requests` that stop a Pod up to `step`, and after which the cluster is as healthy as
  // in `reference`. That includes `verify` and the number of ready Pods.
  Permitted Failovers(const std::vector<RunRequest>& requests, int64_t step,
                      const RunRecord& reference);

  // A run in which the controller first starts after `step`. The steps in `omitted` do nothing.
  const RunRecord* StartedAfter(int64_t step, const std::vector<int32_t>& omitted,
                                int32_t last_step = 0);

  // The same, if it is as healthy as `reference`.
  const RunRecord* CreatedDirectly(int64_t step, const std::vector<int32_t>& omitted,
                                   const RunRecord& reference);

  // A run without faults in which these steps do nothing, if it is as healthy as `reference`.
  const RunRecord* Omitting(const std::vector<int32_t>& steps, const RunRecord& reference);

  // `run` up to its convergence point after `step`, and then a restart.
  const RunRecord* Restarted(const RunRecord& run, int64_t step);

  // A run like `reference` that stays in `step` for `seconds` longer.
  const RunRecord* StayingIn(int64_t step, uint32_t seconds, const RunRecord& reference);

  // The run of `request`, if it converges and each of its faults begins.
  const RunRecord* Converging(const RunRequest& request);

 private:
  using StepRanges = std::vector<std::pair<int64_t, int64_t>>;  // First and last step.

  const RunRecord* Coalesce(const StepRanges& ranges);

  Runner& runner_;
};

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_PERMITTED_H_

// Tells a value that records the controller's history from a wrong result. Each test needs both a
// certain form of the difference and an experiment. None looks at a name; the rules say in which
// parts of an object the outcome counts.
// See: docs/internals/try.md#records-of-history

#ifndef TRY_ORACLES_EXPERIMENTS_BOOKKEEPING_H_
#define TRY_ORACLES_EXPERIMENTS_BOOKKEEPING_H_

#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "try/oracles/experiments/permitted.h"
#include "try/oracles/experiments/reading.h"

namespace try_ {

// A converged stage of a run, and all of its differences from the reference run.
struct Comparison {
  const RunRecord& run;
  const Stage& stage;
  const Stage& expected;
  const Differences& differences;
};

// Returns the field that `one` is about or, for an item without a key, the whole list.
Place PlaceOf(const Difference& one, const Differences& all);

class Bookkeeping {
 public:
  // Returns the errors of an experiment. Those that Qualifier::kCumulative would excuse have it.
  using Judge = absl::FunctionRef<Differences(const RunRecord&)>;

  // The arguments must outlive this object.
  Bookkeeping(const RunRecord& reference, Alternatives& alternatives, SnapshotStore& snapshots)
      : reference_(reference), alternatives_(alternatives), snapshots_(snapshots) {}

  // Sets the runs in which watches lag, and nothing else goes wrong.
  void set_lagging_runs(std::vector<RunRequest> runs) { lagging_runs_ = std::move(runs); }

  // Sets the controller's writes in the reference run that a fault can hit, in order.
  void set_targets(std::vector<WriteTarget> targets) { targets_ = std::move(targets); }

  // These test `one` of `compared.differences`. They execute runs only if it has the right form.

  // Whether it counts or lists the states that the controller has seen.
  bool IsRevision(const Difference& one, const Comparison& compared);
  // Whether it is another order of the same words, which changes with the entropy.
  bool IsReordered(const Difference& one, const Comparison& compared);
  // Whether each repetition of a fault moves it on, and does no other harm, or it describes the
  // last failure.
  bool IsCumulative(const Difference& one, const Comparison& compared, Judge judge);
  // Whether such a value also counts the work of the reference run, and not the processes.
  bool IsTotal(const Difference& one, const Comparison& compared);

 private:
  enum class Trend : uint8_t { kSteady, kMovesOn, kHarmful };
  // Returns the run with one more fault, or null if that does not converge.
  using Repeat = absl::FunctionRef<const RunRecord*(const RunRecord&)>;

  // The place that a series of experiments is about, at the convergence point after `step`.
  struct Probe {
    Place place;
    int64_t step;
    Judge judge;
  };

  bool IsVersion(const Difference& one, const Comparison& compared);
  bool IsCopyOfVersion(const Difference& one, const Comparison& compared);
  bool IsLog(const Place& place, const Comparison& compared);
  bool IsLastSighting(const Place& place, const Comparison& compared);
  std::vector<const RunRecord*> CoarserRuns(const Place& place, const Comparison& compared);

  bool RepeatsAmount(const Difference& one, const Comparison& compared);
  bool MovesOn(const Difference& one, const Comparison& compared, Judge judge);
  bool IsLastFailure(const Place& place, const Comparison& compared);
  std::vector<RunRequest> Rejections(const RunRecord& run, int64_t step) const;
  Trend AfterIdleRestarts(const Probe& probe, const RunRecord& run);
  Trend AfterRejections(const Probe& probe, const RunRecord& run);
  Trend AfterOwnFault(const Probe& probe, const RunRecord& run);
  Trend Follow(const Probe& probe, const RunRecord& first, Repeat repeat, int repetitions);

  const Object* ObjectAt(const RunRecord& run, int64_t step, const Place& place);
  bool IsHealthy(const RunRecord& run) const;

  const RunRecord& reference_;
  Alternatives& alternatives_;
  SnapshotStore& snapshots_;
  std::vector<RunRequest> lagging_runs_;
  std::vector<WriteTarget> targets_;
};

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_BOOKKEEPING_H_

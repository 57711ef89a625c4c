// The end-state oracle: checks that a run with faults ends in the same state as the reference run,
// which has none, and that this state satisfies the user's invariants.

#ifndef LIVE_ORACLES_ORACLE_H_
#define LIVE_ORACLES_ORACLE_H_

#include <map>
#include <set>
#include <string>
#include <vector>

#include "live/oracles/difference.h"
#include "live/oracles/snapshot.h"
#include "live/runner.h"

namespace live {

struct OracleOptions {
  std::string start;                      // ID of the initial snapshot.
  std::vector<std::string> at_most_once;  // Substrings of Pod commands that must not repeat.
  int64_t timer_max_ms = 12000;           // The search ignores timers that are due later.
  int64_t settle_ms = 10500;              // How long a difference must persist to be a bug.
  int64_t wait_max_ms = 30000;            // Limit on a run's total wait, beyond one longest timer.
};

class Oracle {
 public:
  // `runner` and `snapshots` must outlive the oracle.
  Oracle(Runner& runner, SnapshotStore& snapshots, OracleOptions options)
      : runner_(runner), snapshots_(snapshots), options_(std::move(options)) {}

  // Executes reference runs to learn the expected end state, and masks the values that differ
  // between them. Call it before Check. Returns the reference run, or the first run that did not
  // converge, or null if interrupted.
  const RunRecord* Learn();

  // Returns how long an idle run should wait for the controller's next timer, or 0 to finish it.
  // `waited_ms` is the run's total wait so far. A run in an expected state finishes immediately
  // unless `request.wait_for_timers` is set.
  int64_t NextWaitMs(const RunRequest& request, const RunRecord& record, int64_t waited_ms);

  // Returns the problems in the run's end state; empty if it passes. May execute more reference
  // runs.
  //
  // Set `early` if a workload step was applied while the controller was down. That can legitimately
  // change the result (a configuration present from the start needs no restart), so the run may
  // instead match one in which the first step was applied before the controller started.
  Differences Check(const RunRecord& record, bool early);

  // Differences between the reference runs that masking did not remove. Check ignores them.
  const Differences& nondeterministic() const { return nondeterministic_; }
  // Pod commands that ran more often than in the reference run, with the highest count seen.
  const std::map<std::string, size_t>& repeated() const { return repeated_; }

 private:
  Differences DeterministicDifferences(const Snapshot& expected, const Snapshot& found) const;
  std::map<int64_t, std::string> StagesOf(const RunRecord& record);
  bool LearnFrom(const RunRecord& one, const RunRecord& other);
  // A reference run that continues until timers no longer change the state.
  RunRequest LaterRequest() const { return {.snapshot = options_.start, .wait_for_timers = true}; }
  // The final period of a run, during which timers fired without changing the state.
  struct StablePeriod {
    int64_t ms = 0;
    int64_t longest_ms = 0;  // The longest single wait.
  };
  StablePeriod StablePeriodOf(const RunRecord& record);
  bool IsExpected(model::Key128 key) const { return expected_.count(key) > 0; }
  void CheckRepeatedExecs(const Snapshot& expected, const Snapshot& found,
                          Differences& differences);

  Runner& runner_;
  SnapshotStore& snapshots_;
  const OracleOptions options_;
  std::string end_;                   // ID of the reference run's last snapshot.
  std::set<model::Key128> expected_;  // Reference end states, before and after timers.
  std::set<model::Key128> final_;     // End states that need no further waiting.
  Differences nondeterministic_;
  std::map<std::string, size_t> repeated_;
};

}  // namespace live

#endif  // LIVE_ORACLES_ORACLE_H_

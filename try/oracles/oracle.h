// Decides whether a history shows a bug, by applying the oracles in this directory to each stage.
// See: docs/internals/try-oracles.md

#ifndef TRY_ORACLES_ORACLE_H_
#define TRY_ORACLES_ORACLE_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/ignore.h"
#include "try/oracles/outcomes.h"
#include "try/oracles/snapshot.h"
#include "try/sandbox/runner.h"

namespace try_ {

struct OracleOptions {
  std::string start;                           // ID of the initial snapshot.
  std::vector<std::string> at_most_once = {};  // Substrings of Pod commands that must not repeat.
  std::vector<IgnoreRule> ignore = {};
  std::vector<std::string> may_repeat = {};  // Substrings of the names of idempotent Jobs.
};

// Returns the second reference run, which has other random values and takes no shortcuts.
inline RunRequest RunWithoutShortcuts(const std::string& start) {
  return {.snapshot = start, .seed = 1, .avoids_shortcuts = true};
}

class Oracle {
 public:
  // `runner` and `snapshots` must outlive the oracle.
  Oracle(Runner& runner, SnapshotStore& snapshots, OracleOptions options)
      : runner_(runner),
        snapshots_(snapshots),
        options_(std::move(options)),
        tracer_(snapshots, options_.start, options_.may_repeat) {}

  // Executes the reference runs and sets the store's mask. Call it once, first. Returns the first
  // reference run, or one that did not converge, or null if interrupted.
  const RunRecord* Learn();

  // Returns the errors and warnings of a history, errors first, each once. May execute runs to
  // learn other correct outcomes.
  Differences Check(const History& history);

  // Returns a hash of the history's last state and of the parts of its past that can turn a
  // continuation into an error.
  engine::Key128 KeyOf(const History& history);

  // Returns the reason for each object and field whose value is not compared literally.
  std::map<std::pair<std::string, std::string>, std::string> Exemptions() const;

  // Pod commands that ran more often in a step than in the reference run, with the highest count.
  const std::map<std::string, int64_t>& repeated() const { return repeated_; }

 private:
  void LearnNondeterminism();
  void LearnVaryingCommands(const Trace& later);
  Differences CheckStages(const History& history, const Trace& trace);
  Differences CheckStage(const Stage& stage, const Trace& earlier, const Outcomes& outcomes);
  bool IsExempt(const Difference& difference) const;
  int64_t DistinctCounts(const Effect& effect) const;

  Runner& runner_;
  SnapshotStore& snapshots_;
  const OracleOptions options_;
  Tracer tracer_;
  const RunRecord* reference_ = nullptr;
  std::vector<Trace> references_;
  Differences nondeterministic_;   // Between the reference runs, after masking.
  std::set<std::string> varying_;  // Commands and calls with a number that the later run lacks.
  std::map<std::string, int64_t> repeated_;
};

}  // namespace try_

#endif  // TRY_ORACLES_ORACLE_H_

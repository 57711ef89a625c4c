// Decides whether a run shows a bug. The oracles compare it with the reference run, other runs
// qualify each difference, and the rules decide.
// See: docs/internals/try.md#the-oracles

#ifndef TRY_ORACLES_ORACLE_H_
#define TRY_ORACLES_ORACLE_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "try/oracles/checks/periodic.h"
#include "try/oracles/experiments/bookkeeping.h"
#include "try/oracles/experiments/clock.h"
#include "try/oracles/experiments/examinations.h"
#include "try/oracles/experiments/permitted.h"
#include "try/oracles/reference/deletions.h"
#include "try/oracles/rules/rules.h"

namespace try_ {

struct OracleOptions {
  std::vector<std::string> at_most_once = {};  // Substrings of commands that must not repeat.
  std::vector<config::Rule> rules = {};        // The user's.
  uint32_t horizon_seconds = 0;
  Texts creation_fields = {};             // See protocol::Opened.
  StuckDeletions endless_deletions = {};  // Of the reference run.
  // Receives a difference that is an error unless the runs that Check executes next excuse it.
  std::function<void(const Difference&)> on_suspicion = [](const Difference&) {};
};

struct Verdict {
  Differences differences;  // Errors first, then by step and seriousness. Each occurs once.
  std::set<size_t> rules;   // The indexes of the user's rules that matched.
  // After a fault of Pods or nodes: how the states differ from those of the reference run.
  Differences unjudged = {};
  Texts forgiven = {};  // The reasons of the default rules that have ignored a difference.
  const RunRecord* baseline = nullptr;  // Set if it is not compared with the reference run.
  std::string obstacle = {};            // Why the run has tested nothing, if it has not.
};

class Oracle {
 public:
  // Executes the experiments of learn.h. `reference` has converged. It, `runner` and `snapshots`
  // must outlive the oracle.
  Oracle(const RunRecord& reference, Runner& runner, SnapshotStore& snapshots,
         OracleOptions options);

  // For the inputs of its experiments, which depend on the mask that the constructor learns.
  Bookkeeping& bookkeeping() { return bookkeeping_; }

  // Sets the runs that stop a Pod in a converged cluster. They show which differences follow from
  // another member's taking the lead.
  void set_failovers(std::vector<RunRequest> runs) { failovers_ = std::move(runs); }

  // See Examinations::Limit. It must precede the first Check.
  void LimitExperiments(size_t steps_max, Runner& unlimited) {
    examinations_.Limit(steps_max, unlimited);
  }

  // `faults` are those of `run`. May execute other runs.
  Verdict Check(const RunRecord& run, const InjectedFaults& faults);

  // Applies the rules to differences that were found elsewhere.
  Verdict Decide(const Differences& differences, const InjectedFaults& faults);

  // Returns a hash of the run's state at `end`, and of the parts of its past that can turn a
  // continuation into an error.
  engine::Key128 KeyOf(const RunRecord& run, const Position& end);

  // Returns the reason for each object and field whose value is not compared literally.
  std::map<Place, std::string> Exemptions() const;

  // Commands that ran more often in a step than in the reference run, with the highest count.
  const std::map<Subject, int64_t>& repeated() const { return repeated_; }

  // Why steps of the reference run could not be judged. It is empty before that run's Check.
  std::vector<std::string> notes() const { return examinations_.notes(); }

  // The edits that could not be compared with a direct creation. It is empty likewise.
  std::vector<int64_t> uncompared_steps() const { return examinations_.uncompared_steps(); }

 private:
  ClockExperiments Clock();
  Differences FindingsWithoutFaults();
  Permitted AfterRestarts(int64_t step);
  void MarkCleanedUp(const Stage& expected, const Stage& stage, Differences& differences);
  Differences Compare(const Stage& expected, const Stage& stage, const RunRecord& run,
                      const Trace& trace);
  void Qualify(const Permitted& permitted, const Stage& stage, const RunRecord& run,
               const Trace& trace, Differences& differences);
  void MarkMissedEdits(const Stage& expected, const Stage& stage, const Trace& trace,
                       Differences& differences);
  bool RecursWithOtherInputs(const Place& place, const std::string& value, const RunRecord& run);
  void NoteRepeatedCommands(const Stage& expected, const Stage& stage);
  Differences Constants(const Stage& expected, const Stage& stage, const RunRecord& run,
                        const Trace& trace);
  std::vector<const RunRecord*> OrdersOfSteps(const Trace& trace, int64_t step);
  bool WouldExcuse(Qualifier qualifier, Difference one, const Circumstances& around) const;
  void MarkRecords(Qualifier qualifier, absl::FunctionRef<bool(const Difference&)> holds,
                   const Circumstances& around, Differences& differences);
  Differences CompareWithOtherRuns(const Stage& stage, const RunRecord& run, const Trace& trace,
                                   const Circumstances& around);
  Differences ErrorsOfExperiment(const RunRecord& run, const InjectedFaults& faults);
  Differences CheckStage(const Stage& stage, const RunRecord& run, const Trace& trace,
                         const Circumstances& around);
  Verdict CheckRequirements(const RunRecord& run, const InjectedFaults& faults);
  Verdict Decide(std::vector<std::pair<Difference, Circumstances>> all);
  bool HasDifference(const RunRecord& run);
  bool IsNeverRepaired(const RunRecord& run);
  std::optional<Difference> RepairByRestart(const RunRecord& run);
  void HashState(size_t stops, const Snapshot& state, base::Hasher& hasher) const;
  void HashEffects(const Stage& stage, base::Hasher& hasher) const;

  const RunRecord& reference_;
  const uint32_t horizon_seconds_;
  const EditOptions edit_options_;
  const StuckDeletions endless_deletions_;
  Runner& runner_;
  SnapshotStore& snapshots_;
  const Rules rules_;
  const std::function<void(const Difference&)> on_suspicion_;
  Alternatives alternatives_;
  Examinations examinations_;
  Bookkeeping bookkeeping_;
  Tracer tracer_;
  std::vector<RunRequest> failovers_;
  Trace usual_;  // Of the reference run.
  std::optional<PeriodicWork> periodic_;
  std::map<Subject, int64_t> repeated_;
  std::set<Place> records_;  // The places that Bookkeeping has recognized so far.
};

}  // namespace try_

#endif  // TRY_ORACLES_ORACLE_H_

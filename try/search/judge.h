// Turns runs into results: asks the oracles, finds the roots, and applies the rules for known
// bugs.

#ifndef TRY_SEARCH_JUDGE_H_
#define TRY_SEARCH_JUDGE_H_

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "try/search/reference.h"
#include "try/search/variant_runner.h"

namespace try_ {

inline constexpr char kPreemption[] = "a thread that did not block was preempted";

class Judge {
 public:
  // `reference` must have succeeded. The arguments must outlive the judge.
  Judge(const Reference& reference, Session& session) : reference_(reference), session_(session) {}

  // Returns the oracles' verdict about a run. It may execute other runs. The rules that accept
  // the finding `shown_id` do not apply.
  RunResult ResultOf(const RunRecord& record, const std::string& shown_id = "");

  // Returns the results of the reference run. Its leftovers are a finding of their own, and so is
  // each call site without a lock. The first result has all other differences.
  std::vector<RunResult> ResultsWithoutFaults();

  // Executes a trigger and sets its outcome. Returns its first execution that does not pass, or
  // else its first.
  std::optional<RunResult> Follow(SavedTrigger& saved);

  // Why verdicts have been withheld so far, for Exploration::incomplete.
  const std::vector<std::string>& withheld() const { return withheld_; }

 private:
  // The oracle for the faults that follow one derived edit. It learns a mask of its own.
  struct Variant {
    Variant(const Fault& edit, Session& session);

    VariantRunner runner;
    SnapshotStore snapshots;
    const RunRecord* without_faults;  // With the edit. Null if interrupted.
    std::unique_ptr<Oracle> oracle;   // Null unless that run has converged.
  };

  Verdict VerdictOn(const RunRecord& record, const InjectedFaults& faults);
  std::vector<RunResult> PartsOf(const RunRecord& record, const std::string& shown_id);
  std::vector<RunResult> Separated(RunResult whole, const std::string& shown_id);
  void WithholdVerdict(const std::string& reason, RunResult& run);
  void AcceptKnownBugs(const std::string& shown_id, RunResult& run);
  void DoubtGuesses(const std::string& shown_id, RunResult& run);
  bool LacksHarmOf(const SavedTrigger& saved, const RunResult& run) const;

  const Reference& reference_;
  Session& session_;
  std::vector<std::string> withheld_;
  std::map<Fault, Variant> variants_;
};

}  // namespace try_

#endif  // TRY_SEARCH_JUDGE_H_

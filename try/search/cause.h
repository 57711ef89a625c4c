// Groups failing runs by their roots, so that each bug is reported once.
// See: docs/internals/try.md#findings

#ifndef TRY_SEARCH_CAUSE_H_
#define TRY_SEARCH_CAUSE_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "try/oracles/difference.h"
#include "try/oracles/rules/injected_fault.h"
#include "try/search/harm.h"
#include "try/search/root.h"

namespace try_ {

// A run and the oracle's verdict about it.
struct RunResult {
  const RunRecord* run;
  Differences differences;      // The run passed unless there is an error.
  std::set<size_t> rules = {};  // As in Verdict.
  Roots roots = {};
  InjectedFaults faults = {};
  // The index of its first fault in the whole plan, and then among the runs that followed each run.
  std::vector<uint32_t> position = {};
  Lead lead = {};
  bool is_unconfirmed = false;  // Whether a limit or a guess has prevented a verdict.
  Differences unjudged = {};    // As in Verdict.
  Texts forgiven = {};          // As in Verdict.
  // See QuestionAbout. If there is any, the differences would be errors if the user confirmed them.
  Texts questions = {};
  bool repeats_run = false;  // Whether it has further findings of an earlier result's run.
  // Set if it follows a saved trigger instead of the plan: the id of that trigger's finding.
  std::optional<std::string> saved_id = {};
  const RunRecord* baseline = nullptr;  // As in Verdict.
  std::string obstacle = {};            // As in Verdict.

  const RunRecord& BaselineOr(const RunRecord& reference) const {
    return baseline != nullptr ? *baseline : reference;
  }

  // Returns the difference that gives the title. There must be one.
  const Difference& Leading() const { return differences.at(lead.index); }
};

// Runs of one severity that are connected by common roots.
struct Cause {
  std::vector<size_t> results;  // Indexes into the run results. The first is the one to show.
  Roots roots;
  Severity severity = Severity::kError;

  bool IsBug() const { return severity == Severity::kError; }
};

// Returns the object and the description of a difference, with its step.
std::string LineOf(const Difference& difference);

// Returns the title of the difference's object, or of its external entry.
std::string SubjectTitleOf(const Difference& one);

// Returns a one-line title that states the wrong result, without the numbers of generated names.
std::string TitleOf(const Difference& difference);

// Returns the facts about a difference that its title lacks, such as the values and the step.
std::string ActualOf(const Difference& difference);

// Returns a sort key that puts the run to show first: fewest faults, then the gravest
// harm, then the earliest crash, then the order of the plan.
std::vector<uint32_t> ComplexityOf(const RunResult& result);

// Returns the indexes of the sets that are connected by common elements, each in ascending order.
std::vector<std::vector<size_t>> Components(const std::vector<Texts>& sets);

// Errors come first, and each severity is ordered by ComplexityOf.
std::vector<Cause> GroupByCause(const std::vector<RunResult>& results);

}  // namespace try_

#endif  // TRY_SEARCH_CAUSE_H_

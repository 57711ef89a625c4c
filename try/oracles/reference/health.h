// Decides from a run's observations whether the controller did its work. If it did not, equal end
// states would prove nothing. errors.h and readiness.h have the rules. They find only failures;
// success.h looks for the evidence that a pass needs.
// See: docs/try/requirements.md#inconclusive-results

#ifndef TRY_ORACLES_REFERENCE_HEALTH_H_
#define TRY_ORACLES_REFERENCE_HEALTH_H_

#include <optional>
#include <string>
#include <vector>

#include "try/oracles/reference/problem.h"
#include "try/sandbox/run.h"

namespace try_ {

struct Health {
  // The errors, and if the run has converged, then the unready resources, the unmet expectations
  // and the blocked step.
  Problems problems = {};
  // As in Readiness. It may end with a note on the application stub.
  std::vector<std::string> conditions = {};
  std::vector<protocol::Unreachable> unreachable = {};
  std::vector<protocol::StuckPod> stuck_pods = {};
  std::vector<std::string> warnings = {};  // See ExcuseStoppedErrors.
};

// Returns an empty result if the sandbox has failed.
Health HealthOf(const RunRecord& run);

// Returns the problem of the first workload step that was not applied, if there is one.
std::optional<Problem> BlockedStepIn(const protocol::Observations& observed);

// Returns the problem of a stub's binary file that differs between the reference runs.
Problem OpaqueFileProblem(const std::string& path);

// Turns the logged errors that no longer recur into warnings, unless there is another problem or a
// call to the application has failed. Call it only for a run with evidence of success.
void ExcuseStoppedErrors(const protocol::Observations& observed, Health& health);

// Returns a sentence such as "Pod/shop/a cannot start: ...". It has none of the Pod's output.
std::string StuckPodText(const protocol::StuckPod& pod);

// Returns whether a call may have failed only because a Pod behind its address is stuck.
bool MayAwaitStuckPod(const protocol::Unreachable& call, const Health& health);

// Returns the text of one of `health.problems`, followed by what else was observed to be stuck or
// out of reach, or else by the rule that would accept it.
std::string WithCauseOrRemedy(const Problem& problem, const Health& health);

}  // namespace try_

#endif  // TRY_ORACLES_REFERENCE_HEALTH_H_

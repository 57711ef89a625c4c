// Entry points of the property checker, for passes, simulation steps and states.
//
// Checks use requests, stored objects and the simulator's ground truth. They never rely on the
// controller's logs. Results are reported to a Findings object.
//
// See: model/judge/properties.h, model/checks/verdict.h.

#ifndef MODEL_JUDGE_CHECKER_H_
#define MODEL_JUDGE_CHECKER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/checks/queries.h"
#include "model/checks/verdict.h"
#include "model/judge/findings.h"
#include "model/passes/pass.h"
#include "sim/actors.h"

namespace model {

class Comparer;

struct PassCheckOptions {
  // The pass ran after a hypothetical crash that the fault count does not include.
  bool probe = false;
  // Runs the differential checks (compare.h). They are skipped if it is null.
  Comparer* comparer = nullptr;
};

struct CheckedPass {
  std::vector<CheckedVerdict> verdicts;  // In the order of the writes.
  // Only a stale cache allowed the pass to write its claim (take-the-census-from-the-cache).
  bool used_stale_census = false;
};

// Checks each write of `record` and then, unless it was paused, the pass as a whole. Reports
// premises and violations to `findings`.
CheckedPass CheckPass(const PassRecord& record, Findings& findings,
                      const PassCheckOptions& options);

// Checks a step of an actor other than a manager.
void CheckStep(const StepContext& context, Findings& findings);

// Checks the invariants of one state.
void CheckState(const sim::World& world, Findings& findings,
                const Concessions& concessions = ConcessionsOf());

// Checks the safety guarantees of model/guarantees/spec.cc at one step of any actor. CheckPass does
// so for each write of the operator.
void Judge(const guarantees::Transition& step, Findings& findings);

}  // namespace model

#endif  // MODEL_JUDGE_CHECKER_H_

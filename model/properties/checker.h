// Entry points of the property checker, for passes, simulation steps and states.
//
// Checks use requests, stored objects and the simulator's ground truth. They never rely on the
// controller's logs. Results are reported to a Findings object; properties.h lists the properties.
//
// See: docs/gate/properties.md, docs/gate/properties.md#verdicts.

#ifndef MODEL_PROPERTIES_CHECKER_H_
#define MODEL_PROPERTIES_CHECKER_H_

#include <cstdint>
#include <string>
#include <vector>

#include "model/passes/objects.h"
#include "model/passes/pass.h"
#include "model/properties/findings.h"
#include "model/properties/verdict.h"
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

// Checks each Pod created between `before` and `after` against its admission snapshot.
void CheckPods(const sim::World& before, const sim::World& after, Findings& findings);

// Checks the approval or acknowledgment that the user action `act` created, or the manager that it
// started.
void CheckAct(const sim::World& before, const sim::World& after, const sim::WorldStep& act,
              Findings& findings);

// Checks the polls that a clock step from `world` to `until_ms` skips: none waits beyond its
// documented limit, and none gives up at `until_ms` before that limit.
void CheckSkippedPolls(const PassRunner& runner, const sim::World& world, int64_t until_ms,
                       Findings& findings);

// Describes the true outcome of an operation so far, such as "it never ran". An unknown outcome is
// justified if two states look the same to the controller but differ in this value
// (unknown-outcome-is-justified).
std::string EndOf(const sim::World& world, const sim::OperationTruth& operation);

// Checks the invariants of one state.
void CheckState(const sim::World& world, Findings& findings,
                const Concessions& concessions = ConcessionsOf());

// Checks the safety guarantees of model/guarantees/spec.cc at one step of any actor. CheckPass does
// so for each write of the operator.
void Judge(const spec::Transition& step, Findings& findings);

// Whether any resource has an Apply claim, a proof, an unresolved run, a pending Lease release, or
// an unfinished rotation or deletion.
bool AccountOpen(const sim::World& world);

// Selects the read-only operations that a scenario explores.
enum class Readings : uint8_t {
  kOfRuns,   // Only those that follow from an Apply.
  kOfChain,  // Also the sequence in progress when the scenario starts.
  kAll,
  kEndless,  // All, and any number of Applies.
};

// Whether exploration stops at `world`: either more than `operations` Applies were claimed, or
// everything is settled and only work outside `readings` remains. A run that is followed further
// ends with its replanning (model/replanning.h).
bool HasEnded(const sim::World& world, int operations, Readings readings);

}  // namespace model

#endif  // MODEL_PROPERTIES_CHECKER_H_

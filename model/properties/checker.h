// The judge: holds every write, every pass and every state to the properties (properties.h).
//
// It sees what was sent and what was stored, the world around it and the truth; it never sees what
// the code says of itself. Verdicts are judged in verdict.h; what stands here are the properties of
// docs/gate/properties.md, each in a function of its name.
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

// Judges what a Pod is made of that the Job controller starts in this step (judge_pods.cc).
void CheckPods(const sim::World& before, const sim::World& after, Findings& findings);

// Judges what a person was let do in this step (judge_decisions.cc).
void CheckAct(const sim::World& before, const sim::World& after, const sim::WorldStep& act,
              Findings& findings);

// Returns how the run of an operation has ended so far, by the truth, such as "it never ran". Two
// histories with the same view and different ends are what earns a doubt (doubt-is-earned).
std::string EndOf(const sim::World& world, const sim::OperationTruth& operation);

// Judges a state by itself.
void CheckState(const sim::World& world, Findings& findings);

// Returns the property under which a state that recovery never leaves is reported.
Property RecoveryPropertyOf(const sim::World& world);

// Whether an account is open: a mutating claim, a proof, an unresolved run, an owed release, or
// what a rotation or a deletion still has to do.
bool AccountOpen(const sim::World& world);
// Whether a decision stands that nobody has used and that is not stale: what it lets run is still
// to come (spent-and-retired-asks-again).
bool DecisionOpen(const sim::World& world);
// Whether nothing is left to do before a person acts, and every resource shows why: it is
// suspended, with what a run left or without, asks for an approval that nobody has given and
// admission would take, is forbidden to run its plan, stands refused by its realm, or has to write
// what no manager may
// (every-proof-completes, grant-is-noticed, spent-and-retired-asks-again).
bool WaitsForPeople(const sim::World& world, const sim::Actors& actors);

// Returns how a person could settle an unresolved run, such as "repair or acknowledge"; empty when
// none stands.
std::string HelpFor(const sim::World& world);

// Which readings belong to the run of a scenario.
enum class Readings : uint8_t {
  kOfRuns,   // Those that an Apply leads to.
  kOfChain,  // Those of the chain too that the run begins in.
  kAll,
};

// Whether the run of a scenario has ended: the claim after the last one to be followed is stored.
bool HasEnded(const sim::World& world, int operations, Readings readings);

}  // namespace model

#endif  // MODEL_PROPERTIES_CHECKER_H_

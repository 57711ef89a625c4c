// Derives the facts of facts.h from the ground truth, the stored objects and the Events.
//
// It calls no code of the controllers, and does not rely on the classification of writes.

#ifndef MODEL_GUARANTEES_OBSERVE_H_
#define MODEL_GUARANTEES_OBSERVE_H_

#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "model/catalog/concessions.h"
#include "model/catalog/objects.h"
#include "model/guarantees/facts.h"
#include "model/passes/pass_record.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace model::guarantees {

// One step of any actor. `after` must precede sim::EndStep, which forgets settled operations.
struct Transition {
  const sim::World& before;
  const sim::World& after;
  const Concessions& concessions;  // Of the design under test.
  Actor actor;
  const SentWrite* write = nullptr;  // Set if and only if the actor is the operator.
};

// The arguments must outlive the result.
Transition TransitionOf(const SentWrite& write);
Transition TransitionOf(const sim::World& before, const sim::WorldStep& step,
                        const sim::World& after, const Concessions& concessions);

// Visits each operation as it is after the step. That includes a stand-in for one that has run SQL
// or taken a Lease although no claim ever named it.
void ForEachOperation(const Transition& step,
                      absl::FunctionRef<void(const sim::OperationTruth&)> visit);

// Returns the facts about `operation`, which is given as it is after the step.
Operation Observe(const Transition& step, const sim::OperationTruth& operation);

// Requires a view that is not empty.
IdleResource ObserveIdle(const ResourceView& view);

// These require a stored update of a PtahSchema or PtahMigration.
Readiness ObserveReadiness(const SentWrite& write);
Attribution ObserveAttribution(const SentWrite& write);

// Returns the approvals that a user's `step` has stored.
std::vector<Approval> ObserveApprovals(const sim::World& before, const sim::WorldStep& step,
                                       const sim::World& after);

// Returns an empty view if there is no such resource.
ResourceView ResourceAt(const sim::World& world, const lifecycle::api::Key& key);

// Whether the pass has sent a Warning Event that names `subject`.
bool HasWarnedOf(const PassTrace& trace, absl::string_view subject);

}  // namespace model::guarantees

#endif  // MODEL_GUARANTEES_OBSERVE_H_

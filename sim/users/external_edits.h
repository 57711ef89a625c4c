// What somebody who has no part in an operation does to its Job and its Pods: take the name, put
// another Job in its place, take it from its owner, suspend it, write on it or on a Pod, or slip a
// Pod in.
//
// A cluster lets whoever has the rights do so. The Pod template of a Job never changes, and of Jobs
// the operator's webhook judges only what the manager writes; owner references, labels and
// annotations are anybody's. It judges every Pod that is created, so one that is slipped in comes
// past admission, as from a backup. Each act is a disturbance, but for resuming a Job, is offered
// for Jobs whose name a claim reserves, and leaves the truth of what the manager did as it was.
//
// See: create-the-job, confirm-the-job, evaluate-the-job, hold-the-job-to-its-claim,
// gather-pod-evidence, doubt-the-run, docs/lifecycle/tables.md#verdict-on-a-job.

#ifndef SIM_USERS_EXTERNAL_EDITS_H_
#define SIM_USERS_EXTERNAL_EDITS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

// Notes in the truth that somebody else changed the Job or the Pod of an operation, if it is one's.
void MarkOperationDisturbed(World& world, const lifecycle::api::Key& target);

// Offers and takes kPerson of these acts. The target is the Job, or the Pod.
void OfferExternalEdits(const ActorContext& context, const World& world,
                        std::vector<WorldStep>& steps);
void TakeExternalEdit(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_EXTERNAL_EDITS_H_

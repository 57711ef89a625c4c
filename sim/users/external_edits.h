// Third-party edits to the Job that a claim has reserved and to its Pods, such as replacing,
// orphaning or suspending the Job.
//
// The operator's Job webhook checks only the manager's writes, so any authorized client can make
// these edits. Its Pod webhook checks every create, so a planted Pod bypasses admission. All edits
// except resuming a Job are faults. Jobs created here are not attributed to the manager.
//
// See: create-the-job, confirm-the-job, evaluate-the-job, hold-the-job-to-its-claim,
// gather-pod-evidence, record-an-unknown-outcome.

#ifndef SIM_USERS_EXTERNAL_EDITS_H_
#define SIM_USERS_EXTERNAL_EDITS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

// Sets OperationTruth::disturbed for the operation that owns `target`, if any. `target` is a Job or
// an existing Pod.
void MarkOperationDisturbed(World& world, const lifecycle::api::Key& target);

// List and apply the actions of ActGroup::kExternalEdit.
void OfferExternalEdits(const ActorContext& context, const World& world,
                        std::vector<WorldStep>& steps);
void TakeExternalEdit(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_EXTERNAL_EDITS_H_

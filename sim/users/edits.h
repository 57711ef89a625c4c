// What people do to what stands: they suspend, edit and delete a resource, replace its verification
// policy, grant and withdraw a realm, delete a Job or a Lease, restore a backup, tamper with status
// or with the copy of an unresolved run, occupy the name of a plan's projection, misspell a spec,
// or point the URL at another database.
//
// Resuming, granting, sharing, freeing, correcting and pointing back help, and cost nothing;
// everything else is a disturbance. As everywhere, an act is offered while World.person has it left
// and where it would change something.
//
// See: notice-a-moved-policy, stage-the-plan, hold-copy-and-record-together, follow-a-grant,
// projection-is-exactly-its-plan, people-write-no-status, docs/lifecycle/deletion.md,
// docs/gate/properties.md.

#ifndef SIM_USERS_EDITS_H_
#define SIM_USERS_EDITS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

// Notes in the truth what goes with the copy of an unresolved run when somebody changes an object.
void NoteEdit(World& world, const Entry& before, const google::protobuf::Message& after);

// Offers and takes kPerson of these acts.
void OfferEdits(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeEdit(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_EDITS_H_

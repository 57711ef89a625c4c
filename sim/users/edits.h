// User edits to resources and their dependencies: specs, statuses, verification policies, realms,
// Leases, artifacts and databases. sim/state/act.h describes each action.
//
// Edits that unblock a resource, such as resuming it or correcting its spec, have cost 0. All
// others are faults.
//
// See: notice-a-moved-policy, stage-the-plan, hold-copy-and-record-together, follow-a-grant,
// projection-is-exactly-its-plan, only-manager-writes-status,
// docs/lifecycle/overview.md#deletion-and-suspension.

#ifndef SIM_USERS_EDITS_H_
#define SIM_USERS_EDITS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"

namespace sim {

// Updates the ground truth if a user's change from `before` to `after` takes a Lease from its
// holder, removes the operator's finalizer or modifies the unresolved-run annotation. Call before
// the write.
void NoteEdit(World& world, const Entry& before, const google::protobuf::Message& after);

// Returns whether a user may change the resource's coordination key. Under the assumption
// one-realm-per-database, nobody else may stay behind in the database's realm.
bool MayLeaveTheRealm(const World& world, const lifecycle::api::Key& resource);

// List and apply the actions of ActGroup::kEdit.
void OfferEdits(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeEdit(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_EDITS_H_

// Dispatches all user actions (sim/state/act.h), and implements those on approvals, acknowledgments
// and plans.
//
// An action is enabled if it is applicable and World::person has budget for it. Actions that a
// resource is waiting for, such as an approval, have cost 0, so recovery may rely on them. All
// others are faults. Requests carry the acting user's name for admission.
//
// See: docs/lifecycle/objects.md#who-may-approve, lifecycle/api/migration.proto.

#ifndef SIM_USERS_USERS_H_
#define SIM_USERS_USERS_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sim/state/actor.h"
#include "sim/users/field_mutations.h"

namespace sim {

// Return the user who submits an approval or acknowledgment. UserStep::user overrides the action's
// default.
const char* UserOf(Act act);
std::string UserOf(const WorldStep& step);

// Returns true if the resource is waiting for an approval that admission would accept from some
// user.
bool AwaitsApproval(const ApiServer& server, const World& world,
                    const lifecycle::api::Key& resource);

// Returns true if the migration has an unresolved run without an acknowledgment, and admission
// would accept one.
bool AwaitsAcknowledgment(const ApiServer& server, const World& world,
                          const lifecycle::api::Key& resource);

// Appends the enabled user actions to `steps`, except for ending a persistent rejection
// (OfferLift). `mutations` lists the permitted field edits.
void OfferUserSteps(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                    const World& world, std::vector<WorldStep>& steps);
// Applies an offered `step` to `world` and decrements the number of times its action may still
// occur. `mutations` must be the list that it was offered with.
void TakeUserStep(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                  World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_USERS_H_

// Dispatches all user actions (sim/state/act.h), and implements those on approvals, acknowledgments
// and plans.
//
// An action is enabled if it is applicable and World::person has budget for it. Actions that a
// resource is waiting for, such as an approval, have cost 0, so recovery may rely on them. All
// others are faults. Requests carry the acting user's name for admission.
//
// See: docs/lifecycle/objects.md#who-may-approve,
// docs/lifecycle/objects.md#ptahmigrationrunacknowledgment.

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

// List and apply UserSteps. Applying one charges the budget. Both calls must get the same
// `mutations`. Act::kLift is listed separately, by OfferLift.
void OfferUserSteps(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                    const World& world, std::vector<WorldStep>& steps);
void TakeUserStep(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                  World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_USERS_H_

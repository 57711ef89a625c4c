// What people do: they approve, take an approval back or bring it back under another UID, bring a
// plan back or delete it, repair a database, acknowledge a run.
//
// A person helps when asked, at no cost: that is what waiting for a person counts on. Everything
// else they do is a disturbance. Each act is offered only while World.person has it left, where its
// request would be admitted, and where it would change something. Any act may be anybody's: the
// server is told who it was, and admission tells people apart.
//
// What they do to what stands is in sim/users/edits.h, to an operation's Job and Pods in
// sim/users/external_edits.h, to the manager in sim/users/administrator.h, and to what shapes its
// Pods in sim/users/cluster_objects.h.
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

// Who does it, as the API server knows them: by the act alone, and of a step that is taken.
const char* UserOf(Act act);
std::string UserOf(const WorldStep& step);

// Whether the resource asks for an approval that nobody has given and that admission would take of
// a person.
bool AwaitsApproval(const ApiServer& server, const World& world,
                    const lifecycle::api::Key& resource);

// Offers and takes kPerson.
void OfferUserSteps(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                    const World& world, std::vector<WorldStep>& steps);
void TakeUserStep(const ActorContext& context, const std::vector<FieldMutation>& mutations,
                  World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_USERS_H_

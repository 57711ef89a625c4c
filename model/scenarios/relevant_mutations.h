// Which changes of a field make a difference to somebody, found out and not listed.
//
// A scenario that lets people alter objects (sim/users/field_mutations.h) is run once in quiet, to its
// end. In every world on the way each change of each field is tried: whether it is made before or
// after what happens next, a pass of a controller or a step of the cluster, has to come to the
// same. Where it does not, somebody reads the field, and a run offers the change. So a field that a
// pass begins to read is altered from then on, without anybody saying so. Of the changes that
// nobody would notice a run offers one for each kind of object.

#ifndef MODEL_SCENARIOS_RELEVANT_MUTATIONS_H_
#define MODEL_SCENARIOS_RELEVANT_MUTATIONS_H_

#include <set>
#include <vector>

#include "lifecycle/api/kind.h"
#include "model/passes/pass.h"
#include "model/properties/checker.h"
#include "sim/actors.h"
#include "sim/state/world.h"
#include "sim/users/field_mutations.h"

namespace model {

// Returns the changes of objects of these kinds, in the order in which the quiet run from `initial`
// meets them. The run ends with the account of the last of the `operations`.
std::vector<sim::FieldMutation> RelevantFieldMutations(const sim::World& initial,
                                                       const std::set<lifecycle::api::Kind>& kinds,
                                                       int operations, const sim::ApiServer& server,
                                                       const PassRunner& runner,
                                                       const sim::Actors& actors,
                                                       const sim::DigestOptions& digest);

}  // namespace model

#endif  // MODEL_SCENARIOS_RELEVANT_MUTATIONS_H_

// Everything that happens in a World besides passes of a manager, as steps that actors offer.
//
// Job controller, kubelet, runner and database, clock, people, rivals. Each step is offered with
// what it costs: 0 for what a quiet world does by itself, 1 for a fault or a disturbance. Writes go
// through the API server under the actor's own user name. Steps never end themselves: the caller
// calls EndStep (world.h) afterwards, since it knows how exact the run is.
//
// See: docs/internals/design.md.

#ifndef SIM_ACTORS_H_
#define SIM_ACTORS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "lifecycle/api/kind.h"
#include "sim/apiserver/api_server.h"
#include "sim/state/step.h"
#include "sim/state/world.h"
#include "sim/state/world_rules.h"
#include "sim/users/field_mutations.h"

namespace sim {

class Actors {
 public:
  // `server` outlives the actors.
  Actors(const ApiServer& server, WorldRules rules);

  // From now on people may make these changes, as often as World.person lets them
  // (sim/users/field_mutations.h).
  void OfferFieldMutations(std::vector<FieldMutation> mutations);

  // Every step that can happen next, in a fixed order: Jobs, Pods, garbage, people, rivals,
  // requests in flight, informers, the clock.
  std::vector<WorldStep> Offer(const World& world) const;
  // Takes one offered step. `world` is as it was offered in.
  void Take(World& world, const WorldStep& step) const;

  // Whether the resource asks for an approval that nobody has given and that a person could give:
  // its create would be admitted.
  bool AwaitsApproval(const World& world, const lifecycle::api::Key& resource) const;

  const WorldRules& rules() const { return rules_; }

 private:
  const ApiServer& server_;
  WorldRules rules_;
  std::vector<FieldMutation> mutations_;
};

// The next time the clock can move to: the earliest future time that anything in the world is
// compared with (sim/kube/clock.h). Returns nullopt when there is none.
std::optional<int64_t> NextClockTarget(const World& world);

}  // namespace sim

#endif  // SIM_ACTORS_H_

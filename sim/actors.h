// The entry point of the simulator. Actors lists and applies the steps of every component except
// the controller under test: Kubernetes (sim/kube/), Ptah's runner and rivals (sim/ptah/), and
// users (sim/users/).
//
// Each component has an Offer function, which appends its enabled steps to a list, and a Take
// function, which applies one of them. Components write through the API server under their own user
// names.
//
// See: docs/internals/design.md.

#ifndef SIM_ACTORS_H_
#define SIM_ACTORS_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "lifecycle/api/kind.h"
#include "sim/apiserver/api_server.h"
#include "sim/kube/clock.h"
#include "sim/state/step.h"
#include "sim/state/world.h"
#include "sim/state/world_rules.h"
#include "sim/users/field_mutations.h"

namespace sim {

class Actors {
 public:
  // `server` must outlive this object.
  Actors(const ApiServer& server, WorldRules rules);

  // Sets the field mutations that users may apply, within the budget in World::person.
  void OfferFieldMutations(std::vector<FieldMutation> mutations);

  // Makes the clock stop where a controller's poll times out.
  void FollowPolls(PollTimeout polls);

  // Returns all enabled steps in a fixed order: Jobs, Pods, nodes, garbage collection, users,
  // rivals, in-flight requests, informers, restores, the clock. With `slow_people`, the clock waits
  // for no user, whatever the rules say.
  std::vector<WorldStep> Offer(const World& world, bool slow_people = false) const;
  // Applies a step that Offer() returned for this `world`. The caller must call EndStep()
  // afterwards.
  void Take(World& world, const WorldStep& step) const;

  // Returns true if the resource is waiting for an approval that admission would accept from some
  // user.
  bool AwaitsApproval(const World& world, const lifecycle::api::Key& resource) const;
  // Likewise for the acknowledgment of an unresolved run. The resource must exist.
  bool AwaitsAcknowledgment(const World& world, const lifecycle::api::Key& resource) const;

  const WorldRules& rules() const { return rules_; }

 private:
  const ApiServer& server_;
  WorldRules rules_;
  std::vector<FieldMutation> mutations_;
  PollTimeout polls_;
};

// Returns the time in milliseconds to which the next ClockStep advances, or nullopt if no deadline
// is pending. Ignores parked polls.
std::optional<int64_t> NextClockTarget(const World& world);

}  // namespace sim

#endif  // SIM_ACTORS_H_

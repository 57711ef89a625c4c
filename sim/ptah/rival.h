// A rival is another claimant of a realm. In each round it acquires the Lease, changes the database
// and releases the Lease.
//
// It follows the operator's protocol: it acquires only an absent, released or expired Lease, stops
// working one minute before its own could expire, and releases only a Lease that it holds. The
// ground truth records each round as an operation of type "Rival".
//
// See: one-executor-per-realm, realm-held-through-the-proof.

#ifndef SIM_PTAH_RIVAL_H_
#define SIM_PTAH_RIVAL_H_

#include <cstdint>
#include <string>
#include <vector>

#include "sim/state/actor.h"
#include "sim/state/lease_watch.h"

namespace sim {

// Returns the operation ID of the current round. `state` is World::rivals[rival].
std::string RivalOperationId(size_t rival, const Rival& state);

// Returns the rival's next deadline in milliseconds, or 0: the Lease's expiry while idle, otherwise
// its execution deadline. `rival` must be an element of `world.rivals`.
int64_t RivalTimeOf(const World& world, const Rival& rival);

// Stops running rivals whose execution deadline has passed.
void EndOverdueRivals(World& world);

// List and apply RivalSteps.
void OfferRivals(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeRivalStep(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_PTAH_RIVAL_H_

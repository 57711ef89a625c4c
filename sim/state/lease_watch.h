// Tracks when a Lease expires from the viewpoint of a rival claimant.
//
// A claimant may take over a Lease only after observing it unchanged for its whole duration. Rivals
// observe every write immediately, so they only need to store the expiry time.
//
// See: takeover-waits-for-expiry.

#ifndef SIM_STATE_LEASE_WATCH_H_
#define SIM_STATE_LEASE_WATCH_H_

#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"
#include "sim/state/world.h"

namespace sim {

// Returns the name of a realm's Lease (docs/lifecycle/objects.md#lease).
std::string LeaseNameOf(absl::string_view coordination_digest);

// Returns the Lease's epoch annotation, or an empty string.
std::string EpochOf(const lifecycle::api::Lease& lease);

// Updates Rival::lapse_at_ms after `after` was stored. Ignores other kinds. A Lease from a
// scenario's initial state does not expire for a rival until it is written again.
void WatchLease(World& world, Handle after);

}  // namespace sim

#endif  // SIM_STATE_LEASE_WATCH_H_

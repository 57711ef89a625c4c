// Administrator actions on the manager: upgrades, rollbacks, overlapping replicas and CRD
// installation (sim/state/old_crd.h).
//
// A release that changes the execution binding causes a rotation. One that changes only the manager
// image must adopt running Jobs, unless it builds different Jobs. A release older than the stored
// state refuses to start. Replacing a manager clears its memory. Two managers can run at once,
// because a leader may not notice that it has lost the election.
//
// See: refuse-newer-state, old-epoch-authorizes-nothing, newer-state-is-untouched,
// manager-upgrade-preserves-work, changed-job-is-not-redispatched,
// docs/lifecycle/objects.md#reading-and-writing, lifecycle/api/realm.proto,
// docs/lifecycle/overview.md#rotation.

#ifndef SIM_USERS_ADMINISTRATOR_H_
#define SIM_USERS_ADMINISTRATOR_H_

#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/configuration.h"
#include "sim/state/actor.h"
#include "sim/state/old_crd.h"

namespace sim {

// Returns the configuration of the release that replaces the manager in `step`, or nullopt. The
// caller must run that release's startup check (refuse-newer-state) and call RefuseRelease if it
// fails.
std::optional<lifecycle::api::Configuration> ReleaseStarted(const WorldStep& step);
// Marks a release step as refused. Taking it then uses up the action and leaves the current manager
// running.
void RefuseRelease(WorldStep& step);

// Returns all simulated releases, each with a distinct manager image. Scenarios start with the
// first.
std::vector<lifecycle::api::Configuration> Releases();

// List and apply the actions of ActGroup::kRelease.
void OfferReleases(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeRelease(const ActorContext& context, World& world, const WorldStep& step);

// Resets the process as after a restart: empty memory, and every resource enqueued.
void RestartProcess(World& world, Process& process);

}  // namespace sim

#endif  // SIM_USERS_ADMINISTRATOR_H_

// What an administrator does to the manager: another release, another image of the same release, a
// roll-back, or a second process beside the first.
//
// A release that changes a component of the execution binding rotates it; one that changes only the
// manager's own identity must adopt what runs; one that also builds another Job must not. One that
// predates stored state is refused, and the release in force goes on. A manager that is replaced is
// stopped and started again: its memory is gone. Two of them can live at once for a while, since a
// leader may not have noticed that it lost.
//
// The definitions of the operator's kinds are installed by hand, and may be older than the manager
// (sim/state/old_crd.h).
//
// See: refuse-newer-state, old-epoch-authorizes-nothing, newer-state-is-untouched,
// manager-identity-binds-nothing, changed-job-is-no-second-executor,
// docs/lifecycle/objects.md#reading-and-writing, docs/lifecycle/objects.md#ptahrealm,
// docs/lifecycle/rotation.md, docs/gate/properties.md.

#ifndef SIM_USERS_ADMINISTRATOR_H_
#define SIM_USERS_ADMINISTRATOR_H_

#include <optional>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/configuration.h"
#include "sim/state/actor.h"
#include "sim/state/old_crd.h"

namespace sim {

// What starts with this step; nullopt when no release does. Whether it may is for its own scan of
// the stored state to say (refuse-newer-state), which is asked by whoever knows the lifecycle.
std::optional<lifecycle::api::Configuration> ReleaseStarted(const WorldStep& step);
// Makes of the offered step one in which the release is refused: the act is spent, and the release
// in force goes on.
void RefuseRelease(WorldStep& step);

// Every release a manager may run, each with a manager image of its own. The first is the one that
// scenarios start with.
std::vector<lifecycle::api::Configuration> Releases();

// Offers and takes kPerson of these acts.
void OfferReleases(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeRelease(const ActorContext& context, World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_USERS_ADMINISTRATOR_H_

// Simulated informer caches, which can serve stale reads to a manager.
//
// A lagging cache is a frozen snapshot of the store, and catches up in one step. Watch events still
// trigger passes during the lag, and catching up triggers one more. The extra passes are valid
// because a controller may reconcile at any time.
//
// See: take-the-census-from-the-cache, docs/lifecycle/objects.md#reading-and-writing,
// lifecycle/api/schema.proto, docs/internals/design.md.

#ifndef SIM_KUBE_INFORMERS_H_
#define SIM_KUBE_INFORMERS_H_

#include <memory>
#include <vector>

#include "lifecycle/api/kind.h"
#include "sim/state/actor.h"

namespace sim {

// List and apply InformerSteps. They require WorldRules::old_caches.
void OfferInformers(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeInformersStep(World& world, const WorldStep& step);

// Returns true if managers may read this kind from a cache
// (docs/lifecycle/objects.md#reading-and-writing).
bool MayBeCached(lifecycle::api::Kind kind);

// Returns a snapshot of all objects of cached kinds.
std::shared_ptr<const std::vector<Entry>> CacheOf(const World& world);

// Returns the World that serves the process's cached reads: `world` if its caches are current,
// otherwise one that holds only the snapshot and the time.
World ShownBy(const World& world, const Process& process);

}  // namespace sim

#endif  // SIM_KUBE_INFORMERS_H_

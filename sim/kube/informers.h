// A manager's informers: what its cached reads are answered from.
//
// A cache may stand still while the store goes on, and catches up at once. It is never newer than
// the store, and only cached reads see it. Its process is woken as if it were up to date, and once
// more when it catches up: a pass may run at any time, so that loses no behaviour.
//
// See: take-the-census-from-the-cache, docs/lifecycle/objects.md#reading-and-writing,
// docs/lifecycle/objects.md#ptahschema, docs/internals/design.md.

#ifndef SIM_KUBE_INFORMERS_H_
#define SIM_KUBE_INFORMERS_H_

#include <memory>
#include <vector>

#include "lifecycle/api/kind.h"
#include "sim/state/actor.h"

namespace sim {

// Offers and takes kInformers.
void OfferInformers(const ActorContext& context, const World& world, std::vector<WorldStep>& steps);
void TakeInformersStep(World& world, const WorldStep& step);

// Whether objects of this kind may be read from a cache at all
// (docs/lifecycle/objects.md#reading-and-writing): every other read goes to the server, and a cache
// that lags shows nothing of them.
bool MayBeCached(lifecycle::api::Kind kind);

// Returns what the informers of a process show that begin to lag behind now.
std::shared_ptr<const std::vector<Entry>> CacheOf(const World& world);

// Returns the world as cached reads of the process show it: itself while its caches are up to date,
// else a world with nothing but the objects that they hold.
World ShownBy(const World& world, const Process& process);

}  // namespace sim

#endif  // SIM_KUBE_INFORMERS_H_

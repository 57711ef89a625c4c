// What is so in a world, for people: a few facts instead of all objects.
//
// What the cluster shows is what somebody reads who looks at it; what is true nobody can read. A
// timeline tells both as far as they change.

#ifndef MODEL_PASSES_FACTS_H_
#define MODEL_PASSES_FACTS_H_

#include <cstdint>
#include <vector>

#include "model/engine/timeline.pb.h"
#include "sim/state/world.h"

namespace model {

// Claims, records, Jobs, Leases and approvals as they are stored. Times are told since `began_ms`.
std::vector<Fact> StoredFacts(const sim::World& world, int64_t began_ms);

// What became of each Apply that is not settled, of its executors, and of the databases.
std::vector<Fact> TrueFacts(const sim::World& world);

// Those of `now` that are not in `before`, then what is gone, without a text.
std::vector<Fact> ChangedFacts(const std::vector<Fact>& before, const std::vector<Fact>& now);

}  // namespace model

#endif  // MODEL_PASSES_FACTS_H_

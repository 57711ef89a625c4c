// Summarizes a simulated world as short, human-readable facts for the timeline of a replay.
//
// Stored facts are visible through the Kubernetes API. True facts come from the simulator's ground
// truth, which controllers cannot read.

#ifndef MODEL_PASSES_FACTS_H_
#define MODEL_PASSES_FACTS_H_

#include <cstdint>
#include <vector>

#include "engine/timeline.pb.h"
#include "sim/state/world.h"

namespace model {

// Describes resources, Jobs, Leases and approvals. Times are shown relative to `began_ms`.
std::vector<engine::Fact> StoredFacts(const sim::World& world, int64_t began_ms);

// Describes each unsettled Apply and each database.
std::vector<engine::Fact> TrueFacts(const sim::World& world);

// Returns one fact for each database, Lease and resource at the `end` of a run that began at
// `start`, such as "schema/a" and "phase: InSync".
std::vector<engine::Fact> EndFacts(const sim::World& start, const sim::World& end);

// Returns the new and changed facts of `now`, followed by the removed ones with `is` left empty.
std::vector<engine::Fact> ChangedFacts(const std::vector<engine::Fact>& before,
                                       const std::vector<engine::Fact>& now);

}  // namespace model

#endif  // MODEL_PASSES_FACTS_H_

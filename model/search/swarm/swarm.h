// Swarm testing: seeded random walks, each through its own random scenario.
//
// A walk injects far more faults than the exhaustive search can combine, and lets a pass pause
// before any API call. It then stops the faults and requires the end state.
//
// See: docs/internals/design.md#swarm-testing.
#ifndef MODEL_SEARCH_SWARM_SWARM_H_
#define MODEL_SEARCH_SWARM_SWARM_H_

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "model/search/replay.h"
#include "model/search/walk.h"

namespace model {

// Returns the seed of walk `index` of a swarm, below 2^63. Walk 0 has the swarm's own seed, so a
// swarm of one repeats any walk. Swarms with nearby seeds have no walk in common.
uint64_t SeedOfWalk(uint64_t swarm_seed, uint64_t index);

// A finished walk.
struct Walked {
  LoadedScenario scenario;
  std::unique_ptr<Workbench> bench;
  std::vector<Move> moves;  // Up to the failure, if there is one.
  std::optional<Walk::Failure> failure;
  engine::StateStatus end = engine::StateStatus::kOpen;
};

// Returns `options` without the checks that run the controllers outside a walk's own path.
CheckOptions OptionsOfWalks(CheckOptions options);

// Runs the walk with this seed, and adds to `counts`. `options` come from OptionsOfWalks().
// Errors: as Workbench::Make.
absl::StatusOr<Walked> RunWalk(uint64_t seed, const CheckOptions& options, WalkCounts& counts);

// Removes steps, faults and scenario settings from a failed walk while it violates the same
// property, and returns the violation with a schedule that contains the scenario. The effort is
// bounded by a number of steps, so the result does not depend on the machine.
Violation Shrink(Walked failed, const CheckOptions& options);

}  // namespace model

#endif  // MODEL_SEARCH_SWARM_SWARM_H_

// Implements `gate --swarm`: runs random walks (model/search/swarm/swarm.h) in worker processes,
// and shrinks their failures.
#ifndef GATE_SWARM_H_
#define GATE_SWARM_H_

#include <cstdint>
#include <string>

#include "gate/explore.h"
#include "reports/report.pb.h"

namespace gate {

// The walks of one run: the swarm's `walks` are divided into `shards` ranges, numbered from 1.
struct SwarmPart {
  uint64_t walks = 0;
  uint64_t seed = 1;
  uint32_t shard = 1;
  uint32_t shards = 1;

  // Returns the name under which reports list the part, such as "swarm" or "swarm 2/4".
  std::string Name() const;
};

// Runs the walks with the options and limits of `request`, whose scenarios are ignored, and reports
// them like one scenario. For each violated property, it has the shortest failed walk, shrunk.
// With `stop_at_level`, it has those of that level or a higher one, and ends soon after the first.
// Unless the time limit is reached, the report depends on neither timing nor the number of workers.
reports::ScenarioReport RunSwarm(const SwarmPart& part, const ExploreRequest& request);

// Replaces the reports of all shards of a swarm, which must be in order, with the one report that
// RunSwarm gives without shards. Does nothing unless all of `report.scenarios` are such reports,
// and none has an error. Requires HasThisBuildsProperties.
void JoinSwarm(reports::GateReport& report);

}  // namespace gate

#endif  // GATE_SWARM_H_

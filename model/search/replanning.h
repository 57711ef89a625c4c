// Follows a run beyond the end of its scenario, through one replanning.
//
// A scenario ends when its resources start to plan again (HasEnded), because combining every
// disturbance with every fault of the next readings would take too long. But only those readings
// show what the disturbance did to plans and approvals. So the search continues from the first end
// state of each class, without further faults, until the next refresh or one Apply too many.
//
// See: docs/internals/design.md#following-a-replanning.

#ifndef MODEL_SEARCH_REPLANNING_H_
#define MODEL_SEARCH_REPLANNING_H_

#include <cstdint>

#include "model/passes/pass_record.h"
#include "sim/state/world.h"

namespace model {

// Returns the class of `ended`, a state in which the scenario ends, or 0 if nothing is left to
// plan. States of one class differ only in times, Jobs, Pods, Leases and the details of a status.
uint64_t ReplanningClassOf(const sim::World& ended);

// Returns `ended` as the first state of its replanning.
sim::World WithReplanningFollowed(const sim::World& ended);

// Updates the progress of a followed replanning in `record.end`.
void TrackReplanning(PassRecord& record);

}  // namespace model

#endif  // MODEL_SEARCH_REPLANNING_H_

// Decides what a live replay can do. Each function returns the reason why it cannot, as a clause
// such as "no node can be lost", or an empty string.
//
// See: docs/operator.md#limits-of-a-live-replay.

#ifndef OPERATOR_CONFORMANCE_LIMITS_H_
#define OPERATOR_CONFORMANCE_LIMITS_H_

#include <string>

#include "model/passes/pass_record.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace model {
class Scenario;
}

namespace conformance {

// For the setup of a scenario whose initial state is `initial`.
std::string LimitOf(const model::Scenario& scenario, const sim::World& initial);

// For a pass.
std::string LimitOf(const model::PassRecord& record);

// For a step of the environment that leads from `before` to `end`.
std::string LimitOf(const sim::World& before, const sim::WorldStep& step, const sim::World& end);

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_LIMITS_H_

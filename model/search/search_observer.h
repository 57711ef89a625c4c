// SearchObserver receives the state graph that a search explores, as it is explored.

#ifndef MODEL_SEARCH_SEARCH_OBSERVER_H_
#define MODEL_SEARCH_SEARCH_OBSERVER_H_

#include <cstdint>

#include "engine/nodes.h"
#include "engine/run.h"
#include "engine/system.h"
#include "model/passes/pass_record.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace model {

class SearchObserver {
 public:
  virtual ~SearchObserver() = default;

  // Called once for each state, before or after its steps.
  virtual void OnState(const sim::World& state, const engine::Visit& visit) = 0;

  // One of these describes each execution of a step.
  virtual void OnPass(const PassRecord& record, const engine::StepTraits& traits) = 0;
  virtual void OnStep(const sim::World& before, const sim::WorldStep& step,
                      const sim::World& after) = 0;

  // Called for each crash of an execution before its description, and for its end afterwards.
  virtual void OnEdge(uint32_t from, engine::Hop hop, uint32_t to) = 0;
};

}  // namespace model

#endif  // MODEL_SEARCH_SEARCH_OBSERVER_H_

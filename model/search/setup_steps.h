// Keeps the steps of a scenario's set-up (model/scenarios/setup.h), so that a replay can show them.

#ifndef MODEL_SEARCH_SETUP_STEPS_H_
#define MODEL_SEARCH_SETUP_STEPS_H_

#include <vector>

#include "engine/replay.h"
#include "model/scenarios/setup.h"
#include "model/search/system.h"
#include "model/search/workbench.h"

namespace model {

// Pass it to Workbench::Make as CheckOptions::setup_observer. Each `bench` below is that workbench.
class SetupSteps final : public SetupObserver {
 public:
  void Passed(const PassRecord& record) override;
  void Stepped(const sim::World& before, const sim::WorldStep& step,
               const sim::World& end) override;

  size_t size() const { return steps_.size(); }
  bool IsPass(size_t at) const { return steps_[at].step.pass; }
  // Requires IsPass(at).
  const lifecycle::api::EntryPoint& EntryOf(size_t at) const {
    const PassId id = steps_[at].step.id;
    return *steps_[at].before.processes[id.process].work[id.work].entry;
  }

  // Takes the step with the index `at` again, and returns it as a run of one step. A pass runs the
  // real controller. No property is checked, as in the set-up itself.
  engine::Replayed<sim::World> Retake(Workbench& bench, size_t at) const;

 private:
  struct Taken {
    sim::World before;
    OperatorSystem::Step step;
  };
  std::vector<Taken> steps_;
};

}  // namespace model

#endif  // MODEL_SEARCH_SETUP_STEPS_H_

// StartingAt adapts a system to start from a given state.
//
// A search for several goals in sequence uses it to continue from the previous goal.
#ifndef MODEL_ENGINE_STARTING_AT_H_
#define MODEL_ENGINE_STARTING_AT_H_

#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "model/engine/system.h"

namespace model {

template <Explorable System>
class StartingAt {
 public:
  using State = typename System::State;
  using Step = typename System::Step;

  // `system` must outlive this object.
  StartingAt(System& system, State start) : system_(system), start_(std::move(start)) {}

  std::vector<State> Initial() { return {start_}; }
  Key128 Key(const State& state) { return system_.Key(state); }
  void Steps(const State& state, std::vector<Step>& steps) { system_.Steps(state, steps); }
  std::string Label(const State& state, const Step& step) { return system_.Label(state, step); }
  std::optional<State> Execute(const State& state, const Step& step, StepRun<State>& run) {
    return system_.Execute(state, step, run);
  }
  StateStatus Check(const State& state, Visit& visit) { return system_.Check(state, visit); }
  size_t PropertyCount() { return system_.PropertyCount(); }
  size_t GoalCount() { return system_.GoalCount(); }

 private:
  System& system_;
  State start_;
};

}  // namespace model

#endif  // MODEL_ENGINE_STARTING_AT_H_

// SyntheticGraph is a large, procedurally generated system for benchmarks and golden tests.
//
// A state is a number below `size`. It offers `world_steps` environment steps and one pass with
// `writes` writes. Each write can fail and has a crash point before and after it. Successors are
// chosen by a hash, so the graph has merges and cycles like a real state space.
#ifndef ENGINE_SYNTHETIC_GRAPH_H_
#define ENGINE_SYNTHETIC_GRAPH_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/system.h"

namespace engine {

struct SyntheticGraph {
  struct State {
    uint64_t number = 0;
    uint64_t weight[31] = {};  // Pads the state to 256 bytes for a realistic copy cost.
  };
  struct Step {
    StepTraits traits;
    uint32_t id = 0;  // 0 is the pass.
  };

  uint64_t size = 100000;
  uint32_t world_steps = 4;
  uint32_t writes = 3;

  // Returns a pseudorandom state number below `size`, determined by both arguments.
  uint64_t Leap(uint64_t from, uint64_t by) const {
    uint64_t h = (from + 1) * 0x9e3779b97f4a7c15u + by * 0xbf58476d1ce4e5b9u;
    h = (h ^ (h >> 31)) * 0x94d049bb133111ebu;
    return (h ^ (h >> 29)) % size;
  }

  std::vector<State> Initial() { return {State{}}; }
  Key128 Key(const State& state) { return {size, state.number + 1}; }

  void Steps(const State&, std::vector<Step>& steps) {
    steps.push_back({{.recovers = true, .pass = true, .due_now = true}, 0});
    for (uint32_t id = 1; id <= world_steps; ++id) {
      const uint32_t faults = id == world_steps ? 1 : 0;  // The last step is a fault.
      steps.push_back({{.faults = faults, .recovers = true}, id});
    }
  }

  std::string Label(const State&, const Step& step) {
    return step.id == 0 ? "pass" : "world " + std::to_string(step.id);
  }

  std::optional<State> Execute(const State& state, const Step& step, StepRun<State>& run) {
    State next = state;
    if (step.id > 0) {
      next.number = Leap(state.number, step.id);
      return next;
    }
    for (uint32_t write = 0; write < writes; ++write) {
      const uint32_t write_fault = run.Choose(3, 1, [&](uint32_t picked) {
        return ChoiceText{"write " + std::to_string(write), "fault " + std::to_string(picked)};
      });
      run.CrashPoint(
          {.tag = 2 * write}, [&] { return next; }, [] { return std::string("before"); });
      next.number = Leap(next.number, 100 + 10 * write + write_fault);
      run.Wrote();
      run.CrashPoint(
          {.tag = 2 * write + 1}, [&] { return next; }, [] { return std::string("after"); });
    }
    return next;
  }

  StateStatus Check(const State& state, Visit& visit) {
    visit.Premise(0);
    if (state.number % 1009 == 1008) visit.Violate(0, [] { return std::string("a bad number"); });
    return state.number % 3 == 0 ? StateStatus::kSettled : StateStatus::kOpen;
  }

  size_t PropertyCount() { return 3; }
  size_t GoalCount() { return 0; }
};

}  // namespace engine

#endif  // ENGINE_SYNTHETIC_GRAPH_H_

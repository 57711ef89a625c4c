// DrawnGraph is a hand-built state graph for testing the engine.
//
//   DrawnGraph graph;
//   graph.Edge("start", "middle").Edge("middle", "end", {.faults = 1}).Settle("end");
//
// A state is a node name. An edge is a step labelled with its destination. A scripted step runs
// arbitrary code, so it can make choices, offer crash points and report violations.
#ifndef ENGINE_DRAWN_GRAPH_H_
#define ENGINE_DRAWN_GRAPH_H_

#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/system.h"

namespace engine {

class DrawnGraph {
 public:
  using State = std::string;
  using Script = std::function<std::optional<State>(StepRun<State>&)>;

  struct Step {
    StepTraits traits;
    std::string label;
    const Script* script = nullptr;  // Owned by the graph, which must not change during a search.
  };

  // Exclusive upper bounds on the property and goal numbers used by tests.
  static constexpr size_t kProperties = 8;
  static constexpr size_t kGoals = 4;

  // Adds an initial state. The default is the source of the first step added.
  DrawnGraph& Start(const std::string& node) {
    initial_.push_back(node);
    return *this;
  }

  // Adds a step labelled "to <to>". The step counts as a write unless `wrote` is false.
  DrawnGraph& Edge(const std::string& from, const std::string& to, StepTraits traits = {},
                   bool wrote = true) {
    return Scripted(from, "to " + to, traits, [to, wrote](StepRun<State>& run) {
      if (wrote) run.Wrote();
      return std::optional<State>(to);
    });
  }

  // Adds a step that runs `script`, which returns the next node or nullopt for no successor.
  DrawnGraph& Scripted(const std::string& from, const std::string& label, StepTraits traits,
                       Script script) {
    if (initial_.empty()) Start(from);
    steps_[from].push_back({label, traits, std::move(script)});
    return *this;
  }

  DrawnGraph& Settle(const std::string& node) { return SetStatus(node, StateStatus::kSettled); }
  DrawnGraph& Wait(const std::string& node) { return SetStatus(node, StateStatus::kWaiting); }

  // Makes `node` violate `property`.
  DrawnGraph& Break(const std::string& node, uint32_t property) {
    violated_[node].push_back(property);
    return *this;
  }

  std::vector<State> Initial() { return initial_; }

  // FNV-1a of the name.
  Key128 Key(const State& state) {
    uint64_t hash = 0xcbf29ce484222325u;
    for (unsigned char c : state) hash = (hash ^ c) * 0x100000001b3u;
    return {1, hash};
  }

  void Steps(const State& state, std::vector<Step>& steps) {
    const auto drawn = steps_.find(state);
    if (drawn == steps_.end()) return;
    for (const DrawnStep& step : drawn->second) {
      steps.push_back({step.traits, step.label, &step.script});
    }
  }

  std::string Label(const State&, const Step& step) { return step.label; }

  std::optional<State> Execute(const State&, const Step& step, StepRun<State>& run) {
    return (*step.script)(run);
  }

  StateStatus Check(const State& state, Visit& visit) {
    for (uint32_t property : violated_[state]) {
      visit.Premise(property);
      visit.Violate(property, [&] { return "in " + state; });
    }
    const auto status = statuses_.find(state);
    return status == statuses_.end() ? StateStatus::kOpen : status->second;
  }

  size_t PropertyCount() { return kProperties; }
  size_t GoalCount() { return kGoals; }

 private:
  struct DrawnStep {
    std::string label;
    StepTraits traits;
    Script script;
  };

  DrawnGraph& SetStatus(const std::string& node, StateStatus status) {
    statuses_[node] = status;
    return *this;
  }

  std::vector<State> initial_;
  std::map<State, std::vector<DrawnStep>> steps_;
  std::map<State, StateStatus> statuses_;
  std::map<State, std::vector<uint32_t>> violated_;
};

}  // namespace engine

#endif  // ENGINE_DRAWN_GRAPH_H_

// Proves that states with one key go on alike.
//
// The search goes on from the first state that arrives under a key, and never looks at the others.
// That is right only if the key holds all that can matter: one that leaves out too much hides
// states, and with them what breaks there, in silence. So of the others, the *twins*, some are kept
// and gone on from as well. A twin has to offer the same steps, lead to the same keys and break the
// same properties as the first. If it does not, the program ends and says in what they differ,
// since nothing that such a search found means anything.
//
// See: docs/internals/design.md#merged-states-go-on-alike.
#ifndef MODEL_ENGINE_MERGE_CHECK_H_
#define MODEL_ENGINE_MERGE_CHECK_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "model/engine/explorer.h"

namespace model {

// What a state leads to in one step.
struct Outcomes {
  std::set<std::string> steps;             // What it offers, in words that hold no made-up name.
  std::map<Key128, std::string> leads_to;  // The step that leads there.
  std::set<std::string> violated;          // Properties, in the state or on the way out of it.
};

// Says in what two of them differ, in one line; nothing if they are alike.
std::optional<std::string> OutcomesDiffer(const Outcomes& first, const Outcomes& merged_state);

// A system with one initial state that ends after every step.
template <Explorable System>
class OneStepOf {
 public:
  using State = typename System::State;
  using Step = typename System::Step;

  OneStepOf(System& system, const State& start) : system_(system), start_(start) {}

  std::vector<State> Initial() { return {start_}; }
  Key128 Key(const State& state) { return system_.Key(state); }
  void Steps(const State& state, std::vector<Step>& steps) {
    if (std::exchange(expanded_, true)) return;
    system_.Steps(state, steps);
    for (const Step& step : steps) labels_.push_back(system_.CanonicalLabel(state, step));
  }
  std::string Label(const State& state, const Step& step) { return system_.Label(state, step); }
  std::optional<State> Execute(const State& state, const Step& step, StepRun<State>& run) {
    return system_.Execute(state, step, run);
  }
  StateStatus Check(const State& state, Visit& visit) {
    return expanded_ ? StateStatus::kSettled : system_.Check(state, visit);
  }
  size_t PropertyCount() { return system_.PropertyCount(); }
  size_t GoalCount() { return system_.GoalCount(); }

  const std::vector<std::string>& labels() const { return labels_; }

 private:
  System& system_;
  const State& start_;
  bool expanded_ = false;
  std::vector<std::string> labels_;  // Of each step, its gist.
};

template <Explorable System>
Outcomes OutcomesOf(System& system, const typename System::State& state) {
  OneStepOf<System> one_step(system, state);
  Explorer<OneStepOf<System>> explorer(one_step, {});
  const Exploration exploration = explorer.Explore();
  Outcomes outcomes;
  outcomes.steps = {one_step.labels().begin(), one_step.labels().end()};
  for (uint32_t node = 1; node < explorer.nodes().size(); ++node) {
    const Hop hop = explorer.nodes().HopTo(node);
    outcomes.leads_to[explorer.nodes().KeyOf(node)] = one_step.labels()[hop.step];
  }
  for (uint32_t number = 0; number < exploration.properties.size(); ++number) {
    if (!exploration.properties[number].first || system.IsSampled(number)) continue;
    outcomes.violated.insert(system.PropertyName(number));
  }
  return outcomes;
}

// Compares every twin that the explorer kept with the state it was taken for; returns how many it
// compared. Dies if two of them differ. The system says a few things more for it:
//
//   uint64_t Likeness(const State&);
//       Differs for states of one key that are worth a comparison.
//   std::string Gist(const State&, const Step&);
//       What a step does, in words that are the same for states that differ in made-up names alone.
//   bool IsRenamed(const State& first, const State& twin);
//       Whether the two lead to the same under other names, so that their keys part at once.
//   std::string Contrast(const State& first, const State& twin);
//       What differs between two states of one key, in one line.
//   std::string PropertyName(uint32_t property);
//   bool IsSampled(uint32_t property);
//       Whether the property is not asked of every state, so that it may break in one of two.
template <Explorable System>
uint64_t CompareMergedStates(System& system, Explorer<System>& explorer) {
  uint64_t compared = 0;
  for (const auto& merged_state : explorer.merge_checks()) {
    const typename System::State first = explorer.StateOf(merged_state.node);
    if (system.IsRenamed(first, merged_state.state)) continue;
    ++compared;
    const std::optional<std::string> difference =
        OutcomesDiffer(OutcomesOf(system, first), OutcomesOf(system, merged_state.state));
    if (!difference) continue;
    std::string trace;
    for (const PathEntry& entry : explorer.PathTo(merged_state.node).entries) {
      trace += (trace.empty() ? "" : "; ") + entry.step;
      for (const Choice& choice : entry.choices) {
        trace += ", " + choice.label + " " + choice.meaning;
      }
      if (entry.crash_point.ordinal != 0) trace += ", " + entry.crash_point.label;
    }
    STOPGAP_UNREACHABLE(
        "two states count as one and go on differently: " + *difference +
        ". What the key leaves out: " + system.DescribeDifference(first, merged_state.state) +
        ". The first is reached by: " + trace);
  }
  return compared;
}

}  // namespace model

#endif  // MODEL_ENGINE_MERGE_CHECK_H_

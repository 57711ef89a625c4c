// Checks that states with equal keys behave the same.
//
// The search expands only the first state with a given key and merges later ones into it. A key
// that omits relevant data would silently hide states and their violations. This check expands a
// sample of the merged states too. Each must offer the same steps, reach the same keys and violate
// the same properties as the first. A difference invalidates the search and aborts the process.
//
// See: docs/internals/design.md#checking-merged-states.
#ifndef ENGINE_MERGE_CHECK_H_
#define ENGINE_MERGE_CHECK_H_

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "engine/explorer.h"

namespace engine {

// The behaviour of a state over one step.
struct Outcomes {
  std::set<std::string> steps;             // Canonical labels of the enabled steps.
  std::map<Key128, std::string> leads_to;  // Maps each successor to a step that reaches it.
  std::set<std::string> violated;          // Properties violated in the state or its steps.
};

// Returns a one-line description of the first difference, or nullopt if there is none.
std::optional<std::string> OutcomesDiffer(const Outcomes& first, const Outcomes& merged_state);

// Adapts a system to expand only the given start state.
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
  std::vector<std::string> labels_;  // Canonical label of each step.
};

// Executes every step of `state`, with its faults, and returns the labels, successors and violated
// properties. Omits properties that are checked in only some states.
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

// Compares each sampled merged state with the state it was merged into and returns the number of
// comparisons. Aborts on a difference. Requires these additional members of the system:
//
//   uint64_t ExactFingerprint(const State&);
//       A finer hash than the key. States with equal fingerprints are not sampled.
//   std::string CanonicalLabel(const State&, const Step&);
//       The step's label with generated names masked.
//   bool IsRenamed(const State& first, const State& merged);
//       Whether the successors will differ in generated names. Such pairs are skipped.
//   std::string DescribeDifference(const State& first, const State& merged);
//       One line for the error message.
//   std::string PropertyName(uint32_t property);
//   bool IsSampled(uint32_t property);
//       Whether the property is checked in only some states. Such properties are not compared.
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
    STOPGAP_UNREACHABLE("merged states behave differently: " + *difference +
                        ". The key omits: " + system.DescribeDifference(first, merged_state.state) +
                        ". The first is reached by: " + trace);
  }
  return compared;
}

}  // namespace engine

#endif  // ENGINE_MERGE_CHECK_H_

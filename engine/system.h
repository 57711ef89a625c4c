// The Explorable concept: the interface that a system must implement to be model checked.
//
//   using State = ...;  // A copyable value.
//   using Step = ...;   // A small copyable value with a member `StepTraits traits`.
//
//   std::vector<State> Initial();
//   Key128 Key(const State&);
//       Hashes a state. The engine expands only one of several states with equal keys.
//   void Steps(const State&, std::vector<Step>& steps);
//       Appends the enabled steps, in an order that depends only on the state's content.
//   std::string Label(const State&, const Step&);
//       Returns stable text such as "pass schema/a", unique among the state's steps. Called only
//       for schedules and replays.
//   std::optional<State> Execute(const State&, const Step&, StepRun<State>&);
//       Executes the step and returns the successor, or nullopt if there is none (crash points and
//       violations still count). All nondeterminism must go through the StepRun (run.h).
//   StateStatus Check(const State&, Visit&);
//       Checks invariants and classifies the state. Called once per distinct state in a search.
//   size_t PropertyCount();
//   size_t GoalCount();
//       Exclusive upper bounds on property and goal numbers.
//
// Every member must be deterministic (caching is fine, reading a clock is not), and states with
// equal keys must behave the same.
#ifndef ENGINE_SYSTEM_H_
#define ENGINE_SYSTEM_H_

#include <concepts>
#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/key.h"
#include "engine/run.h"

namespace engine {

// Attributes of a step that the engine needs.
struct StepTraits {
  uint32_t faults = 0;    // Number of faults that the step counts as.
  bool recovers = false;  // Happens unprompted, so recovery may rely on it.
  bool pass = false;      // Is a controller pass (one Reconcile call).
  bool due_now = false;   // Was requeued immediately; see spins in recovery.h.
  bool minor = false;     // See ExploreOptions::limit_minor_steps.
  // If not 0, the search takes the step only in the first state that offers a step of this class.
  // All steps of a state must have the same class.
  uint64_t sample_class = 0;
};

template <class S>
concept Explorable =
    std::copyable<typename S::State> && std::copyable<typename S::Step> &&
    requires(S& system, const typename S::State& state, const typename S::Step& step,
             std::vector<typename S::Step>& steps, StepRun<typename S::State>& run, Visit& visit) {
      { system.Initial() } -> std::convertible_to<std::vector<typename S::State>>;
      { system.Key(state) } -> std::same_as<Key128>;
      { system.Steps(state, steps) };
      { step.traits } -> std::convertible_to<StepTraits>;
      { system.Label(state, step) } -> std::convertible_to<std::string>;
      { system.Execute(state, step, run) } -> std::convertible_to<std::optional<typename S::State>>;
      { system.Check(state, visit) } -> std::same_as<StateStatus>;
      { system.PropertyCount() } -> std::convertible_to<size_t>;
      { system.GoalCount() } -> std::convertible_to<size_t>;
    };

}  // namespace engine

#endif  // ENGINE_SYSTEM_H_

// Builds counterexamples for liveness violations.
//
// A lasso is a path (the stem) into a set of states from which the system does not recover,
// followed by one cycle (the loop) within that set. FindLasso searches the fault-free future of a
// single state, so a replay can use it without the original search.
#ifndef ENGINE_LASSO_H_
#define ENGINE_LASSO_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "engine/explorer.h"

namespace engine {

// Adapts a system to start at a given state and offer only fault-free recovery steps.
template <Explorable System>
class RecoveryOf {
 public:
  using State = typename System::State;
  using Step = typename System::Step;

  RecoveryOf(System& system, State start) : system_(system), start_(std::move(start)) {}

  std::vector<State> Initial() { return {start_}; }
  Key128 Key(const State& state) { return system_.Key(state); }
  void Steps(const State& state, std::vector<Step>& steps) {
    system_.Steps(state, steps);
    std::erase_if(steps,
                  [](const Step& step) { return !step.traits.recovers || step.traits.faults > 0; });
  }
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

enum class LassoKind {
  kStuck,  // A strongly connected component with no exit and no settled or waiting state.
  kSpin,   // A cycle of passes that requeue immediately and write nothing.
};

template <class State>
struct Lasso {
  std::vector<PathEntry> stem;  // Path into the component; empty if the start is inside it.
  std::vector<PathEntry> loop;  // One cycle; empty if the component is a dead end.
  // The states before and after the loop. Their keys are equal, but they may differ in data that
  // the key omits, such as an attempt counter.
  State begins, ends;
};

// A recovery step that was followed.
struct FollowedStep {
  uint32_t from;
  uint32_t to;
  Hop hop;
  bool spins;
};

// Returns the shortest cycle through `start` within the sorted `members`, or an empty vector. With
// `only_spins`, follows only steps whose `spins` is set.
std::vector<FollowedStep> ShortestLoop(uint32_t start, const std::vector<uint32_t>& members,
                                       const std::vector<FollowedStep>& steps, bool only_spins);

// Executes `loop` from `state`, updates `state` and returns the entries. The loop was found on
// equivalent states whose steps may be ordered differently, so steps are matched by resulting key.
template <Explorable System>
std::vector<PathEntry> ReplayLoop(System& system, const std::vector<FollowedStep>& loop,
                                  const Explorer<System>& explorer, typename System::State& state) {
  std::vector<PathEntry> entries;
  for (const FollowedStep& followed : loop) {
    const Key128 key = explorer.nodes().KeyOf(followed.to);
    std::vector<typename System::Step> steps;
    system.Steps(state, steps);
    bool taken = false;
    for (size_t i = 0; i < steps.size() && !taken; ++i) {
      const auto& step = steps[(followed.hop.step + i) % steps.size()];
      auto retaken = Retake(system, state, step, explorer.nodes().PicksOf(followed.hop.picks),
                            followed.hop.crash_point, 0);
      taken = retaken.state && retaken.all_picks_made && system.Key(*retaken.state) == key;
      if (!taken) continue;
      entries.push_back({.step = system.Label(state, step),
                         .choices = std::move(retaken.choices),
                         .crash_point = {followed.hop.crash_point, std::move(retaken.crash_label)},
                         .key = key});
      state = *std::move(retaken.state);
    }
    STOPGAP_CHECK(taken, "cannot replay a loop: merged states behave differently");
  }
  return entries;
}

// Returns the nearest lasso of this kind in the fault-free future of `state`. Returns nullopt if
// there is none, or if that future has more than `states_max` states.
template <Explorable System>
std::optional<Lasso<typename System::State>> FindLasso(System& system,
                                                       const typename System::State& state,
                                                       LassoKind kind,
                                                       uint64_t states_max = 100000) {
  RecoveryOf<System> recovery(system, state);
  std::vector<FollowedStep> steps;
  ExploreOptions options{.faults_max = 0, .states_max = states_max};
  options.on_recovery = [&](uint32_t from, Hop hop, uint32_t to, bool spins) {
    steps.push_back({from, to, hop, spins});
  };
  Explorer<RecoveryOf<System>> explorer(recovery, std::move(options));
  const Exploration exploration = explorer.Explore();
  if (!IsComplete(exploration.ended)) return std::nullopt;
  const bool spin = kind == LassoKind::kSpin;
  const auto& bad = spin ? exploration.recovery.spins : exploration.recovery.stuck;
  if (bad.empty()) return std::nullopt;
  const uint32_t first = bad.front().first;
  const std::vector<FollowedStep> loop = ShortestLoop(first, bad.front().members, steps, spin);
  typename System::State end = explorer.StateOf(first);
  Lasso<typename System::State> lasso{explorer.PathTo(first).entries, {}, end, end};
  lasso.loop = ReplayLoop(recovery, loop, explorer, lasso.ends);
  return lasso;
}

}  // namespace engine

#endif  // ENGINE_LASSO_H_

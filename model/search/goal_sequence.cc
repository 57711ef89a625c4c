#include "model/search/goal_sequence.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>

#include "engine/explorer.h"
#include "engine/retake.h"

namespace model {
namespace {

// One transition of the operator, linked to the one before it.
struct Transition {
  std::shared_ptr<const Transition> previous;
  OperatorSystem::Step step;
  engine::Picks picks = {};
  uint32_t crash_point = 0;  // 0 if the step completes.
};

// Executes a transition and collects its goals, choice points and affordable crashes.
struct TransitionRun final : engine::CrashSink<sim::World> {
  struct Crash {
    uint32_t ordinal;
    uint32_t faults;
    sim::World world;
  };

  TransitionRun(OperatorSystem& system, const sim::World& from, const Transition& transition,
                uint32_t faults_left)
      : stop_at(transition.crash_point), faults_max(faults_left), run(found, *this) {
    run.Start({.picks = transition.picks, .faults = transition.step.traits.faults});
    end = system.Execute(from, transition.step, run);
  }

  bool Take(const engine::CrashOffer<sim::World>& offer) override {
    // A crash before the last pick belongs to the run without that pick.
    if (stop_at == 0 && offer.faults <= faults_max && run.picks_made() == run.picks_given()) {
      crashes.push_back({offer.ordinal, offer.faults, offer.make()});
    }
    return offer.ordinal == stop_at;
  }

  const uint32_t stop_at;
  const uint32_t faults_max;
  engine::FindingList found;
  engine::StepRun<sim::World> run;
  std::vector<Crash> crashes;
  std::optional<sim::World> end;
};

// The product of the operator and a goal counter. A system cannot see the goals that it reports to
// the engine, so Steps() executes the operator's transitions and offers their results.
class GoalProduct {
 public:
  struct State {
    sim::World world;
    size_t reached = 0;
    // How the state was found. Not part of its key.
    uint32_t faults = 0;
    std::shared_ptr<const Transition> last = nullptr;
  };
  struct Step {
    engine::StepTraits traits;
    State next;
  };

  GoalProduct(OperatorSystem& system, const std::vector<uint32_t>& goals,
              const engine::ExploreOptions& bounds, std::optional<uint32_t> crash_goal)
      : system_(system), goals_(goals), bounds_(bounds), crash_goal_(crash_goal) {}

  std::vector<State> Initial() { return {{.world = system_.Initial()[0]}}; }
  engine::Key128 Key(const State& state) {
    const engine::Key128 key = system_.Key(state.world);
    return {key.hi, key.lo + state.reached};
  }
  std::string Label(const State&, const Step&) { return "transition"; }
  std::optional<State> Execute(const State&, const Step& step, engine::StepRun<State>&) {
    return step.next;
  }
  size_t PropertyCount() { return 1; }
  size_t GoalCount() { return 0; }

  // Reports the last goal as a violation, which stops the search.
  engine::StateStatus Check(const State& state, engine::Visit& visit) {
    if (state.reached > furthest_.reached) furthest_ = state;
    if (state.reached == goals_.size()) visit.Violate(0, [] { return std::string(); });
    return engine::StateStatus::kSettled;
  }

  void Steps(const State& state, std::vector<Step>& steps) {
    if (state.reached == goals_.size()) return;
    if (IsAtNextGoal(state)) {
      steps.push_back({{}, state});
      ++steps.back().next.reached;
      return;
    }
    std::vector<OperatorSystem::Step> enabled;
    system_.Steps(state.world, enabled);
    for (const OperatorSystem::Step& step : enabled) {
      if (step.traits.faults > bounds_.faults_max - state.faults) continue;
      AddSteps(state, {state.last, step}, bounds_.picks_per_step_max, steps);
    }
  }

  // The first state found with the most goals.
  const State& furthest() const { return furthest_; }

 private:
  bool IsCrash(size_t goal) const { return goal < goals_.size() && goals_[goal] == crash_goal_; }

  bool IsAtNextGoal(const State& state) {
    engine::FindingList found;
    engine::Visit visit(found, /*node=*/0, state.faults);
    system_.Check(state.world, visit);
    return ReachedAfter(state, found) > state.reached;
  }

  size_t ReachedAfter(const State& state, const engine::FindingList& found) const {
    size_t reached = state.reached;
    for (const uint32_t goal : found.goals) {
      if (reached < goals_.size() && goal == goals_[reached]) ++reached;
    }
    return reached;
  }

  // Adds `transition`, its crashes, and its variants with up to `picks_left` later faulty choices.
  void AddSteps(const State& state, const Transition& transition, uint32_t picks_left,
                std::vector<Step>& steps) {
    const uint32_t left = bounds_.faults_max - state.faults;
    const auto add = [&](sim::World world, size_t reached, uint32_t faults, const Transition& by) {
      steps.push_back(
          {{.faults = faults},
           {std::move(world), reached, state.faults + faults, std::make_shared<Transition>(by)}});
    };
    TransitionRun whole(system_, state.world, transition, left);
    const size_t reached = ReachedAfter(state, whole.found);
    // A crash must follow a goal of a pass at once, so that goal is undone if the pass goes on.
    const auto unless_a_crash_is_due = [&](size_t goals) {
      return transition.step.pass && goals > state.reached && IsCrash(goals) ? goals - 1 : goals;
    };
    if (whole.end)
      add(*std::move(whole.end), unless_a_crash_is_due(reached), whole.run.faults(), transition);
    bool has_crashed_in_time = false;
    for (TransitionRun::Crash& crash : whole.crashes) {
      Transition cut = transition;
      cut.crash_point = crash.ordinal;
      // Only the goals before the crash count.
      const size_t before =
          reached == state.reached
              ? reached
              : ReachedAfter(state, TransitionRun(system_, state.world, cut, left).found);
      const bool is_goal =
          IsCrash(before) && (before == state.reached || !std::exchange(has_crashed_in_time, true));
      add(std::move(crash.world), is_goal ? before + 1 : unless_a_crash_is_due(before),
          crash.faults, cut);
    }
    const auto& points = whole.run.points();
    const uint32_t first = transition.picks.empty() ? 0 : transition.picks.back().point + 1;
    for (uint32_t point = first; point < points.size(); ++point) {
      const uint32_t paid = points[point].faults > 0 ? 1 : 0;
      if (points[point].faults > left - whole.run.faults() || paid > picks_left) continue;
      for (uint32_t option = 1; option < points[point].options; ++option) {
        Transition variant = transition;
        variant.picks.push_back({point, option});
        AddSteps(state, variant, picks_left - paid, steps);
      }
    }
  }

  OperatorSystem& system_;
  const std::vector<uint32_t>& goals_;
  const engine::ExploreOptions& bounds_;
  const std::optional<uint32_t> crash_goal_;
  State furthest_;
};

// Executes the transitions up to `last` again to obtain their labels.
engine::Path PathEndingIn(OperatorSystem& system, const Transition* last) {
  std::vector<const Transition*> transitions;
  for (; last != nullptr; last = last->previous.get()) transitions.push_back(last);
  std::reverse(transitions.begin(), transitions.end());
  engine::Path path;
  sim::World world = system.Initial()[0];
  uint32_t faults = 0;
  for (const Transition* one : transitions) {
    auto taken = engine::Retake(system, world, one->step, one->picks, one->crash_point, faults);
    path.entries.push_back({.step = system.Label(world, one->step),
                            .choices = std::move(taken.choices),
                            .crash_point = {one->crash_point, std::move(taken.crash_label)},
                            .key = system.Key(*taken.state)});
    world = *std::move(taken.state);
    faults = taken.faults;
  }
  return path;
}

}  // namespace

GoalSequence FindGoalSequence(OperatorSystem& system, const std::vector<uint32_t>& goals,
                              engine::ExploreOptions bounds, std::optional<uint32_t> crash_goal) {
  bounds.stop_at_first = true;
  GoalProduct product(system, goals, bounds, crash_goal);
  GoalSequence found;
  found.ended = engine::Explorer<GoalProduct>(product, bounds).Explore().ended;
  // The product applies the fault bound itself, so the engine cannot see that it did.
  if (engine::IsComplete(found.ended) && bounds.faults_max != engine::kNoLimit)
    found.ended = engine::Ended::kFaultBound;
  found.reached = product.furthest().reached;
  if (found.reached == goals.size())
    found.path = PathEndingIn(system, product.furthest().last.get());
  return found;
}

}  // namespace model

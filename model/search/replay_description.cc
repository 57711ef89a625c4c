#include "model/search/replay_description.h"

#include <algorithm>
#include <map>
#include <ranges>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "engine/lasso.h"
#include "lifecycle/api/json.h"
#include "model/passes/facts.h"
#include "model/search/cut_runs.h"
#include "model/search/timeline.h"
#include "model/search/walk.h"

namespace model {
namespace {

namespace api = lifecycle::api;

void LearnNames(const engine::Replayed<sim::World>& replayed, ShortNames& names) {
  if (replayed.start) names.Learn(*replayed.start);
  for (const auto& step : replayed.steps) {
    if (step.state) names.Learn(*step.state);
  }
}

void AddViolated(Property property, std::vector<Property>& violated) {
  if (!absl::c_linear_search(violated, property)) violated.push_back(property);
}

// Adapts the system to start from a given state.
class FromHere {
 public:
  using State = sim::World;
  using Step = OperatorSystem::Step;
  FromHere(OperatorSystem& system, const State& start) : system_(system), start_(start) {}

  std::vector<State> Initial() { return {start_}; }
  engine::Key128 Key(const State& state) { return system_.Key(state); }
  void Steps(const State& state, std::vector<Step>& steps) { system_.Steps(state, steps); }
  std::string Label(const State& state, const Step& step) { return system_.Label(state, step); }
  std::string Who(const State& state, const Step& step) { return system_.Who(state, step); }
  std::string About(const State& state, const Step& step) { return system_.About(state, step); }
  std::string Describe(const State& state, const Step& step, const State& next) {
    return system_.Describe(state, step, next);
  }
  std::optional<State> Execute(const State& state, const Step& step, engine::StepRun<State>& run) {
    return system_.Execute(state, step, run);
  }
  engine::StateStatus Check(const State& state, engine::Visit& visit) {
    return system_.Check(state, visit);
  }
  size_t PropertyCount() { return system_.PropertyCount(); }
  size_t GoalCount() { return system_.GoalCount(); }

 private:
  OperatorSystem& system_;
  const State start_;
};

// Returns a quiet phase that hangs as a lasso. `moves` are its steps from `from`. The loop is the
// cycle that leads back to the last state. Without one, it has all steps. A deadlock has no loop.
engine::Lasso<sim::World> LassoOfQuietPhase(OperatorSystem& system, const sim::World& from,
                                            const std::vector<Move>& moves, bool is_deadlock) {
  const std::vector<engine::PathEntry> entries = PathOf(system, from, moves).entries;
  if (is_deadlock) return {entries, {}, from, from};
  const auto is_last_state = [&](const engine::PathEntry& entry) {
    return entry.key == entries.back().key;
  };
  const auto begin = std::find_if(entries.begin(), entries.end(), is_last_state);
  const auto end =
      begin == entries.end() ? begin : std::find_if(begin + 1, entries.end(), is_last_state);
  if (end != entries.end()) return {{entries.begin(), begin + 1}, {begin + 1, end + 1}, from, from};
  return {{}, entries, from, from};
}

// Only the end of a long quiet phase shows why it hangs. Takes the earlier `moves` from `state`,
// and removes them. Returns their number.
size_t SkipToTheHang(OperatorSystem& system, sim::World& state, std::vector<Move>& moves) {
  constexpr size_t kStepsShown = 80;
  const size_t skipped = moves.size() - std::min(moves.size(), kStepsShown);
  WalkCounts counts;
  Walk walk(system, state, counts, /*faults=*/1);
  for (size_t at = 0; at < skipped; ++at) walk.Take(moves[at]);
  state = walk.state();
  moves.erase(moves.begin(), moves.begin() + skipped);
  return skipped;
}

// Returns the steps of a path from `last`, without their violations: a continuation does not know
// the faults before it. `began_ms` is the time of the initial state.
engine::Timeline ContinuationOf(OperatorSystem& system, const sim::World& last,
                                const engine::Path& path, int64_t began_ms,
                                ReplayDescription& description) {
  FromHere from(system, last);
  const engine::Replayed<sim::World>& replayed = description.continuation =
      engine::Replay(from, path);
  description.continuation_from =
      description.timeline.steps_size() + description.timeline.cycle().steps_skipped();
  LearnNames(replayed, description.names);
  engine::Timeline continuation = TimelineOf(replayed);
  for (engine::TimelineStep& step : *continuation.mutable_steps()) {
    step.clear_violations();
    step.set_at_ms(step.at_ms() + last.now_ms - began_ms);
  }
  return continuation;
}

// Appends a quiet phase that has ended in a violation other than a hang. The recovery is then not
// known to end, so the replay must not pass.
void AddFailedRecovery(const engine::Timeline& continuation, const Walk::Failure& failure,
                       ReplayDescription& description) {
  auto& steps = *description.timeline.mutable_steps();
  steps.MergeFrom(continuation.steps());
  engine::PropertyViolation& violation = *steps.rbegin()->add_violations();
  violation.set_property(std::string(InfoOf(failure.property).name));
  violation.set_text(api::WithShortDigests(failure.text));
  violation.set_event(-1);
  AddViolated(failure.property, description.violated);
}

// Adds the lasso reachable from `last`, if any. `began_ms` is the time of the initial state.
void DescribeLasso(OperatorSystem& system, sim::World last, bool spin, int64_t began_ms,
                   KnownFutures& futures, ReplayDescription& description) {
  std::string hang;
  std::optional<engine::Lasso<sim::World>> lasso;
  if (system.IsEndless() && !spin) {  // Its future is too large to search.
    WalkCounts counts;
    OperatorSystem as_walked = system.ForWalks();
    Walk walk(as_walked, last, counts, /*faults=*/1);
    walk.RunQuietPhase(&futures.recovering);
    description.deviations.merge(counts.deviations);
    if (!walk.failure()) return;
    futures.recovering.clear();  // It has the states before a violated invariant too.
    if (!walk.failure()->is_hang) {
      const std::vector<Move> moves(walk.moves().begin(),
                                    walk.moves().begin() + walk.failure()->moves);
      const engine::Path path = PathOf(system, last, moves);
      return AddFailedRecovery(ContinuationOf(system, last, path, began_ms, description),
                               *walk.failure(), description);
    }
    hang = walk.failure()->text;
    std::vector<Move> moves = walk.moves();
    const size_t skipped = SkipToTheHang(system, last, moves);
    description.timeline.mutable_cycle()->set_steps_skipped(static_cast<int32_t>(skipped));
    lasso = LassoOfQuietPhase(system, last, moves, walk.failure()->is_deadlock);
  } else {
    const engine::Key128 key = system.Key(last);
    if (futures.without_lasso.contains(key)) return;
    OperatorSystem without_probes = system.ForWalks();
    lasso = engine::FindLasso(without_probes, last,
                              spin ? engine::LassoKind::kSpin : engine::LassoKind::kStuck);
    if (!lasso) {
      futures.without_lasso.insert(key);
      return;
    }
    hang = DescribeHang(system, last);
  }
  const Property property = PropertyNamed(spin ? kNoSpin : kRecoveryEnds);
  engine::Cycle& cycle = *description.timeline.mutable_cycle();
  cycle.set_property(std::string(InfoOf(property).name));
  cycle.set_text(api::WithShortDigests(hang));
  engine::Path on;
  on.entries = lasso->stem;
  on.entries.insert(on.entries.end(), lasso->loop.begin(), lasso->loop.end());
  const engine::Timeline continuation = ContinuationOf(system, last, on, began_ms, description);
  for (int at = 0; at < continuation.steps_size(); ++at) {
    const bool in_stem = static_cast<size_t>(at) < lasso->stem.size();
    *(in_stem ? cycle.add_stem() : cycle.add_loop()) = continuation.steps(at);
  }
  for (const std::string& line : NewIn(lasso->ends, lasso->begins)) cycle.add_leaves(line);
  AddViolated(property, description.violated);
}

// Returns the entry's pass with its faults, or nullopt if it is another step or has none.
std::optional<Move> FaultedPassOf(OperatorSystem& system, const sim::World& state,
                                  const engine::PathEntry& entry) {
  if (!entry.HasFaults()) return std::nullopt;
  std::vector<OperatorSystem::Step> steps;
  system.Steps(state, steps);
  for (const OperatorSystem::Step& step : steps) {
    if (!step.pass || system.Label(state, step) != entry.step) continue;
    Move move = {.step = step, .crash_point = entry.crash_point.ordinal};
    for (const engine::Choice& choice : entry.choices)
      move.picks.push_back({choice.point, choice.picked});
    return move;
  }
  return std::nullopt;
}

// Adds a violation to the first step whose fault loses a write.
void DescribeLostWrite(OperatorSystem& system, const engine::Replayed<sim::World>& replayed,
                       std::optional<LostWrites>& lost_writes, ReplayDescription& description) {
  if (!system.MayCompareEnds() || !replayed.start) return;
  if (!lost_writes) lost_writes.emplace(system);
  for (size_t at = 0; at < replayed.steps.size(); ++at) {
    const sim::World& before = at == 0 ? *replayed.start : *replayed.steps[at - 1].state;
    const std::optional<Move> move = FaultedPassOf(system, before, replayed.steps[at].entry);
    if (!move) continue;
    const EndComparison comparison = lost_writes->Compare(before, *move);
    if (comparison.kind != EndComparison::Kind::kLost) continue;
    engine::TimelineStep& step = *description.timeline.mutable_steps(static_cast<int>(at));
    engine::PropertyViolation& violation = *step.add_violations();
    violation.set_property(kStopLosesNoWrite);
    violation.set_text(comparison.text);
    violation.set_event(step.events_size() - 1);
    if (comparison.write) *violation.mutable_lost_write() = *comparison.write;
    return AddViolated(PropertyNamed(kStopLosesNoWrite), description.violated);
  }
}

// The check of a state includes the passes that would follow a restart. Marks their violations, and
// keeps those passes at the step where each property first fails.
void MarkViolationsAfterRestart(OperatorSystem& system,
                                const engine::Replayed<sim::World>& replayed,
                                engine::Timeline& timeline) {
  std::map<std::string, bool> is_after_restart;  // By property.
  for (int at = 0; at < timeline.steps_size(); ++at) {
    engine::TimelineStep& step = *timeline.mutable_steps(at);
    std::optional<std::vector<engine::NextPass>> passes;
    // The step's own violations come first. Such a pass may repeat them, but they need no restart.
    const size_t own = ViolationsOf(replayed.steps[at].findings, /*of_state=*/false).size();
    for (engine::PropertyViolation& violation :
         *step.mutable_violations() | std::views::drop(own)) {
      if (!replayed.steps[at].state) continue;
      const auto [known, is_first] = is_after_restart.emplace(violation.property(), false);
      if (is_first) {
        if (!passes) passes = system.DescribeProbe(*replayed.steps[at].state);
        known->second = absl::c_any_of(*passes, [&](const engine::NextPass& pass) {
          return absl::c_any_of(pass.violations(), [&](const engine::PropertyViolation& one) {
            return one.property() == violation.property();
          });
        });
        if (known->second) step.mutable_next()->Assign(passes->begin(), passes->end());
      }
      violation.set_after_restart(known->second);
    }
  }
}

// Collects the state at every crash point of a step.
class AllCrashPoints final : public engine::CrashSink<sim::World> {
 public:
  bool Take(const engine::CrashOffer<sim::World>& offer) override {
    states.emplace_back(offer.label(), offer.make());
    return false;
  }
  std::vector<std::pair<std::string, sim::World>> states;
};

// Adds the passes that would follow a crash at each write of this step.
void AddAlternativeStops(OperatorSystem& system, const sim::World& state,
                         const engine::PathEntry& entry, engine::TimelineStep& description) {
  std::vector<OperatorSystem::Step> steps;
  system.Steps(state, steps);
  for (const OperatorSystem::Step& step : steps) {
    if (!step.pass || system.Label(state, step) != entry.step) continue;
    engine::FindingList ignored;
    AllCrashPoints crash_points;
    engine::StepRun<sim::World> run(ignored, crash_points);
    engine::Picks picks;
    for (const engine::Choice& choice : entry.choices)
      picks.push_back({choice.point, choice.picked});
    run.Start({.picks = picks, .faults = 0, .describing = true});
    system.Execute(state, step, run);
    for (const auto& [label, crash_point] : crash_points.states) {
      engine::OtherStop* stop = description.add_stops();
      // The step's own request tells a renewal of the Lease from its acquisition.
      std::vector<engine::Event> request;
      for (const engine::Event& event : description.events()) {
        if (!event.writes().empty() && label.find(event.writes(0)) != std::string::npos)
          request = {event};
      }
      stop->set_when(DescribeMoment(label, request));
      stop->set_taken(description.stops_size() == static_cast<int>(entry.crash_point.ordinal));
      for (engine::NextPass& pass : system.DescribeProbe(crash_point))
        *stop->add_next() = std::move(pass);
    }
  }
}

}  // namespace

std::optional<Property> ViolatedBy(absl::string_view violates) {
  return PropertyByName(violates.substr(0, violates.find(':')));
}

ReplayDescription DescribeReplay(OperatorSystem& system,
                                 const engine::Replayed<sim::World>& replayed,
                                 std::optional<Property> claimed, KnownFutures& futures) {
  ReplayDescription description;
  description.timeline = TimelineOf(replayed);
  LearnNames(replayed, description.names);
  MarkViolationsAfterRestart(system, replayed, description.timeline);
  const auto add = [&](const std::vector<engine::Finding>& findings) {
    for (const engine::Finding& finding : findings) {
      const auto property = static_cast<Property>(finding.property);
      if (LevelOf(property) == Level::kConvention) {
        description.deviations.emplace(property, Deviation::Decode(finding.text));
      } else {
        AddViolated(property, description.violated);
      }
    }
  };
  add(replayed.start_findings);
  for (const auto& step : replayed.steps) {
    add(step.findings);
    add(step.state_findings);
  }
  const bool in_last_state =
      !ViolationsOf(
           replayed.steps.empty() ? replayed.start_findings : replayed.steps.back().state_findings,
           /*of_state=*/true)
           .empty();
  if (in_last_state && replayed.last() != nullptr) {
    for (engine::NextPass& pass : system.DescribeProbe(*replayed.last())) {
      *description.timeline.add_next() = std::move(pass);
    }
  }
  // Another violation usually loses writes too.
  if (description.violated.empty() && (!claimed || claimed == PropertyNamed(kStopLosesNoWrite)))
    DescribeLostWrite(system, replayed, futures.lost_writes, description);
  if (!claimed || absl::c_linear_search(description.violated, *claimed) ||
      replayed.last() == nullptr)
    return description;
  const sim::World& last = *replayed.last();
  const int64_t began_ms = replayed.start->now_ms;
  if (claimed == PropertyNamed(kStopLosesNoWrite)) return description;
  const bool is_cut = system.IsCut(last);
  if (!is_cut) {
    if (InfoOf(*claimed).kind == PropertyKind::kRecovery)
      DescribeLasso(system, last, *claimed == PropertyNamed(kNoSpin), began_ms, futures,
                    description);
    if (!description.violated.empty()) return description;
  }
  // The violation may lie beyond the scenario's end, or a change may only have postponed it.
  OperatorSystem beyond = system.Endless().ForWalks();
  DescribeLasso(beyond, is_cut ? StartOfQuietPhase(last) : last, /*spin=*/false, began_ms, futures,
                description);
  return description;
}

void AddDetails(OperatorSystem& system, const engine::Replayed<sim::World>& replayed,
                engine::Timeline& timeline) {
  const sim::World* before = replayed.start ? &*replayed.start : nullptr;
  for (size_t at = 0; at < replayed.steps.size(); ++at) {
    const auto& step = replayed.steps[at];
    if (before == nullptr || !step.state) return;
    engine::TimelineStep& description = *timeline.mutable_steps(static_cast<int>(at));
    for (std::string& line : ChangedObjects(*before, *step.state)) {
      description.add_objects(std::move(line));
    }
    description.clear_next();
    for (engine::NextPass& pass : system.DescribeProbe(*step.state))
      *description.add_next() = std::move(pass);
    AddAlternativeStops(system, *before, step.entry, description);
    before = &*step.state;
  }
}

}  // namespace model

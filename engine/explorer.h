// Explorer is an explicit-state model checker: it visits every reachable state of a system and
// records property violations.
//
// system.h defines the system interface, run.h the calls available inside a step, and exploration.h
// the options and results.
//
// States are expanded in order of fault count, then breadth-first. The first path to a state or
// violation therefore has the fewest faults and, among those, the fewest steps. The system's step
// order breaks ties. The fault count is not part of a state, so an unbounded search covers any
// number of faults and ends when another fault yields no new state.
//
// With ExploreOptions::extra_crash, paths with a crash come first among those with equally many
// faults (Priority in nodes.h). Each state is thus still expanded once, with the largest budget
// that any path leaves it. The first path has the fewest faults, but may not have the fewest steps.
//
// A state is stored only while it is queued. Afterwards only its key and parent remain (nodes.h),
// and paths are reconstructed on demand by executing their steps again.
#ifndef ENGINE_EXPLORER_H_
#define ENGINE_EXPLORER_H_

#include <algorithm>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/check.h"
#include "engine/deferred_steps.h"
#include "engine/exploration.h"
#include "engine/nodes.h"
#include "engine/path.h"
#include "engine/retake.h"
#include "engine/system.h"

namespace engine {

template <Explorable System>
class Explorer final : private CrashSink<typename System::State> {
 public:
  using State = typename System::State;
  using Step = typename System::Step;

  // The system must outlive the explorer.
  Explorer(System& system, ExploreOptions options)
      : system_(system),
        options_(std::move(options)),
        ledger_(system.PropertyCount(), system.GoalCount()),
        run_(ledger_, *this) {}

  // Receives each state with StateStatus::kCut from which the search takes no step. Returns whether
  // it has followed the run to its end, and reports violations on the way as those of the state.
  using Finisher = std::function<bool(const State&, Visit&)>;
  void FinishCutRunsWith(Finisher finisher) { finisher_ = std::move(finisher); }

  // Runs the search. May be called only once.
  Exploration Explore();

  // Returns the shortest path to `node` followed by `onward`, or the shortest path to `occurrence`.
  // Re-executes the path and aborts if the system turns out to be nondeterministic.
  Path PathTo(uint32_t node, const std::vector<Hop>& onward = {}) {
    return Follow(node, onward, Detail::kDescribed).path;
  }
  Path PathTo(const Occurrence& occurrence) {
    return PathTo(occurrence.node,
                  occurrence.hop ? std::vector{*occurrence.hop} : std::vector<Hop>{});
  }

  // Reconstructs the state of `node` by re-executing its path.
  State StateOf(uint32_t node) { return *Follow(node, {}, Detail::kStateOnly).state; }

  // A sampled state that was merged into `node` because their keys are equal.
  struct MergedState {
    uint32_t node = 0;
    State state;
  };
  const std::vector<MergedState>& merge_checks() const { return merge_checks_; }

  const Nodes& nodes() const { return nodes_; }
  const RecoveryGraph& recovery_graph() const { return graph_; }

 private:
  struct Queued {
    State state;
    uint32_t node;
  };
  // A pending execution of the current step.
  struct Planned {
    Picks picks;
    uint32_t paid_picks = 0;  // Number of picks that cost a fault.
    uint32_t fresh_from = 0;  // One past the last picked point.
    uint64_t trail = 0;       // Expected hash of the choice points before fresh_from.
  };
  // A re-executed path and its final state.
  struct Followed {
    Path path;
    std::optional<State> state;
  };
  // The current search position, needed by Take(), which is called in the middle of a step.
  struct Here {
    uint32_t node = 0;
    Rank rank;
    bool crashed = false;  // See Priority.
    Hop hop;
    bool minor = false;  // The step is minor, and ExploreOptions::limit_minor_steps is set.
  };

  // A step of an expanded state, whose faults await their turn under the budget.
  struct Deferred {
    std::shared_ptr<const State> state;
    Step step;
    Here here;
  };

  bool DefersFaults() const { return options_.budget && !takes_deferred_step_; }
  // Whether a path within a finite bound may have one more crash.
  bool HasExtraCrash() const { return options_.extra_crash && options_.faults_max != kNoLimit; }
  uint32_t FaultsMax(bool crashed) const { return options_.faults_max + (crashed ? 1 : 0); }
  // Whether the current step may inject `cost` faults on a path that has `faults`.
  bool MayInject(uint32_t cost, uint32_t faults) const {
    return cost == 0 || (cost <= FaultsMax(here_.crashed) - faults && !(here_.minor && faults > 0));
  }

  void Search();
  bool ExpandFrontier();
  bool HasBudgetLeft(uint64_t states_spent) const;
  void Defer(const State& state, const Step& step);
  std::string KindOf(const State& state, const Step& step);
  void TakeDeferredStep();
  bool IsOver();
  bool HasFirstViolation() const;
  void Expand(const State& state);
  bool TakesSample();
  void Check(const State& state);
  void FinishCutRun(const State& state);
  void TakeStep(const State& state, const Step& step, uint32_t position);
  void RunOnce(const State& state, const Step& step, const Planned& planned);
  void PlanFurtherRuns(const Planned& done);
  bool Take(const CrashOffer<State>& offer) override;
  uint32_t FollowEdge(Key128 key, absl::FunctionRef<State()> make, Hop hop, uint32_t faults,
                      bool crashed);
  void Enqueue(uint32_t node, Priority priority, State state);
  void SampleMergedState(uint32_t node, absl::FunctionRef<State()> make);
  Followed Follow(uint32_t node, const std::vector<Hop>& onward, Detail detail);
  void PollKeepGoing();
  void ReportRecovery();
  void ReportComponents(std::optional<uint32_t> property, uint64_t premises,
                        const std::vector<BadComponent>& bad, const char* text);

  System& system_;
  const ExploreOptions options_;
  Finisher finisher_;
  Ledger ledger_;
  StepRun<State> run_;
  Nodes nodes_;
  RecoveryGraph graph_;
  // Queued states in order. A state reached again by a better path is queued twice; Search() skips
  // the entry whose priority is out of date.
  std::map<Priority, std::deque<Queued>> frontier_;
  Exploration result_;
  std::vector<MergedState> merge_checks_;
  std::vector<uint64_t> fingerprints_;  // By node.
  uint64_t arrivals_ = 0;               // Merges since the last sample.
  uint64_t arrivals_per_check_ = 1;     // Sampling interval, in merges.
                                        // The node and hop of the first crash with each tag.
  std::map<uint32_t, std::pair<uint32_t, Hop>> first_crashes_;
  std::set<uint64_t> sampled_classes_;
  bool explored_ = false;
  bool interrupted_ = false;

  Here here_;
  std::vector<Step> steps_;       // Steps enabled in the current state.
  std::vector<Planned> planned_;  // Pending executions of the current step.

  // Only with a budget.
  DeferredSteps<Deferred> deferred_;
  bool takes_deferred_step_ = false;
  bool has_skipped_fault_ = false;           // In the current step.
  std::string offered_tags_;                 // Of the current step's crash points, such as "4 5 ".
  std::string tags_of_state_;                // Those of the current state's steps so far.
  std::shared_ptr<const State> kept_state_;  // A copy of the current state, if a step needs it.
};

template <Explorable System>
Exploration Explorer<System>::Explore() {
  STOPGAP_CHECK(!std::exchange(explored_, true), "Explore() was called twice");
  std::vector<State> initial = system_.Initial();
  for (uint32_t i = 0; i < initial.size(); ++i) {
    const uint32_t node = nodes_.Intern(system_.Key(initial[i])).number;
    if (nodes_.Reach(node, kNoNode, {.step = i}, {})) Enqueue(node, {}, std::move(initial[i]));
  }
  Search();
  ReportRecovery();
  result_.properties = ledger_.properties();
  result_.goals = ledger_.goals();
  return result_;
}

template <Explorable System>
void Explorer<System>::Search() {
  if (!ExpandFrontier()) return;
  const uint64_t required_states = result_.statistics.states;
  while (deferred_.size() > 0 && HasBudgetLeft(result_.statistics.states - required_states)) {
    if (IsOver()) return;
    TakeDeferredStep();
    if (!ExpandFrontier()) return;
  }
  result_.statistics.beyond_budget = deferred_.size();
  if (options_.budget) {
    result_.ended = Ended::kBudget;
  } else {
    result_.ended = result_.statistics.beyond_bound > 0 ? Ended::kFaultBound : Ended::kExhaustive;
  }
}

// Expands the queued states and all that follow them. Returns false if the search ended early.
template <Explorable System>
bool Explorer<System>::ExpandFrontier() {
  while (!frontier_.empty()) {
    auto bucket = frontier_.extract(frontier_.begin());
    here_.rank = bucket.key().rank;
    here_.crashed = bucket.key().crashed;
    std::deque<Queued>& waiting = bucket.mapped();
    while (!waiting.empty()) {
      const Queued next = std::move(waiting.front());
      waiting.pop_front();
      --result_.statistics.waiting;
      if (nodes_.PriorityOf(next.node) != bucket.key()) continue;
      if (IsOver()) return false;
      here_.node = next.node;
      Expand(next.state);
      PollKeepGoing();
    }
  }
  return true;
}

template <Explorable System>
bool Explorer<System>::HasBudgetLeft(uint64_t states_spent) const {
  const Budget& budget = options_.budget.value();
  return states_spent < budget.states || (budget.needs_more && budget.needs_more(ledger_));
}

// The kind of a pass is its sequence of crash points. That of another step is its label and the
// moment: the passes and the fault-free steps that could happen instead.
template <Explorable System>
std::string Explorer<System>::KindOf(const State& state, const Step& step) {
  if (step.traits.pass) return offered_tags_;
  const auto label_of = [&](const Step& one) -> std::string {
    if constexpr (requires { system_.CanonicalLabel(state, one); }) {
      return system_.CanonicalLabel(state, one);
    } else {
      return system_.Label(state, one);
    }
  };
  std::string kind = label_of(step) + "; " + tags_of_state_;
  for (const Step& other : steps_) {
    if (!other.traits.pass && other.traits.faults == 0) kind += "; " + label_of(other);
  }
  return kind;
}

template <Explorable System>
void Explorer<System>::Defer(const State& state, const Step& step) {
  if (kept_state_ == nullptr) kept_state_ = std::make_shared<const State>(state);
  // Ordering by key spreads the faults of one kind over the whole run.
  deferred_.Add({step.traits.pass, KindOf(state, step)}, here_.rank.faults,
                nodes_.KeyOf(here_.node).lo, {kept_state_, step, here_});
}

template <Explorable System>
void Explorer<System>::TakeDeferredStep() {
  const Deferred next = deferred_.Take();
  here_ = next.here;
  takes_deferred_step_ = true;
  TakeStep(*next.state, next.step, here_.hop.step);
  takes_deferred_step_ = false;
}

template <Explorable System>
bool Explorer<System>::IsOver() {
  Statistics& statistics = result_.statistics;
  statistics.bytes =
      nodes_.bytes() + graph_.bytes() + (statistics.waiting + 1) * options_.bytes_per_state;
  if (options_.stop_at_first && HasFirstViolation()) {
    result_.ended = Ended::kFirstViolation;
  } else if (statistics.states >= options_.states_max) {
    result_.ended = Ended::kStates;
  } else if (statistics.bytes > options_.bytes_max) {
    result_.ended = Ended::kMemory;
  } else if (interrupted_) {
    result_.ended = Ended::kInterrupted;
  } else {
    return false;
  }
  return true;
}

template <Explorable System>
bool Explorer<System>::HasFirstViolation() const {
  if (!ledger_.HasViolationWithin(here_.rank)) return false;
  if (!options_.stops_at) return true;
  for (uint32_t property = 0; property < ledger_.properties().size(); ++property) {
    const std::optional<Occurrence>& first = ledger_.properties()[property].first;
    if (first && first->rank <= here_.rank && options_.stops_at(property)) return true;
  }
  return false;
}

// Returns whether to take `steps_`: they have no class, or are the first of theirs.
template <Explorable System>
bool Explorer<System>::TakesSample() {
  if (steps_.empty() || steps_.front().traits.sample_class == 0) return true;
  const bool is_first = sampled_classes_.insert(steps_.front().traits.sample_class).second;
  ++(is_first ? result_.statistics.sampled_states : result_.statistics.unsampled_states);
  return is_first;
}

template <Explorable System>
void Explorer<System>::Expand(const State& state) {
  Statistics& statistics = result_.statistics;
  ++statistics.states;
  statistics.states_by_faults.resize(here_.rank.faults + 1);
  ++statistics.states_by_faults.back();
  statistics.steps_max = std::max(statistics.steps_max, here_.rank.steps);

  if (!options_.check_after_steps) Check(state);
  steps_.clear();
  system_.Steps(state, steps_);
  if (!TakesSample()) steps_.clear();
  kept_state_ = nullptr;
  tags_of_state_.clear();
  graph_.Open(here_.node);
  for (uint32_t position = 0; position < steps_.size(); ++position)
    TakeStep(state, steps_[position], position);
  graph_.Close();
  if (options_.check_after_steps) Check(state);
  if (steps_.empty() && nodes_.StatusOf(here_.node) == StateStatus::kCut) FinishCutRun(state);
}

template <Explorable System>
void Explorer<System>::FinishCutRun(const State& state) {
  ledger_.EnterState(here_.node, here_.rank);
  Visit visit(ledger_, here_.node, here_.rank.faults);
  const bool is_finished = finisher_ && finisher_(state, visit);
  if (!is_finished) ++result_.statistics.cut_states;
}

template <Explorable System>
void Explorer<System>::Check(const State& state) {
  ledger_.EnterState(here_.node, here_.rank);
  Visit visit(ledger_, here_.node, here_.rank.faults);
  nodes_.MarkExpanded(here_.node, system_.Check(state, visit));
}

// Executes a step once per combination of choices. Each execution schedules those that add one
// later pick, so combinations with fewer picks come first.
template <Explorable System>
void Explorer<System>::TakeStep(const State& state, const Step& step, uint32_t position) {
  here_.minor = options_.limit_minor_steps && step.traits.minor;
  if (!MayInject(step.traits.faults, here_.rank.faults)) {
    ++result_.statistics.beyond_bound;
    return;
  }
  here_.hop.step = position;
  has_skipped_fault_ = false;
  offered_tags_.clear();
  if (DefersFaults() && step.traits.faults > 0) return Defer(state, step);
  planned_.assign(1, Planned{});
  for (size_t i = 0; i < planned_.size(); ++i) {
    const Planned planned = std::move(planned_[i]);
    RunOnce(state, step, planned);
    PlanFurtherRuns(planned);
  }
  if (has_skipped_fault_) Defer(state, step);
  tags_of_state_ += offered_tags_;
}

template <Explorable System>
void Explorer<System>::RunOnce(const State& state, const Step& step, const Planned& planned) {
  Statistics& statistics = result_.statistics;
  ++statistics.runs;
  if (step.traits.pass) ++statistics.passes;
  if (!planned.picks.empty()) ++statistics.write_faults;

  here_.hop.picks = planned.picks.empty() ? 0 : nodes_.NumberOfPicks(planned.picks);
  here_.hop.crash_point = 0;
  const uint32_t faults = here_.rank.faults + step.traits.faults;
  ledger_.EnterStep(here_.node, here_.hop, {faults, here_.rank.steps + 1});
  run_.Start({.picks = planned.picks, .faults = faults, .fresh_from = planned.fresh_from});
  std::optional<State> end = system_.Execute(state, step, run_);
  if (run_.picks_made() != run_.picks_given() ||
      run_.TrailOf(planned.fresh_from) != planned.trail) {
    STOPGAP_UNREACHABLE("nondeterminism: step \"" + system_.Label(state, step) +
                        "\" offered different choice points after the same choices");
  }
  // The fault-free executions of a deferred step were followed when its state was expanded.
  const bool is_repeated = takes_deferred_step_ && run_.faults() == here_.rank.faults;
  if (!end || is_repeated) return;
  const uint32_t target = FollowEdge(
      system_.Key(*end), [&] { return *std::move(end); }, here_.hop, run_.faults(), here_.crashed);
  if (step.traits.recovers && run_.faults() == here_.rank.faults) {
    const bool spins = step.traits.pass && step.traits.due_now && !run_.wrote();
    graph_.Add({.target = target, .pass = step.traits.pass, .spins = spins});
    if (options_.on_recovery) options_.on_recovery(here_.node, here_.hop, target, spins);
  }
}

template <Explorable System>
void Explorer<System>::PlanFurtherRuns(const Planned& done) {
  const auto& points = run_.points();
  for (uint32_t point = done.fresh_from; point < points.size(); ++point) {
    const uint32_t cost = points[point].faults;
    const uint32_t others = points[point].options - 1;
    if (!MayInject(cost, run_.faults())) {
      result_.statistics.beyond_bound += others;
    } else if (cost > 0 && DefersFaults()) {
      has_skipped_fault_ = true;
    } else if (cost > 0 && done.paid_picks == options_.picks_per_step_max) {
      result_.statistics.beyond_picks += others;
    } else {
      for (uint32_t option = 1; option <= others; ++option) {
        Planned& planned = planned_.emplace_back();
        planned.picks = done.picks;
        planned.picks.push_back({point, option});
        planned.paid_picks = done.paid_picks + (cost > 0 ? 1 : 0);
        planned.fresh_from = point + 1;
        planned.trail = points[point].trail;
      }
    }
  }
}

template <Explorable System>
bool Explorer<System>::Take(const CrashOffer<State>& offer) {
  if (DefersFaults()) offered_tags_ += std::to_string(offer.tag) + " ";
  const bool crashed = here_.crashed || (HasExtraCrash() && offer.faults > run_.faults());
  const bool repeats = here_.minor && offer.faults > 1 && first_crashes_.contains(offer.tag);
  if (offer.faults > FaultsMax(crashed) || repeats) {
    ++result_.statistics.beyond_bound;
    return false;
  }
  Hop hop = here_.hop;
  hop.crash_point = offer.ordinal;
  const std::pair place(here_.node, hop);
  const auto [first, is_first] = first_crashes_.try_emplace(offer.tag, place);

  if (!is_first) {
    has_skipped_fault_ |= DefersFaults();
    const bool was_injected = first->second == place;
    if (DefersFaults() || was_injected) return false;
  }
  ++result_.statistics.crash_points;
  uint32_t target;
  if (offer.key != nullptr) {
    target = FollowEdge((*offer.key)(), offer.make, hop, offer.faults, crashed);
  } else {
    State state = offer.make();
    target = FollowEdge(
        system_.Key(state), [&] { return std::move(state); }, hop, offer.faults, crashed);
  }
  if (options_.on_crash) options_.on_crash(offer.tag, target, offer.faults);
  return false;
}

// Follows an edge from the current state and returns the target node. `make` builds the target
// state and is called only if that state is queued or sampled.
template <Explorable System>
uint32_t Explorer<System>::FollowEdge(Key128 key, absl::FunctionRef<State()> make, Hop hop,
                                      uint32_t faults, bool crashed) {
  ++result_.statistics.edges;
  const uint32_t target = nodes_.Intern(key).number;
  if (options_.on_edge) options_.on_edge(here_.node, hop, target);
  const Priority priority{{faults, here_.rank.steps + 1}, crashed};
  // Under a budget, a better path to a state may be found after the state was expanded.
  if (!nodes_.IsExpanded(target) && nodes_.Reach(target, here_.node, hop, priority)) {
    Enqueue(target, priority, make());
  } else if (options_.merge_checks_max > 0) {
    SampleMergedState(target, make);
  }
  return target;
}

// Samples states that have a known key but a different exact fingerprint. When the sample reaches
// twice its target size, it is halved and the interval doubled, so that it spans the whole search.
template <Explorable System>
void Explorer<System>::SampleMergedState(uint32_t node, absl::FunctionRef<State()> make) {
  if constexpr (requires { system_.ExactFingerprint(make()); }) {
    if (++arrivals_ < arrivals_per_check_) return;
    State state = make();
    if (system_.ExactFingerprint(state) == fingerprints_[node]) return;
    arrivals_ = 0;
    merge_checks_.push_back({node, std::move(state)});
    if (merge_checks_.size() < 2 * size_t{options_.merge_checks_max}) return;
    for (size_t i = 0; i < options_.merge_checks_max; ++i)
      merge_checks_[i] = std::move(merge_checks_[2 * i + 1]);
    merge_checks_.resize(options_.merge_checks_max);
    arrivals_per_check_ *= 2;
  }
}

template <Explorable System>
void Explorer<System>::Enqueue(uint32_t node, Priority priority, State state) {
  if constexpr (requires { system_.ExactFingerprint(state); }) {
    if (options_.merge_checks_max > 0) {
      fingerprints_.resize(nodes_.size());
      fingerprints_[node] = system_.ExactFingerprint(state);
    }
  }
  frontier_[priority].push_back({std::move(state), node});
  ++result_.statistics.waiting;
}

template <Explorable System>
void Explorer<System>::PollKeepGoing() {
  if (!options_.keep_going || options_.ask_every_states == 0) return;
  if (result_.statistics.states % options_.ask_every_states != 0) return;
  interrupted_ = interrupted_ || !options_.keep_going(result_.statistics);
}

template <Explorable System>
void Explorer<System>::ReportRecovery() {
  RecoveryReport& recovery = result_.recovery;
  recovery = AnalyseRecovery(graph_, nodes_);
  ReportComponents(options_.recovery_property, recovery.bottoms, recovery.stuck,
                   "no fault-free path reaches a state that is settled or waits for a user");
  ReportComponents(options_.spin_property, graph_.edges(), recovery.spins,
                   "passes requeue immediately forever without writing");
}

template <Explorable System>
void Explorer<System>::ReportComponents(std::optional<uint32_t> property, uint64_t premises,
                                        const std::vector<BadComponent>& bad, const char* text) {
  if (!property) return;
  ledger_.AddPremises(*property, premises);
  for (const BadComponent& component : bad) {
    const Rank rank = nodes_.RankOf(component.first);
    ledger_.EnterState(component.first, rank);
    ledger_.Violation(*property, rank.faults, [&] {
      return std::string(text) + " (states: " + std::to_string(component.members.size()) + ")";
    });
  }
}

// Follows parent links to the initial state, then re-executes the steps to obtain their labels.
template <Explorable System>
auto Explorer<System>::Follow(uint32_t node, const std::vector<Hop>& onward, Detail detail)
    -> Followed {
  struct PathHop {
    Hop hop;
    Key128 key;  // The state reached during the search; {} skips the comparison.
  };
  std::vector<PathHop> hops;
  for (auto hop = onward.rbegin(); hop != onward.rend(); ++hop) hops.push_back({*hop, {}});
  for (; nodes_.ParentOf(node) != kNoNode; node = nodes_.ParentOf(node)) {
    hops.push_back({nodes_.HopTo(node), nodes_.KeyOf(node)});
  }
  Path path;
  path.initial = nodes_.HopTo(node).step;
  std::optional<State> state = std::move(system_.Initial()[path.initial]);
  uint32_t faults = 0;
  for (auto next = hops.rbegin(); next != hops.rend(); ++next) {
    const Hop hop = next->hop;
    STOPGAP_CHECK(state.has_value(), "nondeterminism: a path ends early on replay");
    std::vector<Step> steps;
    system_.Steps(*state, steps);
    STOPGAP_CHECK(hop.step < steps.size(), "nondeterminism: a step is missing on replay");
    const Step& step = steps[hop.step];
    auto retaken =
        Retake(system_, *state, step, nodes_.PicksOf(hop.picks), hop.crash_point, faults, detail);
    STOPGAP_CHECK(retaken.all_picks_made && retaken.crash_taken == (hop.crash_point != 0),
                  "nondeterminism: a choice or crash point is missing on replay");
    const Key128 key = retaken.state ? system_.Key(*retaken.state) : Key128{};
    STOPGAP_CHECK(next->key == Key128{} || next->key == key,
                  "nondeterminism: a path leads to another state on replay");
    path.entries.push_back({.step = system_.Label(*state, step),
                            .choices = std::move(retaken.choices),
                            .crash_point = {hop.crash_point, std::move(retaken.crash_label)},
                            .key = key});
    faults = retaken.faults;
    state = std::move(retaken.state);
  }
  return {std::move(path), std::move(state)};
}

}  // namespace engine

#endif  // ENGINE_EXPLORER_H_

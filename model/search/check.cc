#include "model/search/check.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "engine/explorer.h"
#include "engine/lasso.h"
#include "engine/merge_check.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/timing.h"
#include "model/catalog/rules.h"
#include "model/checks/sampled/sampler.h"
#include "model/judge/excuses.h"
#include "model/passes/admission_memo.h"
#include "model/passes/facts.h"
#include "model/passes/polls.h"
#include "model/passes/releases.h"
#include "model/scenarios/relevant_mutations.h"
#include "model/scenarios/scenario.pb.h"
#include "model/scenarios/setup.h"
#include "model/search/cut_runs.h"
#include "model/search/designs.h"
#include "model/search/lost_writes.h"
#include "model/search/short_names.h"
#include "model/search/timeline.h"
#include "model/search/walk.h"
#include "sim/state/names.h"
#include "sim/state/world_hooks.h"
#include "sim/users/administrator.h"
#include "sim/users/field_mutations.h"

namespace model {
namespace {

namespace api = lifecycle::api;

constexpr uint64_t kDefaultStatesMax = 2'000'000;
// The cut runs that a search with a budget follows to their end.
constexpr uint64_t kCutRunsInBudget = 1;

// The operator's webhook in a design that does not register it for deletions.
class WithoutDeletions final : public api::Admission {
 public:
  explicit WithoutDeletions(const api::Admission& webhook) : webhook_(webhook) {}

  api::AdmissionResponse Review(const api::AdmissionRequest& request,
                                const api::DirectReader& reader) const override {
    return request.verb == api::Verb::kDelete ? api::AdmissionResponse()
                                              : webhook_.Review(request, reader);
  }

 private:
  const api::Admission& webhook_;
};

std::vector<std::string> AskedGoals(const LoadedScenario& loaded) {
  const Scenario& scenario = *loaded.scenario;
  std::vector<std::string> goals(scenario.reaches().begin(), scenario.reaches().end());
  // A scenario with several operations must reach the last one.
  if (scenario.operations() > 1) goals.emplace_back(kLastOperation);
  return goals;
}

}  // namespace

struct Caches {
  explicit Caches(sim::Memoization memoization)
      : interner(&sim::ContentOfAnyAttempt, memoization) {}

  sim::Interner interner;
  const ReleaseAdmission webhook{sim::Releases()};
  const AdmissionMemo remembered{webhook};
  PassMemo passes;
  PassMemo setup_passes;  // Setup has its own design.
  AgreedVariations agreed;
  sampled::CarefulPasses careful;
};

std::shared_ptr<Caches> MakeCaches() { return std::make_shared<Caches>(sim::Memoization::kOn); }

namespace {

std::shared_ptr<Caches> CachesFor(const CheckOptions& options) {
  if (!options.memo) return std::make_shared<Caches>(sim::Memoization::kOff);
  return options.caches != nullptr ? options.caches : MakeCaches();
}

}  // namespace

struct Workbench::Tools {
  Tools(const LoadedScenario& loaded, const CheckOptions& options)
      : scenario(loaded.scenario),
        design(options.design),
        timing(options.timing),
        digest{.exact = options.exact},
        caches(CachesFor(options)),
        reviewer(options.memo ? caches->remembered : webhook),
        server(interner, {design.policy.reviews_deletions ? &reviewer : &without_deletions},
               sim::WorldHooks(), options.write_log),
        runner(server, design, timing, digest),
        varied(server, design, timing, digest),
        comparer(
            interner, webhook, varied,
            {.digest = digest,
             .vary_jobs = options.vary_jobs,
             .vary_in_search = scenario->vary_inputs() || options.faults_max == engine::kNoLimit,
             .agreed = options.memo ? &caches->agreed : nullptr}),
        actors(server, RulesOf(*scenario)),
        goals(AskedGoals(loaded)) {}

  const std::shared_ptr<const Scenario> scenario;
  const lifecycle::dispatch::Design design;
  const lifecycle::api::Timing timing;
  const sim::DigestOptions digest;
  const std::shared_ptr<Caches> caches;
  sim::Interner& interner = caches->interner;
  const api::Admission& webhook = caches->webhook;
  const api::Admission& reviewer;
  const WithoutDeletions without_deletions{reviewer};
  const sim::ApiServer server;
  PassRunner runner;
  PassRunner varied;  // Runs passes on modified states for comparisons.
  Comparer comparer;
  sim::Actors actors;
  const Goals goals;
  sim::World initial;
  std::optional<sampled::Sampler> sampler;
  std::optional<OperatorSystem> system;
};

Workbench::Workbench(std::unique_ptr<Tools> parts) : parts_(std::move(parts)) {}
Workbench::~Workbench() = default;

OperatorSystem& Workbench::system() { return *parts_->system; }
const sim::World& Workbench::initial() const { return parts_->initial; }
PassRunner& Workbench::runner() { return parts_->runner; }
const sim::Actors& Workbench::actors() const { return parts_->actors; }
const sim::ApiServer& Workbench::server() const { return parts_->server; }
const Comparer& Workbench::comparer() const { return parts_->comparer; }
const Goals& Workbench::goals() const { return parts_->goals; }
const sampled::WhatIfs* Workbench::what_ifs() const {
  return parts_->sampler ? &parts_->sampler->what_ifs() : nullptr;
}

namespace {

std::set<lifecycle::api::Kind> KindsAltered(const Scenario& scenario) {
  std::set<lifecycle::api::Kind> kinds;
  for (const Scenario::Act& act : scenario.person()) {
    const std::optional<sim::ActKey> key = sim::ParseAct(act.what());
    if (key && key->kind) kinds.insert(*key->kind);
  }
  return kinds;
}

Readings ReadingsOf(const Scenario& scenario) {
  if (scenario.endless()) return Readings::kEndless;
  if (scenario.from_start()) return Readings::kAll;
  return scenario.from_last_reading() ? Readings::kOfChain : Readings::kOfRuns;
}

}  // namespace

absl::StatusOr<std::unique_ptr<Workbench>> Workbench::Make(const LoadedScenario& scenario,
                                                           const CheckOptions& options) {
  auto parts = std::make_unique<Tools>(scenario, options);
  // Setup always uses the current design. The design under test applies from the initial state on.
  const lifecycle::dispatch::Design current = lifecycle::dispatch::CurrentDesign();
  PassRunner setup_runner(parts->server, current, parts->timing, parts->digest);
  if (options.memo) {
    setup_runner.UseMemo(parts->caches->setup_passes);
    parts->runner.UseMemo(parts->caches->passes);
    parts->varied.UseMemo(parts->caches->passes);
  }
  absl::StatusOr<sim::World> initial =
      InitialWorld(*parts->scenario, parts->server, setup_runner, parts->actors, parts->digest,
                   options.setup_observer);
  if (!initial.ok()) {
    return absl::Status(initial.status().code(),
                        absl::StrCat(scenario.path, ": ", initial.status().message()));
  }
  parts->initial = *std::move(initial);
  AdaptWorld(parts->runner.concessions(), parts->initial);
  if (const std::set<lifecycle::api::Kind> kinds = KindsAltered(*parts->scenario); !kinds.empty()) {
    parts->actors.OfferFieldMutations(RelevantFieldMutations(
        parts->initial, kinds, OperationsOf(*parts->scenario), parts->server, setup_runner,
        parts->actors, parts->digest, parts->scenario->mutation_seed(), options.replayed_steps));
  }
  if (!options.journal) {
    parts->runner.SilenceJournal();
    parts->varied.SilenceJournal();
  }
  if (parts->scenario->world().failing_reads()) parts->runner.OfferFailingReads();
  if (parts->scenario->world().long_pauses() || parts->scenario->endless())
    parts->runner.CountPauses();
  if (parts->scenario->world().pauses_anywhere()) parts->runner.OfferPausesAnywhere();
  if (parts->scenario->world().late_creates()) parts->runner.OfferLateCreates();
  if (parts->scenario->world().persistent_rejections()) parts->runner.OfferRejections();
  parts->actors.FollowPolls(std::bind_front(NextPollTimeout, std::cref(parts->runner)));
  if (!options.search_only) {
    parts->sampler.emplace(sampled::Sampler::Options{
        *parts->scenario, scenario.path, scenario.script_lines, parts->webhook, parts->timing,
        parts->design, options.vary_jobs && parts->scenario->vary_inputs(),
        options.memo ? &parts->caches->careful : nullptr});
  }
  parts->system.emplace(
      parts->initial, parts->runner, parts->actors, parts->goals,
      OperatorSystem::Options{
          .operations = OperationsOf(*parts->scenario),
          .readings = ReadingsOf(*parts->scenario),
          .all_minor = parts->scenario->combine() == Scenario::NOWHERE,
          .digest = parts->digest,
          .resync = options.resync,
          .follow_replanning = options.follow_replanning,
          .probe = options.probe,
          .compare_ends = options.design.name == current.name && !options.search_only,
          .comparer = options.search_only ? nullptr : &parts->comparer,
          .sampler = parts->sampler ? &*parts->sampler : nullptr,
          .memos = {&parts->caches->setup_passes, &parts->caches->passes}});
  return std::unique_ptr<Workbench>(new Workbench(std::move(parts)));
}

namespace {

// The timeline of a replay and the properties it violates.
struct ReplayDescription {
  engine::Timeline timeline;
  std::vector<Property> violated;  // In order of first occurrence.
  Deviations deviations;
  ShortNames names;  // Of all its states. The timeline does not use them yet.
};

void LearnNames(const engine::Replayed<sim::World>& replayed, ShortNames& names) {
  if (replayed.start) names.Learn(*replayed.start);
  for (const auto& step : replayed.steps) {
    if (step.state) names.Learn(*step.state);
  }
}

bool Has(const std::vector<Property>& violated, Property property) {
  return std::find(violated.begin(), violated.end(), property) != violated.end();
}

void AddViolated(Property property, std::vector<Property>& violated) {
  if (!Has(violated, property)) violated.push_back(property);
}

// Parses the property from a schedule's `violates` field, "unmarked-apply-has-no-job: ...".
std::optional<Property> ViolatedBy(absl::string_view violates) {
  return PropertyByName(violates.substr(0, violates.find(':')));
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
                                const engine::Path& path, int64_t began_ms, ShortNames& names) {
  FromHere from(system, last);
  const engine::Replayed<sim::World> replayed = engine::Replay(from, path);
  LearnNames(replayed, names);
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
                   ReplayDescription& description) {
  std::string hang = system.EndStateOf(last).DescribeHang();
  std::optional<engine::Lasso<sim::World>> lasso;
  if (system.IsEndless() && !spin) {  // Its future is too large to search.
    WalkCounts counts;
    OperatorSystem as_walked = system.ForWalks();
    Walk walk(as_walked, last, counts, /*faults=*/1);
    walk.RunQuietPhase();
    description.deviations.merge(counts.deviations);
    if (!walk.failure()) return;
    if (!walk.failure()->is_hang) {
      const std::vector<Move> moves(walk.moves().begin(),
                                    walk.moves().begin() + walk.failure()->moves);
      const engine::Path path = PathOf(system, last, moves);
      return AddFailedRecovery(ContinuationOf(system, last, path, began_ms, description.names),
                               *walk.failure(), description);
    }
    hang = walk.failure()->text;
    std::vector<Move> moves = walk.moves();
    const size_t skipped = SkipToTheHang(system, last, moves);
    description.timeline.mutable_cycle()->set_steps_skipped(static_cast<int32_t>(skipped));
    lasso = LassoOfQuietPhase(system, last, moves, walk.failure()->is_deadlock);
  } else {
    lasso = engine::FindLasso(system, last,
                              spin ? engine::LassoKind::kSpin : engine::LassoKind::kStuck);
  }
  if (!lasso) return;
  const Property property = PropertyNamed(spin ? kNoSpin : kRecoveryEnds);
  engine::Cycle& cycle = *description.timeline.mutable_cycle();
  cycle.set_property(std::string(InfoOf(property).name));
  cycle.set_text(api::WithShortDigests(hang));
  engine::Path on;
  on.entries = lasso->stem;
  on.entries.insert(on.entries.end(), lasso->loop.begin(), lasso->loop.end());
  const engine::Timeline continuation =
      ContinuationOf(system, last, on, began_ms, description.names);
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
  if (entry.choices.empty() && entry.crash_point.ordinal == 0) return std::nullopt;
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
                       ReplayDescription& description) {
  if (!system.MayCompareEnds() || !replayed.start) return;
  LostWrites lost_writes(system);
  for (size_t at = 0; at < replayed.steps.size(); ++at) {
    const sim::World& before = at == 0 ? *replayed.start : *replayed.steps[at - 1].state;
    const std::optional<Move> move = FaultedPassOf(system, before, replayed.steps[at].entry);
    if (!move) continue;
    const EndComparison comparison = lost_writes.Compare(before, *move);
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
    for (engine::PropertyViolation& violation : *step.mutable_violations()) {
      if (violation.event() >= 0 || !replayed.steps[at].state) continue;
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

// Shared by `gate` and `replay`, so that both describe a path identically.
ReplayDescription DescribeReplay(OperatorSystem& system,
                                 const engine::Replayed<sim::World>& replayed,
                                 absl::string_view violates) {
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
  const std::optional<Property> claimed = ViolatedBy(violates);
  // Another violation usually loses writes too.
  if (description.violated.empty() && (!claimed || claimed == PropertyNamed(kStopLosesNoWrite)))
    DescribeLostWrite(system, replayed, description);
  if (!claimed || Has(description.violated, *claimed) || replayed.last() == nullptr)
    return description;
  const sim::World& last = *replayed.last();
  const int64_t began_ms = replayed.start->now_ms;
  if (claimed == PropertyNamed(kStopLosesNoWrite)) return description;
  if (system.IsCut(last)) {
    OperatorSystem beyond = system.Endless().ForWalks();
    DescribeLasso(beyond, StartOfQuietPhase(last), /*spin=*/false, began_ms, description);
  } else if (InfoOf(*claimed).kind == PropertyKind::kRecovery) {
    DescribeLasso(system, last, *claimed == PropertyNamed(kNoSpin), began_ms, description);
  }
  return description;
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
      stop->set_when(DescribeMoment(label, /*events=*/{}));
      stop->set_taken(description.stops_size() == static_cast<int>(entry.crash_point.ordinal));
      for (engine::NextPass& pass : system.DescribeProbe(crash_point))
        *stop->add_next() = std::move(pass);
    }
  }
}

// Fills the fields of each step that only detailed replays show.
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

}  // namespace

engine::ExploreOptions BoundsOf(const LoadedScenario& loaded, const CheckOptions& options) {
  const Scenario& scenario = *loaded.scenario;
  engine::ExploreOptions bounds;
  if (scenario.faults_max() > 0) bounds.faults_max = scenario.faults_max();
  if (options.faults_max) bounds.faults_max = *options.faults_max;
  bounds.extra_crash = options.extra_crash && !options.faults_max;
  if (scenario.write_faults_per_pass() > 0)
    bounds.picks_per_step_max = scenario.write_faults_per_pass();
  bounds.states_max = options.states_max.value_or(
      scenario.states_max() > 0 ? static_cast<uint64_t>(scenario.states_max()) : kDefaultStatesMax);
  bounds.keep_going = options.keep_going;
  if (options.observer != nullptr)
    bounds.on_edge = std::bind_front(&SearchObserver::OnEdge, options.observer);
  return bounds;
}

engine::Schedule Recorded(const LoadedScenario& scenario, const CheckOptions& options,
                          const engine::Path& path, const engine::Replayed<sim::World>& replayed,
                          std::string violates) {
  engine::Schedule schedule;
  schedule.scenario = scenario.path;
  schedule.scenario_sha256 = scenario.sha256;
  schedule.scenario_lines = scenario.lines;
  schedule.design = options.design.name;
  if (options.exact) schedule.options.emplace_back("exact", "true");
  schedule.violates = std::move(violates);
  schedule.path = path;
  for (const auto& step : replayed.steps) schedule.parts.push_back(step.parts);
  return schedule;
}

namespace {

// Returns the last step's first violation of `property`, or null.
const engine::PropertyViolation* ViolationAtTheEnd(const engine::Timeline& timeline,
                                                   Property property) {
  if (timeline.steps().empty()) return nullptr;
  for (const engine::PropertyViolation& violation : timeline.steps().rbegin()->violations()) {
    if (violation.property() == InfoOf(property).name) return &violation;
  }
  return nullptr;
}

// The search tries a restart in every state, so it meets most bugs first in a restarted manager.
// Returns `path`, which ends in `last`, with a pass of the running manager that violates `property`
// too. Returns nullopt if there is no such pass.
std::optional<engine::Path> WithoutTheRestart(OperatorSystem& system, const engine::Path& path,
                                              const sim::World& last, Property property) {
  std::vector<OperatorSystem::Step> steps;
  system.Steps(last, steps);
  for (const OperatorSystem::Step& step : steps) {
    if (!step.pass) continue;
    engine::Path longer = path;
    longer.entries.push_back(PathOf(system, last, {{.step = step}}).entries.front());
    const engine::Timeline timeline = TimelineOf(engine::Replay(system, longer));
    const engine::PropertyViolation* violation = ViolationAtTheEnd(timeline, property);
    const bool is_in_the_pass = violation != nullptr && violation->event() >= 0;
    if (is_in_the_pass) return longer;
  }
  return std::nullopt;
}

}  // namespace

void AddSchedule(const LoadedScenario& scenario, const CheckOptions& options,
                 OperatorSystem& system, const engine::Path& path, Violation& violation) {
  const std::string violates = absl::StrCat(InfoOf(violation.property).name, ": ", violation.text);
  const engine::Replayed<sim::World> replayed = engine::Replay(system, path);
  ReplayDescription description = DescribeReplay(system, replayed, violates);
  const auto* shown = ViolationAtTheEnd(description.timeline, violation.property);
  if (shown != nullptr && shown->after_restart()) {
    if (const auto longer = WithoutTheRestart(system, path, *replayed.last(), violation.property))
      return AddSchedule(scenario, options, system, *longer, violation);
  }
  description.names.Shorten(description.timeline);
  violation.timeline = std::move(description.timeline);
  violation.text = description.names.Shorten(violation.text);
  violation.schedule = Recorded(scenario, options, path, replayed, violates);
}

namespace {

// An injected crash: its Boundary index, the resulting node and the fault count.
struct InjectedStop {
  uint32_t tag = 0;
  uint32_t node = 0;
  uint32_t faults = 0;
};

// A pass whose faults are followed to the end of their runs (lost_writes.h).
struct ComparedPass {
  sim::World state;
  OperatorSystem::Step step;
  sim::Family family;
};

// Whether the pass may have a write that the scenarios with `compare_ends` do not reach. A new
// write that only sets a condition looks like one of the two writes that show a state.
bool MayHaveNewWrite(const PassRecord& record) {
  bool has_written_resource = false;
  for (const SentWrite& write : record.writes) {
    if (!write.stored) continue;
    const bool only_shows =
        write.writes == Write::kWaitingShown || write.writes == Write::kFailureShown;
    const auto is_new_field = [](const api::FieldPath& path) {
      return !path.IsUnder("status.conditions");
    };
    const std::vector<api::FieldPath> undeclared =
        write.memo().Call<UndeclaredFields>(write.writes, write.request, write.before, write.after);
    if (HasUnrecognized(write.writes) || (only_shows && has_written_resource) ||
        absl::c_any_of(undeclared, is_new_field)) {
      return true;
    }
    has_written_resource |= write.request.subresource == api::Subresource::kStatus &&
                            write.request.key == record.trace.resource;
  }
  return false;
}

// Runs the search and builds the CheckResult.
class Collector {
 public:
  Collector(const LoadedScenario& scenario, const CheckOptions& options, Workbench& bench)
      : scenario_(scenario), options_(options), bench_(bench) {}

  CheckResult Run() {
    engine::Explorer<OperatorSystem> explorer(bench_.system(), EngineOptions());
    CutRuns cut_runs(bench_.system(), options_.state_budget ? kCutRunsInBudget : UINT64_MAX);
    if (options_.follow_replanning)
      explorer.FinishCutRunsWith(std::bind_front(&CutRuns::Finish, &cut_runs));
    bench_.system().SkipRepeatedProbes(!options_.all_probes);
    bench_.system().Observe(options_.observer);
    if (bench_.system().MayCompareEnds()) {
      result_.compares_only_new_writes =
          !options_.compare_ends && !scenario_.scenario->compare_ends();
      bench_.system().VisitPasses(std::bind_front(&Collector::SelectPass, this));
    }
    engine::Exploration exploration = explorer.Explore();
    bench_.system().VisitPasses(nullptr);
    bench_.system().Observe(nullptr);
    bench_.system().SkipRepeatedProbes(false);
    const bool is_deterministic = DiscardResultsOfHiddenState(exploration);
    result_.scenario = scenario_.name;
    result_.path = scenario_.path;
    result_.family = scenario_.scenario->family() == Scenario::SCHEMA ? "schema" : "migration";
    result_.design = options_.design.name;
    for (const std::string& name : scenario_.scenario->dropped_assumptions())
      result_.dropped_assumptions.push_back(name);
    result_.ended = exploration.ended;
    result_.statistics = exploration.statistics;
    result_.longest_recovery_steps = exploration.recovery.longest_steps;
    result_.longest_recovery_passes = exploration.recovery.longest_passes;
    AddProperties(explorer, exploration);
    for (uint32_t number = 0; number < Properties().size(); ++number)
      result_.properties[number].premises += cut_runs.counts().premises[number];
    result_.deviations.insert(cut_runs.counts().deviations.begin(),
                              cut_runs.counts().deviations.end());
    result_.unreached = Unreached(exploration.goals);
    if (const sampled::WhatIfs* scripts = bench_.what_ifs()) {
      result_.script_errors.assign(scripts->errors().begin(), scripts->errors().end());
      result_.scripts_skipped = scripts->CountSkipped();
    }
    AddTable();
    AddKnownWindows(explorer, exploration);
    for (size_t at = 0; at < result_.excused.size(); ++at)
      result_.excused[at] =
          exploration.goals[GoalOf(Excuses()[at])].times + cut_runs.counts().excused[at];
    // Another violation usually loses writes too, and its runs may not end.
    if (result_.violations.empty() && result_.ended != engine::Ended::kInterrupted)
      CompareEnds(explorer);
    // Must come last: it re-executes steps, which would inflate the counts above.
    if (is_deterministic)
      result_.merge_checks = engine::CompareMergedStates(bench_.system(), explorer);
    return std::move(result_);
  }

 private:
  engine::ExploreOptions EngineOptions() {
    engine::ExploreOptions engine = BoundsOf(scenario_, options_);
    if (engine.faults_max != engine::kNoLimit) result_.faults_max = engine.faults_max;
    result_.extra_crash = engine.extra_crash;
    if (!options_.faults_max && result_.faults_max) result_.combine = scenario_.scenario->combine();
    engine.limit_minor_steps = result_.combine != Scenario::EVERYWHERE;
    if (options_.state_budget) {
      engine.budget = {.states = *options_.state_budget,
                       .needs_more = [this](const engine::Ledger& ledger) {
                         return !Unreached(ledger.goals()).empty();
                       }};
    }
    engine.check_after_steps = true;
    engine.stop_at_first = true;
    engine.stops_at = [this](uint32_t property) {
      return StopsAt(static_cast<Property>(property));
    };
    engine.merge_checks_max = options_.merge_checks_max;
    engine.recovery_property = static_cast<uint32_t>(PropertyNamed(kRecoveryEnds));
    engine.spin_property = static_cast<uint32_t>(PropertyNamed(kNoSpin));
    engine.on_crash = [this](uint32_t tag, uint32_t node, uint32_t faults) {
      stops_.push_back({tag, node, faults});
    };
    return engine;
  }

  // Keeps the first pass of each kind: with these writes, from this phase and claim.
  void SelectPass(const sim::World& state, const OperatorSystem::Step& step,
                  const PassRecord& record) {
    const WriteSet& writes = record.trace.writes;
    const auto follows_a_fault = [](const SentWrite& write) {
      return write.stored && write.trace.faulted && write.fault == WriteFault::kNone;
    };
    // The same pass without its fault has all its writes.
    if (record.trace.faulted && absl::c_none_of(record.writes, follows_a_fault)) return;
    // A followed replanning offers no faults, and a resumed pass cannot be compared.
    const bool is_comparable =
        state.truth.replanning == sim::Replanning::kNotFollowed && !record.trace.resumed;
    if (writes.empty() || !is_comparable) return;
    const ResourceView start = guarantees::ResourceAt(state, record.trace.resource);
    if (start.key == nullptr) return;
    base::Hasher kind;
    AddToKey(writes, kind);
    for (const SentWrite& write : record.writes) kind.Int(write.site.line);
    kind.Text(start.key->name).Text(*start.phase).Text(start.claim ? start.claim->type() : "");
    kind.Int(start.meta->generation()).Int(state.truth.apply_claims);
    if (result_.compares_only_new_writes && !MayHaveNewWrite(record)) return;
    if (!kinds_of_compared_passes_.insert(kind.Finish()).second) return;
    const std::tuple place(bench_.system().Key(state), step.id.process, step.id.work);
    if (places_of_compared_passes_.insert(place).second)
      compared_passes_.push_back({state, step, start.family});
  }

  // Stops at the first lost write.
  void CompareEnds(engine::Explorer<OperatorSystem>& explorer) {
    if (compared_passes_.empty()) return;
    const auto property = static_cast<size_t>(PropertyNamed(kStopLosesNoWrite));
    LostWrites lost_writes(bench_.system());
    for (const ComparedPass& pass : compared_passes_) {
      for (const Move& move : lost_writes.FaultsOf(pass.state, pass.step)) {
        const EndComparison comparison = lost_writes.Compare(pass.state, move);
        if (comparison.kind == EndComparison::Kind::kNotComparable) {
          ++result_.ends_not_compared;
          continue;
        }
        ++result_.properties[property].premises;
        for (const Write write : comparison.writes) ++result_.writes[{pass.family, write}].compared;
        if (comparison.kind != EndComparison::Kind::kLost) continue;
        ++result_.properties[property].violations;
        return AddLostWrite(explorer, pass.state, move, comparison.text);
      }
    }
  }

  void AddLostWrite(engine::Explorer<OperatorSystem>& explorer, const sim::World& state,
                    const Move& move, const std::string& text) {
    OperatorSystem& system = bench_.system();
    const engine::Key128 key = system.Key(state);
    uint32_t node = 0;
    while (node < explorer.nodes().size() && explorer.nodes().KeyOf(node) != key) ++node;
    STOPGAP_CHECK(node < explorer.nodes().size(),
                  "a compared pass starts in a state of the search");
    engine::Path path = explorer.PathTo(node);
    path.entries.push_back(PathOf(system, explorer.StateOf(node), {move}).entries.front());
    Violation& violation = result_.violations.emplace_back();
    violation.property = PropertyNamed(kStopLosesNoWrite);
    violation.text = text;
    violation.faults = explorer.nodes().RankOf(node).faults +
                       static_cast<uint32_t>(move.picks.size()) + (move.crash_point != 0 ? 1 : 0);
    AddSchedule(scenario_, options_, system, path, violation);
  }

  bool StopsAt(Property property) const {
    if (property == PropertyNamed(kMemoryIsLostInACrash) || property == options_.stop_at)
      return true;
    return options_.stop_at_level && LevelOf(property) <= *options_.stop_at_level;
  }

  // If the controller has hidden state, other violations may be artifacts of the caches and cannot
  // be replayed, so this discards them and returns false.
  static bool DiscardResultsOfHiddenState(engine::Exploration& exploration) {
    const auto hidden_state = static_cast<uint32_t>(PropertyNamed(kMemoryIsLostInACrash));
    if (!exploration.properties[hidden_state].first) return true;
    for (uint32_t number = 0; number < Properties().size(); ++number) {
      if (number != hidden_state) exploration.properties[number].first.reset();
    }
    return false;
  }

  void AddProperties(engine::Explorer<OperatorSystem>& explorer,
                     const engine::Exploration& exploration) {
    result_.properties.resize(Properties().size());
    for (uint32_t number = 0; number < Properties().size(); ++number) {
      const engine::PropertyRecord& record = exploration.properties[number];
      result_.properties[number].premises += record.premises;
      if (!record.first) continue;
      const auto property = static_cast<Property>(number);
      if (LevelOf(property) == Level::kConvention) {
        result_.deviations.emplace(property, Deviation::Decode(record.first->text));
        continue;
      }
      const engine::Path path = explorer.PathTo(*record.first);
      Violation violation;
      violation.text = api::WithShortDigests(record.first->text);
      violation.faults = record.first->rank.faults;
      if (InfoOf(property).kind == PropertyKind::kRecovery) AddWhereItHangs(path, violation.text);
      result_.properties[number].violations += record.violations;
      violation.property = property;
      AddSchedule(scenario_, options_, bench_.system(), path, violation);
      result_.violations.push_back(std::move(violation));
    }
    std::stable_sort(result_.violations.begin(), result_.violations.end(),
                     [](const Violation& a, const Violation& b) { return Rank(a) < Rank(b); });
  }

  // Sort key: guarantees before invariants, then shortest first.
  static std::tuple<Level, uint32_t, size_t> Rank(const Violation& violation) {
    return {LevelOf(violation.property), violation.faults, violation.schedule.path.entries.size()};
  }

  // Prefixes `text` with the resource that is stuck or spins at the end of `path`.
  void AddWhereItHangs(const engine::Path& path, std::string& text) {
    const engine::Replayed<sim::World> replayed = engine::Replay(bench_.system(), path);
    // The quiet phase of a cut run has named it.
    if (replayed.last() == nullptr || bench_.system().IsCut(*replayed.last())) return;
    text = absl::StrCat(bench_.system().EndStateOf(*replayed.last()).DescribeHang(), "; ", text);
  }

  void AddKnownWindows(engine::Explorer<OperatorSystem>& explorer,
                       const engine::Exploration& exploration) {
    for (const KnownWindow window : bench_.runner().concessions().windows) {
      const KnownWindowInfo& info = InfoOf(window);
      if (const std::optional<engine::Occurrence>& first =
              exploration.goals[GoalOf(window)].first) {
        engine::Path path = explorer.PathTo(*first);
        if (info.needs_stop) path = WithStopIn(window, bench_.system(), std::move(path));
        const engine::Replayed<sim::World> replayed = engine::Replay(bench_.system(), path);
        result_.known_windows.push_back(
            {window, replayed.steps.back().faults,
             Recorded(scenario_, options_, path, replayed, /*violates=*/"")});
      }
    }
  }

  // Returns what the scenario must reach and has not reached so far. A scenario's goals describe
  // the current design. Another design's goals are its windows.
  std::vector<std::string> Unreached(const std::vector<engine::GoalRecord>& reached) const {
    const std::vector<KnownWindow>& windows = bench_.runner().concessions().windows;
    std::vector<std::string> names;
    if (bench_.what_ifs() != nullptr) names = bench_.what_ifs()->Unreached();
    const auto require = [&](uint32_t goal) {
      if (reached[goal].times == 0) names.push_back(bench_.goals().NameOf(goal));
    };
    for (const KnownWindow window : windows) {
      if (absl::c_linear_search(InfoOf(window).scenarios, scenario_.name)) require(GoalOf(window));
    }
    if (!windows.empty()) return names;
    for (const uint32_t goal : bench_.goals().asked()) require(goal);
    AddUnreachedRulesAndWrites(names);
    return names;
  }

  // Appends the scenario's `writes` and `rules` that no pass reached. Rules require the journal.
  void AddUnreachedRulesAndWrites(std::vector<std::string>& names) const {
    const Coverage& coverage = bench_.system().observations().coverage;
    for (const std::string& name : scenario_.scenario->writes()) {
      const auto is_it = [&](const auto& row) { return InfoOf(row.first.write).name == name; };
      if (absl::c_none_of(coverage.writes(), is_it)) names.push_back(name);
    }
    if (!options_.journal) return;
    const RuleCounts rules = coverage.rules();
    for (const std::string& name : scenario_.scenario->rules()) {
      const auto is_it = [&](const auto& rule) {
        return rule.first.second == name || IsPartOf(rule.first.second, name);
      };
      if (absl::c_none_of(rules, is_it)) names.push_back(name);
    }
  }

  // Returns the verdict of the next pass over the same resource, or "" if it was not probed.
  static std::string ConclusionOf(const Observations& seen, const InjectedStop& stop) {
    if (stop.node >= seen.probes.size()) return "";
    const Boundary& boundary = seen.boundaries[stop.tag];
    for (const uint32_t number : seen.probes[stop.node].next) {
      const NextConclusion& next = seen.conclusions[number];
      if (next.process == boundary.process && next.resource == boundary.resource) {
        return std::string(next.conclusion.name());
      }
    }
    return "";
  }

  void AddTable() {
    const Observations& seen = bench_.system().observations();
    if (options_.journal) result_.rules = seen.coverage.rules();
    result_.new_writes = seen.coverage.new_writes();
    result_.records = seen.coverage.records();
    result_.compared_jobs = bench_.comparer().compared_jobs();
    for (const auto& [write, stored] : seen.coverage.writes())
      result_.writes[write].stored = stored;
    for (const auto& [write, faults] : seen.coverage.faults())
      result_.writes[write].faults = faults;
    for (const InjectedStop& stop : stops_) {
      const Boundary& boundary = seen.boundaries[stop.tag];
      const sim::Family family = FamilyOf(boundary.resource);
      const std::string* conclusion = nullptr;
      const std::string concluded = ConclusionOf(seen, stop);
      if (!concluded.empty()) conclusion = &concluded;
      for (const Write write : boundary.writes) {
        WriteRow& row = result_.writes[{family, write}];
        ++(boundary.after ? row.stops_after : row.stops_before);
        WindowRow& window = result_.windows[{family, write, boundary.claim, boundary.after}];
        ++window.stops;
        if (conclusion != nullptr) ++window.next[stop.faults][*conclusion];
      }
    }
    for (const Probe& probe : seen.probes) {
      for (int verdict = 0; verdict < kVerdictCount; ++verdict) {
        if (probe.verdicts.Has(static_cast<Verdict>(verdict))) {
          ++result_.verdicts[std::string(VerdictName(static_cast<Verdict>(verdict)))];
        }
      }
    }
  }

  const LoadedScenario& scenario_;
  const CheckOptions& options_;
  Workbench& bench_;
  CheckResult result_;
  std::vector<InjectedStop> stops_;
  std::vector<ComparedPass> compared_passes_;
  std::set<base::Hash128> kinds_of_compared_passes_;
  std::set<std::tuple<engine::Key128, size_t, size_t>> places_of_compared_passes_;
};

}  // namespace

absl::StatusOr<CheckResult> Check(const LoadedScenario& scenario, const CheckOptions& options) {
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(scenario, options));
  return Collector(scenario, options, *bench).Run();
}

absl::StatusOr<lifecycle::dispatch::Design> DesignWithExchange(absl::string_view names) {
  return lifecycle::dispatch::Exchanged(lifecycle::dispatch::CurrentDesign(), names);
}

namespace {

std::string At(const engine::ScheduleFile& file, size_t line, absl::string_view text) {
  return absl::StrCat(file.file, ":", line, ": ", text);
}

}  // namespace

absl::StatusOr<CheckOptions> OptionsOf(const engine::ScheduleFile& file) {
  CheckOptions options;
  const engine::Schedule& schedule = file.schedule;
  absl::StatusOr<lifecycle::dispatch::Design> design =
      lifecycle::dispatch::DesignByName(schedule.design);
  if (!design.ok()) {
    return absl::InvalidArgumentError(At(file, file.design_line, design.status().message()));
  }
  options.design = *std::move(design);
  options.follow_replanning = true;
  for (const engine::PathEntry& entry : schedule.path.entries)
    options.replayed_steps.push_back(entry.step);
  for (size_t i = 0; i < schedule.options.size(); ++i) {
    const auto& [name, value] = schedule.options[i];
    if (name != "exact" || (value != "true" && value != "false")) {
      return file.Expected(file.option_lines[i],
                           absl::StrCat("option exact=true, got ", name, "=", value));
    }
    options.exact = value == "true";
  }
  if (!schedule.violates.empty() && !ViolatedBy(schedule.violates)) {
    return file.Expected(
        file.violates_line,
        absl::StrCat("a property and a message, such as \"unmarked-apply-has-no-job: ...\", got \"",
                     schedule.violates, "\""));
  }
  return options;
}

namespace {

// The result of replaying as much of a path as matches. Changed choices or crash points in the last
// step are not a divergence, because a fix is expected to change that step.
struct Followed {
  engine::Replayed<sim::World> replayed;
  std::optional<engine::Divergence> divergence;
};

Followed Follow(OperatorSystem& system, const engine::Path& path,
                std::optional<size_t> entries_max) {
  engine::ReplayOptions options;
  if (entries_max) options.entries_max = *entries_max;
  Followed followed{engine::Replay(system, path, options), std::nullopt};
  followed.divergence = followed.replayed.divergence;
  if (!followed.divergence) return followed;
  if (followed.divergence->entry + 1 == path.entries.size()) {
    engine::Path plain = path;
    engine::PathEntry& last = plain.entries.back();
    last.choices.clear();
    last.crash_point = {};
    engine::Replayed<sim::World> again = engine::Replay(system, plain, options);
    if (!again.divergence) return {std::move(again), std::nullopt};
  }
  options.skip_misfits = true;
  followed.replayed = engine::Replay(system, path, options);
  return followed;
}

// Adds a violation to the step that opens each hole among `opened`. Returns whether there is one.
bool AddHoles(const engine::Replayed<sim::World>& replayed, const std::vector<KnownWindow>& opened,
              engine::Timeline& timeline) {
  bool has_hole = false;
  for (const KnownWindow window : opened) {
    if (!InfoOf(window).is_hole) continue;
    has_hole = true;
    const auto step = absl::c_find_if(replayed.steps, [&](const auto& one) {
      return absl::c_linear_search(one.goals, GoalOf(window));
    });
    engine::PropertyViolation& violation =
        *timeline.mutable_steps(static_cast<int>(step - replayed.steps.begin()))->add_violations();
    violation.set_property(std::string(guarantees::GuaranteeBrokenBy(window)));
    violation.set_text("this opens a known hole");
    violation.set_event(-1);
  }
  return has_hole;
}

}  // namespace

absl::StatusOr<ReplayResult> ReplaySchedule(const LoadedScenario& scenario,
                                            const engine::ScheduleFile& file,
                                            const ReplayRequest& request) {
  const engine::Schedule& schedule = file.schedule;
  ASSIGN_OR_RETURN(CheckOptions options, OptionsOf(file));
  options.caches = request.caches != nullptr ? request.caches : MakeCaches();
  options.caches->setup_passes.VerifyEveryPass();
  options.caches->passes.VerifyEveryPass();
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(scenario, options));
  OperatorSystem& system = bench->system();
  if (const size_t count = system.Initial().size(); schedule.path.initial >= count) {
    return file.Expected(file.initial_line, absl::StrCat("initial from 0 to ", count - 1, ", got ",
                                                         schedule.path.initial));
  }

  ReplayResult result;
  if (auto change = engine::ScenarioChange(schedule, scenario.sha256)) {
    result.warnings.push_back(At(file, file.scenario_line, *change));
  }
  const Followed followed = Follow(system, schedule.path, request.step);
  const engine::Replayed<sim::World>& replayed = followed.replayed;
  const bool whole = !request.step || *request.step >= schedule.path.entries.size();
  ReplayDescription description = DescribeReplay(system, replayed, whole ? schedule.violates : "");
  if (request.detailed) AddDetails(system, replayed, description.timeline);
  description.names.Shorten(description.timeline);
  result.timeline = std::move(description.timeline);
  result.violated = std::move(description.violated);
  result.deviations = std::move(description.deviations);
  result.known_windows = WindowsOpenedBy(replayed);
  const bool has_hole = AddHoles(replayed, result.known_windows, result.timeline);
  for (const Excuse& excuse : Excuses()) {
    const auto has_it = [&](const auto& step) {
      return absl::c_linear_search(step.goals, GoalOf(excuse));
    };
    const auto first = absl::c_find_if(replayed.steps, has_it);
    if (first != replayed.steps.end())
      result.excused.emplace_back(excuse, first - replayed.steps.begin());
  }
  result.claimed = ViolatedBy(schedule.violates);
  result.divergence = followed.divergence;
  if (replayed.last() != nullptr) result.end_state = EndFacts(*replayed.start, *replayed.last());
  result.recorded = Recorded(scenario, options, replayed.path(), replayed, schedule.violates);
  const bool shows =
      result.claimed ? Has(result.violated, *result.claimed) : !result.violated.empty();
  if (shows || ((has_hole || !result.violated.empty()) && !result.divergence)) {
    result.outcome = ReplayResult::Outcome::kViolated;
  } else if (result.divergence) {
    result.outcome = ReplayResult::Outcome::kDiverged;
  }
  if (const std::optional<size_t> other = replayed.first_other_key;
      other && request.compares_states && !followed.divergence && *other < replayed.steps.size()) {
    result.warnings.push_back(
        At(file, file.entry_lines[*other],
           absl::StrCat("entry ", *other, " leads to a different state than recorded: ",
                        engine::replay_diff::PartsDiffer(schedule.parts[*other],
                                                         replayed.steps[*other].parts))));
  }
  if (request.step && replayed.last() != nullptr) result.view = DescribeView(*replayed.last());
  return result;
}

}  // namespace model

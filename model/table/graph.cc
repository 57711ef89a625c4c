#include "model/table/graph.h"

#include <map>
#include <memory>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "engine/explorer.h"
#include "model/judge/excuses.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/explore.h"

namespace model::table {
namespace {

// Collects the goals that the property checks reach in one pass.
class GoalRecorder final : public engine::Recorder {
 public:
  void Violation(uint32_t, uint32_t, engine::TextFn) override {}
  void Premise(uint32_t) override {}
  void Goal(uint32_t goal, uint32_t faults) override { goals.emplace(faults, goal); }

  std::set<std::pair<uint32_t, uint32_t>> goals;  // Fault count and goal.
};

// Returns the known windows that the pass opens, by the index of the write.
std::map<uint32_t, KnownWindow> WindowsOpenedIn(const PassRecord& record) {
  std::map<uint32_t, KnownWindow> opened;
  if (record.trace.concessions->windows.empty()) return opened;
  // A goal is reported with the fault count of its write, so numbering the writes identifies it.
  PassRecord numbered = record;
  for (uint32_t at = 0; at < numbered.writes.size(); ++at) numbered.writes[at].position.faults = at;
  GoalRecorder recorder;
  engine::Run run(recorder);
  Findings findings(run);
  CheckPass(numbered, findings, {.probe = true});
  for (const auto& [at, goal] : recorder.goals) {
    for (const KnownWindow window : record.trace.concessions->windows) {
      if (goal == GoalOf(window)) opened[at] = window;
    }
  }
  return opened;
}

// `crashes` has the nodes of the pass's crash points, by ordinal.
std::vector<StoredWrite> StoredWritesOf(const PassRecord& record,
                                        const std::map<uint32_t, uint32_t>& crashes) {
  const std::map<uint32_t, KnownWindow> opened = WindowsOpenedIn(record);
  std::vector<StoredWrite> writes;
  uint32_t crash_points = 0;
  for (uint32_t at = 0; at < record.writes.size(); ++at) {
    const SentWrite& sent = record.writes[at];
    if (!sent.stored) continue;
    StoredWrite& write = writes.emplace_back();
    write.writes = sent.writes;
    write.action = ActionOf(sent);
    // An earlier execution of the step has the hazards of the writes that the two share.
    if (sent.position.fresh) write.hazards = HazardsOf(sent);
    write.facts = FactsBefore(sent);
    write.stages_release = StagesRelease(sent);
    write.after_fault = sent.trace.faulted;
    write.claim = ClaimKindAt(*sent.world_before, *sent.world_after, sent.trace.resource);
    if (write.claim == ClaimKind::kNone && sent.writes == Write::kFinalizerAdded)
      write.claim = ClaimKindAt(*sent.world_after, record.end, sent.trace.resource);
    if (opened.contains(at)) write.opens = opened.at(at);
    if (sent.fault != WriteFault::kNone) continue;
    for (Crash* crash : {&write.before, &write.after}) {
      crash->ordinal = ++crash_points;
      if (crashes.contains(crash->ordinal)) crash->node = crashes.at(crash->ordinal);
    }
  }
  return writes;
}

bool IsBeyondTheEnd(const sim::World& state) {
  return state.truth.replanning != sim::Replanning::kNotFollowed;
}

bool HasReadingClaim(const sim::World& state) {
  return absl::c_any_of(state.objects, [](const sim::Entry& entry) {
    const lifecycle::api::ActiveOperation* claim = ViewOf(entry.object).claim;
    return claim != nullptr && !IsApply(*claim);
  });
}

// The system, without the runs that no row describes: those with a fault after an outage, or with
// an outage during a reading.
class DescribedRuns {
 public:
  using State = sim::World;
  using Step = OperatorSystem::Step;
  DescribedRuns(OperatorSystem& system, uint32_t faults_max)
      : system_(system), faults_max_(faults_max) {}

  std::vector<State> Initial() { return system_.Initial(); }
  engine::Key128 Key(const State& state) { return system_.Key(state); }
  std::string Label(const State& state, const Step& step) { return system_.Label(state, step); }
  std::optional<State> Execute(const State& state, const Step& step, engine::StepRun<State>& run) {
    return system_.Execute(state, step, run);
  }
  size_t PropertyCount() { return system_.PropertyCount(); }
  size_t GoalCount() { return system_.GoalCount(); }

  // The search checks a state just before it asks for its steps.
  engine::StateStatus Check(const State& state, engine::Visit& visit) {
    faults_ = visit.faults();
    return system_.Check(state, visit);
  }

  // An outage costs all the faults that are left, or more than that if it is not to be taken.
  void Steps(const State& state, std::vector<Step>& steps) {
    system_.Steps(state, steps);
    for (Step& step : steps) {
      if (step.pass || DisturbanceOf(state, *step.world) != Disturbance::kOutage) continue;
      step.traits.faults = faults_max_ - faults_ + (HasReadingClaim(state) ? 1 : 0);
    }
  }

 private:
  OperatorSystem& system_;
  const uint32_t faults_max_;  // Including the stop.
  uint32_t faults_ = 0;        // Of the current state.
};

// Executes `hop` from `state`, with the first choice of a fault that leads to the state with `key`.
// Tries `picks` before each single fault.
engine::PathEntry TakeHop(OperatorSystem& system, Hop hop, const engine::Picks& picks,
                          engine::Key128 key, sim::World& state) {
  std::vector<OperatorSystem::Step> steps;
  system.Steps(state, steps);
  const OperatorSystem::Step& step = steps.at(hop.step);
  std::vector<engine::Picks> candidates(1, picks);
  for (size_t at = 0; at < candidates.size(); ++at) {
    auto taken = engine::Retake(system, state, step, candidates[at], hop.crash_point, 0);
    if (taken.state && system.Key(*taken.state) == key) {
      engine::PathEntry entry = {
          system.Label(state, step), taken.choices, {hop.crash_point, taken.crash_label}, key};
      state = *std::move(taken.state);
      return entry;
    }
    for (uint32_t point = 0; at == 0 && point < taken.options.size(); ++point) {
      for (uint32_t option = 1; option < taken.options[point]; ++option)
        candidates.push_back({engine::Pick{point, option}});
    }
  }
  STOPGAP_UNREACHABLE("an edge of the graph cannot be taken again");
}

std::vector<Arrival> ArrivalsAt(const engine::Nodes& nodes) {
  std::vector<Arrival> arrivals;
  for (uint32_t node = 0; node < nodes.size(); ++node) {
    const engine::Hop hop = nodes.HopTo(node);
    arrivals.push_back({.from = nodes.ParentOf(node),
                        .hop = {.step = hop.step, .crash_point = hop.crash_point, .to = node},
                        .picks = nodes.PicksOf(hop.picks),
                        .key = nodes.KeyOf(node)});
  }
  return arrivals;
}

CheckOptions WithoutExtraPasses(CheckOptions options) {
  options.search_only = true;
  options.probe = false;
  return options;
}

}  // namespace

Node& GraphRecorder::NodeAt(uint32_t node) {
  if (graph_.nodes.size() <= node) graph_.nodes.resize(node + 1);
  return graph_.nodes[node];
}

void GraphRecorder::OnState(const sim::World& state, const engine::Visit& visit) {
  if (IsBeyondTheEnd(state)) return;
  const auto running =
      absl::c_find_if(state.processes, [](const sim::Process& one) { return one.running; });
  Node& node = NodeAt(visit.node());
  node.faults = visit.faults();
  node.has_lasting_failure = state.truth.lasting_failure->has_value();
  if (running->work.empty()) return;
  const lifecycle::api::Key& resource = running->work.front().resource;
  node.facts = FactsOf(state, resource);
  node.job_template = TemplateOf(state);
  node.deadline = DeadlineOf(state, resource);
}

void GraphRecorder::OnPass(const PassRecord& record, const engine::StepTraits& traits) {
  if (IsBeyondTheEnd(record.end)) return;
  Edge& edge = described_.emplace();
  edge.fault_free = record.result.has_value() && !record.trace.faulted;
  edge.unprompted = edge.fault_free && traits.recovers;
  edge.disturbance = DisturbanceOf(record);
  edge.writes = StoredWritesOf(record, crashes_);
}

void GraphRecorder::OnStep(const sim::World& before, const sim::WorldStep& step,
                           const sim::World& after) {
  if (IsBeyondTheEnd(after)) return;
  const bool user = step.kind() == sim::StepKind::kPerson;
  Edge& edge = described_.emplace();
  edge.kind = user ? Edge::Kind::kUser : Edge::Kind::kEnvironment;
  if (user) edge.act = sim::StepName(step);
  edge.fault_free = step.cost == 0;
  edge.unprompted = edge.fault_free && !user;
  edge.disturbance = DisturbanceOf(before, step);
  edge.elapsed_ms = after.now_ms - before.now_ms;
}

void GraphRecorder::OnEdge(uint32_t from, engine::Hop hop, uint32_t to) {
  NodeAt(to);
  if (hop.crash_point != 0) {
    crashes_[hop.crash_point] = to;
    return;
  }
  crashes_.clear();
  if (!described_) return;
  Edge& edge = NodeAt(from).edges.emplace_back(*std::exchange(described_, std::nullopt));
  edge.from = from;
  edge.to = to;
  edge.step = hop.step;
}

Graph GraphRecorder::Finish() && {
  // Until the end a pass is always enabled, even if it is not due.
  for (Node& node : graph_.nodes) node.ended = node.edges.empty();
  return std::move(graph_);
}

absl::StatusOr<Graph> ExploreGraph(const LoadedScenario& scenario, const CheckOptions& options,
                                   uint32_t faults_max) {
  if (!scenario.scenario->others().empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(scenario.path, ": the table needs a scenario with one resource"));
  }
  GraphRecorder recorder;
  CheckOptions recorded = WithoutExtraPasses(options);
  recorded.observer = &recorder;
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(scenario, recorded));
  engine::ExploreOptions bounds = BoundsOf(scenario, recorded);
  bounds.faults_max = faults_max;
  bounds.extra_crash = true;
  bounds.picks_per_step_max = 1;
  DescribedRuns runs(bench->system(), faults_max + 1);
  engine::Explorer<DescribedRuns> explorer(runs, bounds);
  bench->system().Observe(&recorder);
  const engine::Exploration exploration = explorer.Explore();
  if (!engine::IsComplete(exploration.ended)) {
    return absl::ResourceExhaustedError(
        absl::StrCat(scenario.path, ": the search did not end within ", bounds.states_max,
                     " states; run `stopgap gate ", scenario.name, "`"));
  }
  Graph graph = std::move(recorder).Finish();
  for (uint32_t property = 0; property < Properties().size(); ++property) {
    if (exploration.properties[property].first &&
        Properties()[property].level != Level::kConvention)
      graph.violated.emplace_back(InfoOf(static_cast<Property>(property)).name);
  }
  graph.scenario = scenario.name;
  graph.arrivals = ArrivalsAt(explorer.nodes());
  return graph;
}

engine::Schedule ScheduleOfTrail(const LoadedScenario& scenario, const CheckOptions& options,
                                 const Graph& graph, const Trail& trail) {
  const auto bench = Workbench::Make(scenario, WithoutExtraPasses(options));
  STOPGAP_CHECK(bench.ok(), bench.status().message());
  OperatorSystem& system = (*bench)->system();

  std::vector<Arrival> shortest_run;
  for (uint32_t node = trail.from; node != 0; node = graph.arrivals[node].from)
    shortest_run.push_back(graph.arrivals[node]);
  absl::c_reverse(shortest_run);

  engine::Path path;
  sim::World state = system.Initial().front();
  for (const Arrival& arrival : shortest_run)
    path.entries.push_back(TakeHop(system, arrival.hop, arrival.picks, arrival.key, state));
  for (const Hop hop : trail.hops)
    path.entries.push_back(TakeHop(system, hop, /*picks=*/{}, graph.arrivals[hop.to].key, state));
  return Recorded(scenario, options, path, /*violates=*/"");
}

}  // namespace model::table

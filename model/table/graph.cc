#include "model/table/graph.h"

#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "engine/explorer.h"
#include "model/properties/admitted.h"
#include "model/scenarios/scenario.pb.h"

namespace model::table {
namespace {

// Collects the findings of the property checks for one pass or state.
class CheckResults final : public engine::Recorder {
 public:
  explicit CheckResults(std::set<std::string>& violated) : violated_(violated) {}
  void Violation(uint32_t property, uint32_t, engine::TextFn) override {
    violated_.emplace(InfoOf(static_cast<Property>(property)).name);
  }
  void Premise(uint32_t) override {}
  void Goal(uint32_t goal, uint32_t faults) override { goals.emplace(faults, goal); }

  std::set<std::pair<uint32_t, uint32_t>> goals;  // Fault count and goal.

 private:
  std::set<std::string>& violated_;
};

// Returns the stored writes of a pass, and adds the properties that it violates to `violated`.
std::vector<StoredWrite> StoredWritesOf(PassRecord& record,
                                        const std::map<uint32_t, uint32_t>& crashes,
                                        std::set<std::string>& violated) {
  // A goal is reported with the fault count of its write, so numbering the writes identifies it.
  for (uint32_t at = 0; at < record.writes.size(); ++at) record.writes[at].position.faults = at;
  CheckResults results(violated);
  engine::Run run(results);
  Findings findings(run);
  CheckPass(record, findings, {.probe = true});

  std::vector<StoredWrite> writes;
  uint32_t crash_points = 0;
  for (uint32_t at = 0; at < record.writes.size(); ++at) {
    const SentWrite& sent = record.writes[at];
    if (!sent.stored) continue;
    StoredWrite& write = writes.emplace_back();
    write.writes = sent.writes;
    write.action = ActionOf(sent);
    write.hazards = HazardsOf(sent);
    write.stages_release = StagesRelease(sent);
    write.after_fault = sent.trace.faulted;
    write.claim = ClaimKindAt(*sent.world_before, *sent.world_after, sent.trace.resource);
    if (write.claim == ClaimKind::kNone && sent.writes == Write::kFinalizerAdded)
      write.claim = ClaimKindAt(*sent.world_after, record.end, sent.trace.resource);
    for (const AdmittedWindow window : sent.trace.contract->windows) {
      if (results.goals.contains({at, GoalOf(window)})) write.opens = window;
    }
    if (sent.fault != WriteFault::kNone) continue;
    for (Crash* crash : {&write.before, &write.after}) {
      crash->ordinal = ++crash_points;
      if (crashes.contains(crash->ordinal)) crash->node = crashes.at(crash->ordinal);
    }
  }
  return writes;
}

// The operator's system without probes and comparisons, which records its graph.
class RecordingSystem {
 public:
  using State = sim::World;
  struct Step : OperatorSystem::Step {
    uint32_t position = 0;
  };

  explicit RecordingSystem(Workbench& bench)
      : bench_(bench),
        system_(bench.system()),
        resource_(bench.initial().processes[0].work[0].resource) {
    bench.runner().tag_of = [this](const Boundary&) { return ++crash_points_; };
  }

  std::vector<State> Initial() { return system_.Initial(); }
  engine::Key128 Key(const State& state) { return system_.Key(state); }
  std::string Label(const State& state, const Step& step) { return system_.Label(state, step); }
  size_t PropertyCount() { return system_.PropertyCount(); }
  size_t GoalCount() { return system_.GoalCount(); }
  void Steps(const State& state, std::vector<Step>& steps) {
    std::vector<OperatorSystem::Step> offered;
    system_.Steps(state, offered);
    for (uint32_t at = 0; at < offered.size(); ++at) steps.push_back({std::move(offered[at]), at});
  }

  std::optional<State> Execute(const State& state, const Step& step, engine::StepRun<State>& run) {
    if (finished_) return system_.Execute(state, step, run);
    const uint32_t faults_before = run.faults();
    Edge edge;
    crash_points_ = 0;
    crashes_.clear();
    std::optional<State> next;
    if (step.pass) {
      PassRecord record = bench_.runner().Record(state, step.id, &run);
      if (!record.result) return std::nullopt;
      edge.writes = StoredWritesOf(record, crashes_, graph_.violated);
      next = bench_.runner().NextState(std::move(record));
    } else {
      const bool user = step.world->kind() == sim::StepKind::kPerson;
      edge.kind = user ? Edge::Kind::kUser : Edge::Kind::kEnvironment;
      if (user) edge.act = sim::StepName(*step.world);
      next = system_.Execute(state, step, run);
    }
    edge.from = expanding_;
    edge.step = step.position;
    edge.fault_free = step.traits.faults == 0 && run.faults() == faults_before;
    edge.unprompted = edge.fault_free && step.traits.recovers && edge.kind != Edge::Kind::kUser;
    edge.elapsed_ms = next->now_ms - state.now_ms;
    // The engine has not numbered the target yet; see Finish().
    edge.to = static_cast<uint32_t>(targets_.size());
    targets_.push_back(Key(*next));
    graph_.nodes[expanding_].edges.push_back(std::move(edge));
    return next;
  }

  void OnCrash(uint32_t ordinal, uint32_t node) { crashes_[ordinal] = node; }

  // Ends the recording. `nodes` are those of the finished search.
  Graph Finish(const engine::Nodes& nodes) {
    finished_ = true;
    for (Node& node : graph_.nodes) {
      for (Edge& edge : node.edges) edge.to = *nodes.Find(targets_[edge.to]);
      // Until the end a pass is always enabled, even if it is not due.
      node.ended = node.edges.empty();
    }
    return std::move(graph_);
  }

  // Called before the steps of the state.
  engine::StateStatus Check(const State& state, engine::Visit& visit) {
    if (graph_.nodes.size() <= visit.node()) graph_.nodes.resize(visit.node() + 1);
    expanding_ = visit.node();
    Node& node = graph_.nodes[visit.node()];
    node.facts = FactsOf(state, resource_);
    node.job_template = TemplateOf(state);
    node.deadline = DeadlineOf(state, resource_);
    node.faults = visit.faults();
    CheckResults results(graph_.violated);
    engine::Visit checked(results, visit.node(), visit.faults());
    Findings findings(checked);
    CheckState(state, findings, bench_.runner().contract());
    return engine::StateStatus::kOpen;
  }

 private:
  Workbench& bench_;
  OperatorSystem& system_;
  const lifecycle::api::Key resource_;
  Graph graph_;
  bool finished_ = false;
  uint32_t expanding_ = 0;
  std::vector<engine::Key128> targets_;
  uint32_t crash_points_ = 0;             // Offered so far by the current step.
  std::map<uint32_t, uint32_t> crashes_;  // The nodes of those that were followed, by ordinal.
};

// Everything that is needed to turn a trail into a schedule.
struct Search {
  Search(std::unique_ptr<Workbench> made, engine::ExploreOptions bounds)
      : bench(std::move(made)), system(*bench), explorer(system, Reporting(std::move(bounds))) {}

  engine::ExploreOptions Reporting(engine::ExploreOptions bounds) {
    bounds.on_crash = [this](uint32_t tag, uint32_t node, uint32_t) { system.OnCrash(tag, node); };
    return bounds;
  }

  // Executes `hop` from `state`, with the first choice of a fault that leads to its node.
  engine::PathEntry Take(Hop hop, sim::World& state) {
    std::vector<RecordingSystem::Step> steps;
    system.Steps(state, steps);
    const RecordingSystem::Step& step = steps.at(hop.step);
    std::vector<engine::Picks> candidates(1);
    for (size_t at = 0; at < candidates.size(); ++at) {
      auto taken = engine::Retake(system, state, step, candidates[at], hop.crash_point, 0);
      const engine::Key128 key = explorer.nodes().KeyOf(hop.to);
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

  std::unique_ptr<Workbench> bench;
  RecordingSystem system;
  engine::Explorer<RecordingSystem> explorer;
};

}  // namespace

absl::StatusOr<Graph> ExploreGraph(const LoadedScenario& scenario, const CheckOptions& options,
                                   uint32_t faults_max) {
  if (!scenario.scenario->others().empty()) {
    return absl::FailedPreconditionError(
        absl::StrCat(scenario.path, ": the table needs a scenario with one resource"));
  }
  ASSIGN_OR_RETURN(std::unique_ptr<Workbench> bench, Workbench::Make(scenario, options));
  engine::ExploreOptions bounds = BoundsOf(scenario, options);
  bounds.faults_max = faults_max;
  bounds.extra_crash = true;
  bounds.picks_per_step_max = 1;
  const auto search = std::make_shared<Search>(std::move(bench), bounds);
  if (!engine::IsComplete(search->explorer.Explore().ended)) {
    return absl::ResourceExhaustedError(
        absl::StrCat(scenario.path, ": the search did not end within ", bounds.states_max,
                     " states; run `stopgap gate ", scenario.name, "`"));
  }
  Graph graph = search->system.Finish(search->explorer.nodes());
  graph.scenario = scenario.name;
  graph.schedule_of = [search, scenario, options](const Trail& trail) {
    engine::Path path = search->explorer.PathTo(trail.from);
    sim::World state = search->explorer.StateOf(trail.from);
    for (const Hop hop : trail.hops) path.entries.push_back(search->Take(hop, state));
    return Recorded(scenario, options, path, engine::Replay(search->bench->system(), path),
                    /*violates=*/"");
  };
  return graph;
}

}  // namespace model::table

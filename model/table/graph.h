// The state graph of one scenario, with the facts of each state and the writes of each step.
//
// The search forgets a transition once it has checked it. The table makes statements about whole
// runs, so a GraphRecorder keeps them all.

#ifndef MODEL_TABLE_GRAPH_H_
#define MODEL_TABLE_GRAPH_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/run.h"
#include "engine/schedule.h"
#include "model/search/replay.h"
#include "model/search/search_observer.h"
#include "model/table/phrases.h"

namespace model::table {

// One step of a run.
struct Hop {
  uint32_t step = 0;         // Position among the steps of its state.
  uint32_t crash_point = 0;  // The ordinal at which the process stops, or 0.
  uint32_t to = 0;           // The resulting node, which determines the injected fault.
};

// An edge to one of the states that a stop leaves.
struct Crash {
  uint32_t ordinal = 0;
  uint32_t node = engine::kNoNode;  // kNoNode if the stop was beyond the bound or is on a sibling.
};

// A write that a pass stored.
struct StoredWrite {
  WriteSet writes;
  Action action;
  uint32_t hazards = 0;  // See HazardsOf().
  Facts facts;           // See FactsBefore().
  bool stages_release = false;
  bool after_fault = false;  // This request or an earlier one of the pass met a fault.
  // The claim that the write serves. A finalizer serves the claim that its pass goes on to write.
  ClaimKind claim = ClaimKind::kNone;
  std::optional<KnownWindow> opens;
  Crash before, after;
};

// One execution of a step, to its end.
struct Edge {
  enum class Kind : uint8_t { kPass, kUser, kEnvironment };
  Kind kind = Kind::kPass;
  uint32_t from = 0;
  uint32_t to = 0;
  uint32_t step = 0;  // See Hop.
  bool fault_free = false;
  bool unprompted = false;  // Fault-free, and neither a user action nor a pass that is not due.
  Disturbance disturbance = Disturbance::kNone;
  int64_t elapsed_ms = 0;
  std::string act;  // The name of a user action.
  std::vector<StoredWrite> writes;

  Hop Whole() const { return {step, 0, to}; }
  Hop Until(Crash crash) const { return {step, crash.ordinal, crash.node}; }
};

struct Node {
  Facts facts;
  int64_t job_template = 0;          // See TemplateOf().
  std::string deadline;              // See DeadlineOf().
  uint32_t faults = 0;               // The fewest that reach it.
  bool ended = false;                // The scenario ends here, so it has no edges.
  bool has_lasting_failure = false;  // Its Jobs fail without a fault.
  std::vector<Edge> edges;
};

// Part of a run: a start node and the steps from it.
struct Trail {
  uint32_t from = 0;
  std::vector<Hop> hops;
};

// The last step of the shortest run to a node.
struct Arrival {
  uint32_t from = engine::kNoNode;  // kNoNode for the initial state.
  Hop hop;
  engine::Picks picks;
  engine::Key128 key;  // Of the node's state.
};

struct Graph {
  std::string scenario;
  std::vector<Node> nodes;            // The first is the initial state.
  std::vector<Arrival> arrivals;      // By node.
  std::vector<std::string> violated;  // Properties of states and writes, by name.
};

// Builds the graph of a search over one resource, up to the end of its scenario.
class GraphRecorder final : public SearchObserver {
 public:
  void OnState(const sim::World& state, const engine::Visit& visit) override;
  void OnPass(const PassRecord& record, const engine::StepTraits& traits) override;
  void OnStep(const sim::World& before, const sim::WorldStep& step,
              const sim::World& after) override;
  void OnEdge(uint32_t from, engine::Hop hop, uint32_t to) override;

  // Returns the nodes and edges. Requires that the search was complete.
  Graph Finish() &&;

 private:
  Node& NodeAt(uint32_t node);

  Graph graph_;
  std::optional<Edge> described_;         // The current execution, unless it is beyond the end.
  std::map<uint32_t, uint32_t> crashes_;  // The nodes of its crashes, by ordinal.
};

// Explores every run of `scenario` with at most `faults_max` faults and one more stop. Errors:
// FailedPrecondition if the scenario cannot be set up or has several resources; ResourceExhausted
// if it reaches its state limit.
absl::StatusOr<Graph> ExploreGraph(const LoadedScenario& scenario, const CheckOptions& options,
                                   uint32_t faults_max);

// Returns the schedule of the shortest run to `trail.from`, followed by the trail. Requires that
// ExploreGraph() has returned `graph` for this scenario and these options, in any process.
engine::Schedule ScheduleOfTrail(const LoadedScenario& scenario, const CheckOptions& options,
                                 const Graph& graph, const Trail& trail);

}  // namespace model::table

#endif  // MODEL_TABLE_GRAPH_H_

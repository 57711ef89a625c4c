// Liveness analysis: checks that the system can recover from every state once faults stop.
//
// A recovery step costs no fault and happens unprompted, such as a due controller pass or a Pod
// starting. In the graph of these steps, every bottom strongly connected component (one with no
// outgoing edge) must contain a state that is settled or waits for a user. Any other bottom
// component is a deadlock or a livelock.
//
// The analysis also finds spins: cycles of passes that requeue immediately and write nothing.
#ifndef ENGINE_RECOVERY_H_
#define ENGINE_RECOVERY_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "absl/functional/function_ref.h"
#include "engine/nodes.h"

namespace engine {

struct RecoveryEdge {
  uint32_t target = 0;
  bool pass = false;   // A controller pass rather than a step of the environment.
  bool spins = false;  // A pass that was due at once and wrote nothing.
  friend bool operator==(const RecoveryEdge&, const RecoveryEdge&) = default;
};

// Adjacency lists with 4 bytes per edge: two flags and a node number below 2^30.
class RecoveryGraph {
 public:
  // To write a node's edges, call Open, Add for each edge, then Close. At most once per node.
  void Open(uint32_t node);
  void Add(RecoveryEdge edge);  // Ignores duplicates.
  void Close();

  // The edges out of a node, in the order in which they were added. Usage:
  //   for (uint32_t at = graph.First(node); graph.Holds(at); ++at) use(graph.At(at));
  uint32_t First(uint32_t node) const { return node < first_.size() ? first_[node] : 0; }
  bool Holds(uint32_t at) const { return edges_[at] != kEnd; }
  RecoveryEdge At(uint32_t at) const;

  size_t edges() const { return edges_.size() - lists_ - 1; }
  size_t bytes() const { return (edges_.size() + first_.size()) * sizeof(uint32_t); }

 private:
  static constexpr uint32_t kEnd = 0xffffffff;

  std::vector<uint32_t> edges_ = {kEnd};  // Position 0 is a shared empty list.
  std::vector<uint32_t> first_;
  size_t lists_ = 0;
  size_t open_at_ = 0;
};

// A strongly connected component that violates liveness.
struct BadComponent {
  uint32_t first = 0;             // The member with the lowest rank, then node number.
  std::vector<uint32_t> members;  // Sorted node numbers.
};

struct RecoveryReport {
  uint32_t bottoms = 0;  // Number of bottom components.
  // Bottom components with no settled or waiting state, ordered by `first`.
  std::vector<BadComponent> stuck;
  std::vector<BadComponent> spins;  // Components that contain a spin.
  // The worst case, over all states that can recover, of the minimum number of steps and the
  // minimum number of passes needed to do so.
  uint32_t longest_steps = 0;
  uint32_t longest_passes = 0;
  uint32_t longest_node = kNoNode;  // The first state with longest_steps.
};

// Finds stuck components and spins. A component that leads to an unexpanded state (because the
// search hit a limit) is not reported as stuck.
RecoveryReport AnalyseRecovery(const RecoveryGraph& graph, const Nodes& nodes);

// The strongly connected components of the subgraph of edges that `follow` accepts.
struct Components {
  std::vector<uint32_t> of;  // Component number by node. Successors have smaller numbers.
  uint32_t count = 0;
};
Components StronglyConnected(const RecoveryGraph& graph, size_t nodes,
                             absl::FunctionRef<bool(RecoveryEdge)> follow);

}  // namespace engine

#endif  // ENGINE_RECOVERY_H_

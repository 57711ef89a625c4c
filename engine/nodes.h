// Nodes is the table of visited states: each state's key and the best known path to it.
//
// A node takes about 40 bytes plus the key index. Its parent, step index, choices and crash point
// suffice to re-execute the path, so states and labels need not be stored.
#ifndef ENGINE_NODES_H_
#define ENGINE_NODES_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <map>
#include <tuple>
#include <vector>

#include "engine/key.h"
#include "engine/run.h"

namespace engine {

// The cost of a path, which defines "shortest": faults first, then steps.
struct Rank {
  uint32_t faults = 0;
  uint32_t steps = 0;
  friend auto operator<=>(const Rank&, const Rank&) = default;
};

// The search order. With ExploreOptions::extra_crash, a path that has had its crash precedes one
// with as many faults that has not, because it may spend all its remaining budget on any fault. A
// path can therefore be continued in every way that a later one can.
struct Priority {
  Rank rank;
  bool crashed = false;  // The path has used the extra crash.
  friend bool operator==(const Priority&, const Priority&) = default;
  friend bool operator<(const Priority& a, const Priority& b) {
    return std::tuple(a.rank.faults, !a.crashed, a.rank.steps) <
           std::tuple(b.rank.faults, !b.crashed, b.rank.steps);
  }
};

// One step of a path, identified by indices instead of labels.
struct Hop {
  uint32_t step = 0;         // Position in the list of the state's steps.
  uint32_t picks = 0;        // Index from Nodes::NumberOfPicks; 0 means all defaults.
  uint32_t crash_point = 0;  // Crash point ordinal; 0 if the step completed.
  friend bool operator==(const Hop&, const Hop&) = default;
};

class Nodes {
 public:
  Nodes();

  // Returns the node for `key`, creating it if needed. A new node has the worst possible rank until
  // Reach() is called.
  KeyIndex::Numbered Intern(Key128 key);
  // Returns the node for `key`, or nullopt if there is none.
  std::optional<uint32_t> Find(Key128 key) const { return index_.Find(key); }

  // Records the path to `node` through `parent` and returns true if `priority` precedes the known
  // one. For an initial state, `parent` is kNoNode and `hop.step` is its index.
  bool Reach(uint32_t node, uint32_t parent, Hop hop, Priority priority);

  // Records that the state was expanded, and its status.
  void MarkExpanded(uint32_t node, StateStatus status);

  // Returns the previous node on the best known path, or kNoNode for an initial state.
  uint32_t ParentOf(uint32_t node) const { return nodes_[node].parent; }
  Hop HopTo(uint32_t node) const;
  Rank RankOf(uint32_t node) const { return {nodes_[node].faults, nodes_[node].steps}; }
  Priority PriorityOf(uint32_t node) const { return {RankOf(node), nodes_[node].crashed}; }
  Key128 KeyOf(uint32_t node) const { return index_.KeyOf(node); }
  bool IsExpanded(uint32_t node) const { return nodes_[node].expanded; }
  StateStatus StatusOf(uint32_t node) const { return nodes_[node].status; }

  // Interns a list of picks. Few distinct lists occur, so nodes store only an index.
  uint32_t NumberOfPicks(const Picks& picks);
  const Picks& PicksOf(uint32_t number) const { return *picks_[number]; }

  size_t size() const { return nodes_.size(); }
  size_t bytes() const { return nodes_.size() * sizeof(Node) + index_.bytes(); }

 private:
  struct Node {
    uint32_t parent = kNoNode;
    uint32_t picks = 0;
    uint32_t steps = 0xffffffff;
    uint16_t faults = 0xffff;
    uint16_t step = 0;
    uint16_t crash_point = 0;
    StateStatus status = StateStatus::kOpen;
    bool expanded : 1 = false;
    bool crashed : 1 = false;
  };

  KeyIndex index_;
  std::vector<Node> nodes_;
  std::map<Picks, uint32_t> numbers_;
  std::vector<const Picks*> picks_;  // The keys of numbers_, by number. A map's keys do not move.
};

}  // namespace engine

#endif  // ENGINE_NODES_H_

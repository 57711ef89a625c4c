#include "engine/nodes.h"

#include "base/check.h"

namespace engine {

Nodes::Nodes() { NumberOfPicks({}); }

KeyIndex::Numbered Nodes::Intern(Key128 key) {
  const KeyIndex::Numbered numbered = index_.Intern(key);
  if (numbered.is_new) nodes_.emplace_back();
  return numbered;
}

bool Nodes::Reach(uint32_t node, uint32_t parent, Hop hop, Priority priority) {
  if (!(priority < PriorityOf(node))) return false;
  const Rank rank = priority.rank;
  STOPGAP_CHECK(hop.step <= 0xffff && hop.crash_point <= 0xffff,
                "more than 65535 steps in a state or crash points in a step");
  STOPGAP_CHECK(rank.faults < 0xffff, "more than 65534 faults on a path");
  Node& record = nodes_[node];
  record.parent = parent;
  record.crashed = priority.crashed;
  record.picks = hop.picks;
  record.steps = rank.steps;
  record.faults = static_cast<uint16_t>(rank.faults);
  record.step = static_cast<uint16_t>(hop.step);
  record.crash_point = static_cast<uint16_t>(hop.crash_point);
  return true;
}

void Nodes::MarkExpanded(uint32_t node, StateStatus status) {
  nodes_[node].status = status;
  nodes_[node].expanded = true;
}

Hop Nodes::HopTo(uint32_t node) const {
  const Node& record = nodes_[node];
  return {record.step, record.picks, record.crash_point};
}

uint32_t Nodes::NumberOfPicks(const Picks& picks) {
  const auto [at, inserted] = numbers_.try_emplace(picks, static_cast<uint32_t>(picks_.size()));
  if (inserted) picks_.push_back(&at->first);
  return at->second;
}

}  // namespace engine

// Ledger accumulates the results of a search: how often each property applied and was violated, how
// often each goal was reached, and the first occurrence of each.
//
// "First" means lowest Rank, then search order, so it is deterministic.
#ifndef ENGINE_LEDGER_H_
#define ENGINE_LEDGER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "engine/nodes.h"
#include "engine/run.h"

namespace engine {

// The location of a violation or a reached goal: a state, or a step from that state.
struct Occurrence {
  uint32_t node = 0;
  std::optional<Hop> hop;  // The step; nullopt if it occurred in the state itself.
  Rank rank;               // The faults and steps that lead to it.
  std::string text;        // The violation message.
};

struct PropertyRecord {
  uint64_t premises = 0;  // Times the property applied; 0 means it holds vacuously.
  uint64_t violations = 0;
  std::optional<Occurrence> first;
};

struct GoalRecord {
  uint64_t times = 0;
  std::optional<Occurrence> first;
};

class Ledger final : public Recorder {
 public:
  Ledger(size_t properties, size_t goals) : properties_(properties), goals_(goals) {}

  // Sets the location to which subsequent reports are attributed.
  void EnterState(uint32_t node, Rank rank);
  void EnterStep(uint32_t node, Hop hop, Rank rank);

  void Violation(uint32_t property, uint32_t faults, TextFn text) override;
  void Premise(uint32_t property) override { AddPremises(property, 1); }
  void Goal(uint32_t goal, uint32_t faults) override;

  void AddPremises(uint32_t property, uint64_t count);

  // Returns whether a violation of at most this rank has been recorded.
  bool HasViolationWithin(Rank rank) const { return best_ && *best_ <= rank; }

  const std::vector<PropertyRecord>& properties() const { return properties_; }
  const std::vector<GoalRecord>& goals() const { return goals_; }

 private:
  Occurrence Here(Rank rank) const;

  std::vector<PropertyRecord> properties_;
  std::vector<GoalRecord> goals_;
  uint32_t node_ = 0;
  std::optional<Hop> hop_;
  Rank rank_;  // Only `steps` is used: each report carries its own fault count.
  std::optional<Rank> best_;
};

}  // namespace engine

#endif  // ENGINE_LEDGER_H_

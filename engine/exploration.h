// Options and results of a state-space search (explorer.h).
#ifndef ENGINE_EXPLORATION_H_
#define ENGINE_EXPLORATION_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <vector>

#include "engine/ledger.h"
#include "engine/recovery.h"

namespace engine {

inline constexpr uint32_t kNoLimit = 0xffffffff;

// Search counters. They depend only on the system and the options, not on the machine.
struct Statistics {
  uint64_t states = 0;         // Distinct states expanded.
  uint64_t edges = 0;          // Transitions followed, including crashes.
  uint64_t runs = 0;           // Step executions.
  uint64_t passes = 0;         // Step executions that were controller passes.
  uint64_t crash_points = 0;   // Crashes injected.
  uint64_t write_faults = 0;   // Step executions with a non-default choice.
  uint64_t beyond_bound = 0;   // Steps, choices and crashes skipped due to faults_max.
  uint64_t beyond_picks = 0;   // Choices skipped due to picks_per_step_max.
  uint64_t beyond_budget = 0;  // Steps with faults that were skipped due to the Budget.
  uint32_t steps_max = 0;      // Length of the longest shortest path to a state.
  // States whose steps have a StepTraits::sample_class, and were taken or skipped.
  uint64_t sampled_states = 0;
  uint64_t unsampled_states = 0;
  uint64_t cut_states = 0;  // States with StateStatus::kCut whose run was not followed.
  // Element n counts the expanded states whose shortest path has exactly n faults.
  std::vector<uint64_t> states_by_faults;
  uint64_t waiting = 0;  // States queued but not yet expanded.
  uint64_t bytes = 0;    // Memory in use, estimated from counts.
};

// Makes a search inject only a sample of the faults within its bound.
//
// Whatever the budget, the search explores every fault-free state, and injects a crash with each
// CrashTraits::tag that it meets within the bound. It then injects the faults of one step at a time
// (deferred_steps.h). It follows every fault to the end of all its recoveries, so the liveness
// analysis stays exact. Paths need not be the shortest.
struct Budget {
  uint64_t states = 0;  // No further fault is injected once this many more states are expanded,
  std::function<bool(const Ledger&)> needs_more = {};  // unless this returns true.
};

struct ExploreOptions {
  // The fault bound: paths with more faults are not followed. kNoLimit searches exhaustively.
  uint32_t faults_max = kNoLimit;
  // Allows one crash in addition to `faults_max`, anywhere on a path: a path that contains a crash
  // may have `faults_max + 1` faults. Crashes that cost no fault do not qualify.
  bool extra_crash = false;
  // Injects a fault in a minor step only if it is the first on its path, or if it is a crash whose
  // tag has had no crash yet. The others count as beyond the bound.
  bool limit_minor_steps = false;
  // Maximum number of fault-injecting choices in one execution of a step.
  uint32_t picks_per_step_max = 1;
  std::optional<Budget> budget = {};
  uint64_t states_max = UINT64_MAX;
  uint64_t bytes_max = UINT64_MAX;
  uint64_t bytes_per_state = 1024;  // Estimated size of a queued state.
  // Target number of merged states to sample for merge_check.h. Up to twice as many are retained.
  uint32_t merge_checks_max = 0;
  // Call the system's Check() after the state's steps instead of before, so that it can reuse them.
  bool check_after_steps = false;
  // Stop as soon as a violation is known and no shorter one can exist.
  bool stop_at_first = false;
  // Selects the properties to which `stop_at_first` applies. If empty, it applies to all.
  std::function<bool(uint32_t property)> stops_at = {};
  // Property numbers under which stuck states and busy loops (recovery.h) are reported, if any.
  std::optional<uint32_t> recovery_property = {};
  std::optional<uint32_t> spin_property = {};
  // `keep_going` is called every `ask_every_states` states and returns false to interrupt the
  // search. Callers implement timeouts with it; the engine never reads a clock.
  uint64_t ask_every_states = 100;
  std::function<bool(const Statistics&)> keep_going = {};
  // Called for each injected crash with its CrashTraits::tag, the resulting node and the number of
  // faults on the path, including the crash.
  std::function<void(uint32_t tag, uint32_t node, uint32_t faults)> on_crash = {};
  // Called for every transition that is followed. A step's crashes precede the step itself.
  std::function<void(uint32_t from, Hop hop, uint32_t to)> on_edge = {};
  // Called for every recovery step that is followed, whether it leads to a new state or not.
  std::function<void(uint32_t from, Hop hop, uint32_t to, bool spins)> on_recovery = {};
};

// The reason a search ended.
enum class Ended {
  kExhaustive,      // All states were explored, with any number of faults.
  kFaultBound,      // All states within faults_max were explored; some transitions exceeded it.
  kBudget,          // The faults that the Budget selects were followed to their end.
  kStates,          // Reached states_max.
  kMemory,          // Exceeded bytes_max.
  kInterrupted,     // keep_going returned false.
  kFirstViolation,  // Found a violation with stop_at_first set.
};

// Returns whether the search covered every state within its fault bound and budget.
inline bool IsComplete(Ended ended) {
  return ended == Ended::kExhaustive || ended == Ended::kFaultBound || ended == Ended::kBudget;
}

struct Exploration {
  Ended ended = Ended::kExhaustive;
  Statistics statistics;
  std::vector<PropertyRecord> properties;  // Indexed by property number.
  std::vector<GoalRecord> goals;           // Indexed by goal number.
  RecoveryReport recovery;
};

}  // namespace engine

#endif  // ENGINE_EXPLORATION_H_

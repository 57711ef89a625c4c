// Presents a real controller to the model checker (engine) as a transition system.
//
// A state is a history that ends in a crash. Histories with the same Oracle::KeyOf are merged. A
// step runs the controller from the history's last snapshot, with at most one injected fault, and
// the crash points of that run become further states.
//
// Each fault has a cost that counts towards the search's fault bound. Crashes, SIGTERM and faults
// at startup cost 1. The others cost 2, so the default bound does not combine them with a crash.

#ifndef TRY_SEARCH_SYSTEM_H_
#define TRY_SEARCH_SYSTEM_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "engine/system.h"
#include "try/oracles/oracle.h"
#include "try/oracles/snapshot.h"
#include "try/sandbox/runner.h"
#include "try/search/cause.h"
#include "try/search/planner.h"
#include "try/search/shard.h"

namespace try_ {

// A planned fault that did not fire in any attempt, or did not fit in the time budget.
struct UntestedFault {
  std::string text;
  // Whether its write occurred in every attempt, so that a race does not explain the miss.
  bool required = false;
  bool out_of_time = false;
  History before = {};
  RunRequest request = {};
};

struct SearchResults {
  std::vector<RunResult> checked;  // In search order.
  std::vector<UntestedFault> untested;
  std::vector<std::string> incomplete;  // The reasons why parts of the search were not executed.
};

// Implements the system interface documented in engine/system.h. Execute records results and
// samples crash points, so each step may be executed only once; try/search/replayer.h repeats
// histories.
class System {
 public:
  struct State {
    History history;
    engine::Key128 key;
  };
  struct Step {
    engine::StepTraits traits;
    RunRequest request;
  };

  // The referenced objects must outlive the system. `reference` is the result of Oracle::Learn.
  // While `is_out_of_time` returns true, steps are recorded as untested instead of executed.
  System(Runner& runner, SnapshotStore& snapshots, Oracle& oracle, const RunRecord& reference,
         PlannerOptions options, Shard& shard, std::function<bool()> is_out_of_time,
         SearchResults& results);

  std::vector<State> Initial() { return {StateOf({})}; }
  engine::Key128 Key(const State& state) { return state.key; }
  void Steps(const State& state, std::vector<Step>& steps);
  std::string Label(const State&, const Step& step) { return LabelOf(step.request); }
  std::optional<State> Execute(const State& state, const Step& step, engine::StepRun<State>& run);
  engine::StateStatus Check(const State&, engine::Visit&) { return engine::StateStatus::kOpen; }
  void Expect(const State& state, uint32_t faults, uint32_t faults_left);
  size_t PropertyCount() { return 0; }
  size_t GoalCount() { return 0; }

 private:
  State StateOf(History history);
  std::optional<Segment> RunUntilFired(const History& before, RunRequest request);
  void Skip(const History& before, const RunRequest& request);
  void OfferCrashes(History history, engine::StepRun<State>& run);
  void OfferSecondCrashes(History history, engine::StepRun<State>& run);
  bool Offer(const History& history, engine::StepRun<State>& run);

  Runner& runner_;
  SnapshotStore& snapshots_;
  Oracle& oracle_;
  const RunRecord& reference_;
  const std::vector<WriteTarget> reference_targets_;
  const Planner planner_;
  Shard& shard_;
  const std::function<bool()> is_out_of_time_;
  SearchResults& results_;
  std::set<engine::Key128> offered_;
  std::multiset<WriteTarget> second_crashes_;  // The write before each second crash so far.
};

// Returns the total cost of the faults and crashes in `history`.
uint32_t FaultCostOf(const History& history);

}  // namespace try_

#endif  // TRY_SEARCH_SYSTEM_H_

// The runs of a campaign. The plan follows from the reference run alone, and the runs that follow
// one of them depend only on its result, so shards can divide the plan exactly.

#ifndef TRY_SEARCH_PLAN_H_
#define TRY_SEARCH_PLAN_H_

#include <set>
#include <string>
#include <vector>

#include "try/search/order.h"
#include "try/search/planner.h"
#include "try/search/reference.h"
#include "try/search/variants.h"

namespace try_ {

class Plan {
 public:
  // Executes no run. `reference` must have succeeded. The arguments must outlive the plan.
  Plan(const Reference& reference, Session& session);

  const Planner& planner() const { return planner_; }

  // The runs with a first fault, in the order of their writes.
  const std::vector<RunRequest>& first() const { return first_; }
  const RatedPlan& rated() const { return rated_; }  // One for each of those runs.

  // Adds those of `runs` that `first` lacks. Each has one fault. No limit may leave them out.
  void Require(const std::vector<RunRequest>& runs);
  const std::vector<size_t>& required() const { return required_; }  // Their indexes in `first`.

  // Returns the runs that add a fault to one that has passed. Only a thorough plan remembers them,
  // to reach each state once. For a derived edit it may execute runs; see variants.h.
  std::vector<RunRequest> After(const RunRecord& run);

  const Texts& derived_fields() const { return variants_.fields(); }

  // The number of distinct states from which the controller is restarted.
  size_t states() const { return states_.size(); }

  // Whether After has left out a third or later crash, whose state may differ from a known one in
  // a masked value, such as a timestamp.
  bool has_skipped_masked_crash() const { return has_skipped_masked_crash_; }

 private:
  std::string DistinctWriteOf(const RunRecord& run, const Position& crash) const;
  engine::Key128 KeyOf(const RunRecord& run, const Position& crash);
  std::vector<RunRequest> FirstRunsAfter(const RunRecord& run);
  void KeepNewStates(PlanInput& input);
  void KeepRecovery(PlanInput& input);
  std::vector<RunRequest> FailedWritesInRecovery(const RunRecord& run) const;

  const Planner planner_;
  Oracle& oracle_;
  SnapshotStore& snapshots_;
  const RunRecord& reference_;
  Variants variants_;
  std::set<std::string> usual_;  // The groups of the reference run's writes.
  std::set<engine::Key128> states_;
  bool has_skipped_masked_crash_ = false;
  std::vector<RunRequest> first_;
  RatedPlan rated_;
  std::vector<size_t> required_;
};

}  // namespace try_

#endif  // TRY_SEARCH_PLAN_H_

// The part of a plan that one invocation executes, its cost, and the reasons for the rest.

#ifndef TRY_SEARCH_SELECTION_H_
#define TRY_SEARCH_SELECTION_H_

#include <cstdint>
#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "try/search/plan.h"

namespace try_ {

// A shard's part of the plan.
struct PlanSummary {
  size_t runs = 0;
  int64_t estimate_ms = 0;  // Their real time.
  int64_t judging_ms = 0;   // The most that the oracles add to judge the differences of one run.
  std::string kinds = {};   // "crash (3), race (9)".

  std::string Size() const;  // "12 runs, about 5s".
  std::string Text() const { return kinds.empty() ? Size() : Size() + ": " + kinds; }
};

// The value of --max-runs that docs/try/project.md#running-in-ci recommends.
inline constexpr size_t kPullRequestRuns = 60;

// Returns a line with the size of the workloads' plans together, unless there is no plan. If they
// take long and `may_shorten` is set, a second line suggests --max-runs.
std::vector<std::string> CostOf(const std::vector<PlanSummary>& plans, bool may_shorten);

struct QueuedRun {
  RunRequest run;
  std::vector<uint32_t> position;  // As in RunResult.
};

struct Selection {
  RatedPlan rated = {};                   // The whole plan.
  std::vector<size_t> order = {};         // The indexes in `rated` of the runs of all shards.
  bool is_limited = false;                // Whether --max-runs has chosen them.
  std::vector<std::string> planned = {};  // Their descriptions.
  std::deque<QueuedRun> runs = {};        // Those of this shard.
  std::vector<std::string> taken = {};    // Their descriptions.
  PlanSummary summary = {};
  Texts derived_fields = {};         // See Variants::fields.
  std::vector<uint32_t> walks = {};  // The numbers of this shard's random walks.
  uint32_t all_walks = 0;            // Of all shards and workloads.
  // The faults that no shard injects, each as "KIND, KIND: REASON", and the names of those kinds.
  std::vector<std::string> unplanned = {};
  std::vector<std::string> unplanned_kinds = {};
};

struct RunOrder {
  std::vector<size_t> indexes;  // In Plan::first.
  bool is_limited = false;      // As in Selection.
};

// Returns the order of a workload that is tested alone.
RunOrder OrderAlone(const Plan& plan, std::optional<size_t> runs_max = std::nullopt);

// Deals the runs out to the shards.
Selection SelectRuns(const Plan& plan, const RunOrder& order, const Reference& reference,
                     Session& session);

// Deals out the random walks with the numbers from 1 to `count`. The workloads take turns, and this
// is the one with the index `workload`.
Selection SelectWalks(uint32_t count, size_t workload, size_t workloads, Session& session);

// The clock cannot jump over the timers of real containers. Returns the time that the faults of the
// cluster among `runs` and their back-offs last, in lengths of the reference run.
size_t ExtraRunsForLongFaults(const std::deque<QueuedRun>& runs, const RunRecord& reference);

}  // namespace try_

#endif  // TRY_SEARCH_SELECTION_H_

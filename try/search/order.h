// Orders the runs of a campaign, so that a short prefix covers many kinds of fault, steps and call
// sites. The order follows from what the writes of the reference runs do, and never from a name.
// See: docs/internals/try.md#order

#ifndef TRY_SEARCH_ORDER_H_
#define TRY_SEARCH_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "try/search/planner.h"

namespace try_ {

// How likely a run is to show a bug, among the runs of its kind. The levels follow the bugs of
// docs/found.md.
enum class Risk : uint8_t { kLow, kMedium, kHigh, kHighest };

// What a planned run tests.
struct RatedRun {
  RunKind kind;  // See KindOf.
  // The number of workload steps that precede the fault. None if the fault lasts for the whole run.
  std::optional<int32_t> step = {};
  // Of the controller's write that the fault hits, such as "job.go:12 < main.go:40". Without a
  // stack it is like "update App (status)". Empty if the fault hits no such write.
  std::string call_site = {};
  std::string object = {};  // The kind that is written, read or watched; may be empty.
  Risk risk = Risk::kLow;
  bool hits_uncompared_object = false;  // See ChangesUncomparedObject.
};
using RatedPlan = std::vector<RatedRun>;

// The risk of interrupting the controller at the write with this index.
Risk RiskOfWrite(const RunRecord& run, size_t index, SnapshotStore& snapshots);

// Rates each of `runs`, which add a fault to `reference`.
RatedPlan Rate(const std::vector<RunRequest>& runs, const RunRecord& reference,
               SnapshotStore& snapshots);

struct RunIndex {
  size_t plan, run;
};

// Returns the first `count` runs of `plans`, or all if there are fewer. There is one plan for each
// workload. The order begins with one run of each plan that has any.
//
// The kinds of fault take turns in proportion to FaultAction::turns, by Adams's method, which gives
// each kind one run before any kind gets a second. See: Balinski and Young, "Fair Representation".
std::vector<RunIndex> ExecutionOrder(const std::vector<RatedPlan>& plans, size_t count);

}  // namespace try_

#endif  // TRY_SEARCH_ORDER_H_

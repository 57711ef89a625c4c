// Orders the runs of a plan so that the likeliest bugs come first. The order follows from what the
// writes of the reference run do, and never from a name.
// See: "Order" in docs/internals/try-search.md

#ifndef TRY_SEARCH_ORDER_H_
#define TRY_SEARCH_ORDER_H_

#include <cstddef>
#include <cstdint>
#include <vector>

#include "try/search/planner.h"

namespace try_ {

// How likely a run is to show a bug. The levels follow the bugs of docs/found.md.
enum class Risk : uint8_t { kLow, kMedium, kHigh, kHighest };

struct RatedRun {
  RunKind kind;  // See KindOf.
  Risk risk;
  bool is_slow = false;  // Its risk is low, and it follows the other runs of that risk.
};

// Rates each of `runs`, which are the first faults of a plan for `reference`.
std::vector<RatedRun> Rate(const std::vector<PlannedRun>& runs, const Segment& reference,
                           SnapshotStore& snapshots);

// Returns the indexes of `runs` in the order in which to execute them. The riskiest run of each
// kind comes first, so that a prefix covers all kinds. The others follow by risk, with the kinds in
// turn.
std::vector<size_t> ExecutionOrder(const std::vector<RatedRun>& runs);

}  // namespace try_

#endif  // TRY_SEARCH_ORDER_H_

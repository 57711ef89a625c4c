// Divides a campaign among machines by the first fault of each history.
//
// Each shard executes its own reference runs, which may differ because of races. A first fault is
// therefore assigned by a hash of its label, not by its position, and `stopgap merge` checks that
// the shards together took a whole plan. See: docs/internals/try-search.md#shards

#ifndef TRY_SEARCH_SHARD_H_
#define TRY_SEARCH_SHARD_H_

#include <cstdint>
#include <set>
#include <string>

#include "try/sandbox/run.h"
#include "try/search/planner.h"

namespace try_ {

struct ShardOptions {
  uint32_t number = 1;  // From 1 to `count`.
  uint32_t count = 1;
};

class Shard {
 public:
  Shard() = default;  // Takes everything.
  // `second` is another execution of the reference run. This shard also takes the first faults that
  // `second` lacks, because the shard that they belong to may not plan them.
  Shard(ShardOptions options, const Planner& planner, const RunRecord& second,
        SnapshotStore& snapshots);

  // Returns whether this shard executes `request` after `before`, and records the decision. Every
  // shard executes the runs without faults.
  bool Takes(const History& before, const RunRequest& request);

  // The labels of the first faults that were planned so far.
  const std::set<std::string>& taken() const { return taken_; }
  const std::set<std::string>& left() const { return left_; }

 private:
  ShardOptions options_;
  std::set<std::string> recurring_, taken_, left_;
};

}  // namespace try_

#endif  // TRY_SEARCH_SHARD_H_

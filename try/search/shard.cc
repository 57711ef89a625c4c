#include "try/search/shard.h"

#include "base/hash.h"
#include "try/search/targets.h"

namespace try_ {

Shard::Shard(ShardOptions options, const Planner& planner, const RunRecord& second,
             SnapshotStore& snapshots)
    : options_(options) {
  for (const RunRequest& request : planner.RunsAfter({}, second))
    recurring_.insert(DescribedRun(request, second).fault_text);
  for (const Segment& crash :
       CrashesOf(WholeRun({.snapshot = planner.options().start}, second), snapshots)) {
    recurring_.insert(crash.crash_text);
  }
}

bool Shard::Takes(const History& before, const RunRequest& request) {
  const RunRequest& first = before.empty() ? request : before[0].request;
  std::string label;
  if (first.fault.kind != Fault::Kind::kNone) {
    label = DescribedRun(first, RunRecord()).fault_text;
  } else if (before.empty()) {
    return true;
  } else {
    label = (first.old_version ? "the old version runs; then " : "") + before[0].crash_text;
  }
  const bool takes =
      base::Hasher().Text(label).Finish().lo % options_.count + 1 == options_.number ||
      (!first.old_version && !recurring_.contains(label));
  (takes ? taken_ : left_).insert(label);
  return takes;
}

}  // namespace try_

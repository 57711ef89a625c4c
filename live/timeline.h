// Converts a history of `stopgap try` into the timeline format that reports render.

#ifndef LIVE_TIMELINE_H_
#define LIVE_TIMELINE_H_

#include <string>
#include <vector>

#include "live/cause.h"
#include "live/oracles/snapshot.h"
#include "model/engine/timeline.pb.h"

namespace live {

// Returns the writes and injected faults of every run in the result's history. The result's
// differences are attached to the last step.
model::Timeline TimelineOf(const RunResult& result, SnapshotStore& snapshots);

// Returns up to eight final lines of the controller's output in the history's last run.
std::vector<std::string> LastOutput(const RunResult& result);

}  // namespace live

#endif  // LIVE_TIMELINE_H_

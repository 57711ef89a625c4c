// Converts between the faults and crash points of a history and those of a schedule
// (schedule.proto).

#ifndef TRY_SEARCH_SCHEDULE_H_
#define TRY_SEARCH_SCHEDULE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "try/sandbox/run.h"
#include "try/search/schedule.pb.h"
#include "try/state/snapshot.h"

namespace try_ {

// Replaces the value of a Secret in all output. In a schedule's write, it matches any text.
inline constexpr char kRedactedSecret[] = "<redacted>";

// Returns the fault without the fields that depend on one execution or that only describe it.
Fault AsScheduled(Fault fault);

// Returns a schedule with only the runs of `history`, without their recordings.
schedule::Schedule ScheduleOf(const History& history, SnapshotStore& snapshots);

// Returns `runs`, which are those of a history of `campaign`, as a trigger.
schedule::Trigger TriggerOf(const schedule::Schedule& runs, const config::Campaign& campaign);

// Checks a run from a file, whose campaign has `steps` workload steps. Errors: InvalidArgument,
// "expected ...".
absl::Status CheckScheduledRun(const schedule::Run& run, size_t steps);

// Returns the fault of a valid run, without the snapshot of a stale state. `workload` has a label
// for each step.
Fault FaultOf(const schedule::Run& run, const std::vector<std::string>& workload);

}  // namespace try_

#endif  // TRY_SEARCH_SCHEDULE_H_

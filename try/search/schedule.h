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

// Returns a run with the version and the fault of `request`, and no other fields.
schedule::Run ScheduledStartOf(const RunRequest& request, SnapshotStore& snapshots);

// Returns the point at which the crashed `segment` ends. `targets` is TargetsOf its record.
schedule::CrashPoint CrashPointOf(const Segment& segment, const std::vector<WriteTarget>& targets);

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

// Returns the value of Segment::crash_text.
std::string Describe(const schedule::CrashPoint& crash);

}  // namespace try_

#endif  // TRY_SEARCH_SCHEDULE_H_

// Converts between the faults of a run and those of a schedule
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

// Returns the run as a schedule has it.
schedule::Run ScheduleOf(const RunRecord& run, SnapshotStore& snapshots);

// Returns `run`, which belongs to `campaign`, as a trigger.
schedule::Trigger TriggerOf(const schedule::Run& run, const config::Campaign& campaign);

// Checks the fault with this index of a run from a file, whose campaign has `steps` workload steps.
// Errors: InvalidArgument, "expected ...".
absl::Status CheckScheduledFault(const schedule::Run& run, int index, size_t steps);

// Returns valid faults with the descriptions of their steps. `workload` has a label for each step.
Faults WithStepLabels(Faults faults, const std::vector<std::string>& workload);

}  // namespace try_

#endif  // TRY_SEARCH_SCHEDULE_H_

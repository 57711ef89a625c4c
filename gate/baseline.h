// Implements --against: replays schedules with a known-good stopgap binary (the baseline) to find
// where this build behaves differently.

#ifndef GATE_BASELINE_H_
#define GATE_BASELINE_H_

#include <string>

#include "absl/status/statusor.h"
#include "engine/timeline.pb.h"
#include "reports/report.pb.h"

namespace gate {

// Returns whether `file` is an executable regular file.
bool IsProgram(const std::string& file);

// Runs `program replay` on the schedule in `file` and returns its detailed timeline. Returns an
// error if the program cannot run, rejects the schedule or writes another result version.
absl::StatusOr<engine::Timeline> BaselineTimeline(const std::string& program,
                                                  const std::string& file);

// Replays the text of a schedule in this process and returns its detailed timeline. Returns an
// error if the schedule or its scenario is invalid.
absl::StatusOr<engine::Timeline> DetailedTimeline(const std::string& schedule);

// Sets `baseline` on the first 20 causes, where `program` can replay them, and merges causes that
// diverge at the same point.
void CompareCauses(const std::string& program, reports::GateReport& report);

}  // namespace gate

#endif  // GATE_BASELINE_H_

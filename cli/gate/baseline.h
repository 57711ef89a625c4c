// Another build of this program: asked what it makes of a schedule, and the last one that was good.

#ifndef CLI_GATE_BASELINE_H_
#define CLI_GATE_BASELINE_H_

#include <string>

#include "absl/status/statusor.h"
#include "model/engine/timeline.pb.h"
#include "reports/report.pb.h"

namespace cli {

// Has `program` replay a schedule and returns what it told, in detail. Errors: NotFound when it
// cannot be run or does not know how; one line.
absl::StatusOr<model::Timeline> TimelineBy(const std::string& program, const std::string& schedule);

// The same by this build.
absl::StatusOr<model::Timeline> TimelineByThis(const std::string& schedule);

// Whether there is a program of this name that may be run.
bool IsProgram(const std::string& file);

// Returns the program that was the last to find everything readable in this clone; empty when there
// is none, or when it is this one.
std::string LastGoodBuild();

// From now on this program is that. Does nothing where there is no clone, nor, after a gate that
// was not `whole`, where another program is already.
void KeepAsLastGood(bool whole);

// Adds to each cause where `program` goes another way, and joins those that part at one place.
void CompareCauses(const std::string& program, reports::GateReport& report);

}  // namespace cli

#endif  // CLI_GATE_BASELINE_H_

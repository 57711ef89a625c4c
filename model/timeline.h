// A replayed path as a timeline: what happened, what each pass did at the door, what broke.

#ifndef MODEL_TIMELINE_H_
#define MODEL_TIMELINE_H_

#include <string>
#include <vector>

#include "model/engine/replay.h"
#include "model/engine/timeline.pb.h"
#include "sim/state/world.h"

namespace model {

// Returns the timeline, the same for the same path.
Timeline TimelineOf(const Replayed<sim::World>& replayed);

// The findings as a timeline has them.
std::vector<PropertyViolation> ViolationsOf(const std::vector<Finding>& findings, bool of_state);

// What a fresh process can read in this world: objects as JSON, a field a line, and logs.
std::vector<std::string> DescribeView(const sim::World& world);

// Each object that differs between the two, with what changed, a line a field.
std::vector<std::string> ChangedObjects(const sim::World& before, const sim::World& now);

// The lines of both that are in `world` and not in `before`, but for those that only tell a time.
std::vector<std::string> NewIn(const sim::World& world, const sim::World& before);

// What really happened: operations, executors, databases. One line each.
std::vector<std::string> DescribeTruth(const sim::World& world);

}  // namespace model

#endif  // MODEL_TIMELINE_H_

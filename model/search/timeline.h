// Converts replays of the simulator to Timeline protos, and formats simulator states as text.

#ifndef MODEL_SEARCH_TIMELINE_H_
#define MODEL_SEARCH_TIMELINE_H_

#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "engine/replay.h"
#include "engine/timeline.pb.h"
#include "sim/state/world.h"

namespace model {

// Returns the timeline of a replay, with generated names; see ShortNames. Deterministic.
engine::Timeline TimelineOf(const engine::Replayed<sim::World>& replayed);

// Returns "right after it creates job/a" for the label of a crash point or pause, such as "stop
// after job-created job/a". `events` are those of the pass up to there, or empty.
std::string DescribeMoment(absl::string_view label, const std::vector<engine::Event>& events);

// Converts findings to protos. Set `of_state` if they come from a state rather than a step.
std::vector<engine::PropertyViolation> ViolationsOf(const std::vector<engine::Finding>& findings,
                                                    bool of_state);

// Returns the state visible to a controller as lines: objects in JSON, logs and stale caches.
std::vector<std::string> DescribeView(const sim::World& world);

// Lists created, changed and deleted objects, with one line per changed field.
std::vector<std::string> ChangedObjects(const sim::World& before, const sim::World& now);

// Returns the lines of DescribeView and DescribeTruth that are new in `world`, except timestamps.
std::vector<std::string> NewIn(const sim::World& world, const sim::World& before);

// Returns the ground truth, with one line per operation, executor, database and approval.
std::vector<std::string> DescribeTruth(const sim::World& world);

}  // namespace model

#endif  // MODEL_SEARCH_TIMELINE_H_

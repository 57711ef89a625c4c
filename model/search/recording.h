// Records a path of the search as a schedule.

#ifndef MODEL_SEARCH_RECORDING_H_
#define MODEL_SEARCH_RECORDING_H_

#include <cstdint>
#include <string>

#include "engine/schedule.h"
#include "engine/timeline.pb.h"
#include "model/search/workbench.h"

namespace model {

// A violated property and the shortest schedule that reproduces it.
struct Violation {
  Property property{};
  std::string text;
  uint32_t faults = 0;
  engine::Schedule schedule;
  engine::Timeline timeline;
};

// Builds the schedule for `path`. `violates` is "PROPERTY: message" or empty.
engine::Schedule Recorded(const LoadedScenario& scenario, const CheckOptions& options,
                          const engine::Path& path, std::string violates);

// Replays `path`, which leads to `violation`, and fills in its schedule and timeline. Gives its
// text the timeline's short names. If a restarted manager commits the violation and the running one
// does too, the schedule ends with that pass.
void AddSchedule(const LoadedScenario& scenario, const CheckOptions& options,
                 OperatorSystem& system, const engine::Path& path, Violation& violation);

}  // namespace model

#endif  // MODEL_SEARCH_RECORDING_H_

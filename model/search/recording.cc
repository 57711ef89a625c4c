#include "model/search/recording.h"

#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "engine/replay.h"
#include "lifecycle/api/json.h"
#include "model/search/replay_description.h"
#include "model/search/timeline.h"
#include "model/search/walk.h"

namespace model {
namespace {

// Returns the last step's first violation of `property`, or null.
const engine::PropertyViolation* ViolationAtTheEnd(const engine::Timeline& timeline,
                                                   Property property) {
  if (timeline.steps().empty()) return nullptr;
  for (const engine::PropertyViolation& violation : timeline.steps().rbegin()->violations()) {
    if (violation.property() == InfoOf(property).name) return &violation;
  }
  return nullptr;
}

// The search tries a restart in every state, so it meets most bugs first in a restarted manager.
// Returns `path`, which ends in `last`, with a pass of the running manager that has the very
// violation `found`. Returns nullopt if there is no such pass.
std::optional<engine::Path> WithoutTheRestart(OperatorSystem& system, const engine::Path& path,
                                              const sim::World& last, const Violation& found) {
  std::vector<OperatorSystem::Step> steps;
  system.Steps(last, steps);
  for (const OperatorSystem::Step& step : steps) {
    if (!step.pass) continue;
    engine::Path longer = path;
    longer.entries.push_back(PathOf(system, last, {{.step = step}}).entries.front());
    const engine::Timeline timeline = TimelineOf(engine::Replay(system, longer));
    const engine::PropertyViolation* violation = ViolationAtTheEnd(timeline, found.property);
    const bool is_in_the_pass = violation != nullptr && violation->event() >= 0;
    if (is_in_the_pass && violation->text() == lifecycle::api::WithShortDigests(found.text))
      return longer;
  }
  return std::nullopt;
}

}  // namespace

engine::Schedule Recorded(const LoadedScenario& scenario, const CheckOptions& options,
                          const engine::Path& path, std::string violates) {
  engine::Schedule schedule;
  schedule.scenario = scenario.path;
  schedule.scenario_sha256 = scenario.sha256;
  schedule.scenario_lines = scenario.lines;
  schedule.design = options.design.name;
  if (options.exact) schedule.options.emplace_back("exact", "true");
  schedule.violates = std::move(violates);
  schedule.path = path;
  return schedule;
}

void AddSchedule(const LoadedScenario& scenario, const CheckOptions& options,
                 OperatorSystem& system, const engine::Path& path, Violation& violation) {
  const std::string violates = absl::StrCat(InfoOf(violation.property).name, ": ", violation.text);
  const engine::Replayed<sim::World> replayed = engine::Replay(system, path);
  KnownFutures futures;
  ReplayDescription description = DescribeReplay(system, replayed, violation.property, futures);
  const auto* shown = ViolationAtTheEnd(description.timeline, violation.property);
  if (shown != nullptr && shown->after_restart()) {
    if (const auto longer = WithoutTheRestart(system, path, *replayed.last(), violation))
      return AddSchedule(scenario, options, system, *longer, violation);
  }
  description.names.Shorten(description.timeline);
  violation.timeline = std::move(description.timeline);
  violation.text = description.names.Shorten(violation.text);
  violation.schedule = Recorded(scenario, options, path, violates);
}

}  // namespace model

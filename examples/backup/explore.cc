#include "examples/backup/explore.h"

#include "absl/strings/str_cat.h"
#include "engine/explorer.h"
#include "engine/replay.h"
#include "examples/backup/system.h"

namespace backup {

namespace {

const char* EndedIn(engine::Ended ended) {
  if (ended == engine::Ended::kExhaustive) return "any number of faults";
  return ended == engine::Ended::kFaultBound ? "complete within the fault bound" : "incomplete";
}

}  // namespace

Found Explore(const Scenario& scenario) {
  BackupSystem system(scenario);
  engine::ExploreOptions options;
  if (scenario.faults_max() > 0) options.faults_max = scenario.faults_max();
  options.recovery_property = kEveryCopyIsMade;
  options.spin_property = kEveryCopyIsMade;
  // A bug that repeats a copy makes the state space infinite.
  options.states_max = 100'000;
  engine::Explorer<BackupSystem> explorer(system, options);
  const engine::Exploration exploration = explorer.Explore();
  Found found;
  for (uint32_t property = 0; property < kPropertyCount; ++property) {
    const auto& first = exploration.properties[property].first;
    if (!first) continue;
    found.holds = false;
    absl::StrAppend(&found.text, "VIOLATION  ", PropertyName(property), "\n");
    const engine::Path path = explorer.PathTo(*first);
    for (const engine::PathEntry& entry : path.entries) {
      absl::StrAppend(&found.text, "  ", entry.step);
      for (const engine::Choice& choice : entry.choices) {
        absl::StrAppend(&found.text, "; ", choice.label, " ", choice.meaning);
      }
      if (entry.crash_point.ordinal > 0)
        absl::StrAppend(&found.text, "; ", entry.crash_point.label);
      absl::StrAppend(&found.text, "\n");
    }
    for (const auto& step : engine::Replay(system, path).steps) {
      for (const engine::Finding& finding : step.state_findings) {
        if (finding.property == property) absl::StrAppend(&found.text, "  ", finding.text, "\n");
      }
    }
  }
  absl::StrAppend(&found.text, exploration.statistics.states, " states, ",
                  exploration.statistics.crash_points, " stops, ", EndedIn(exploration.ended),
                  "\n");
  return found;
}

}  // namespace backup

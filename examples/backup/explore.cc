#include "examples/backup/explore.h"

#include "absl/strings/str_cat.h"
#include "examples/backup/system.h"
#include "model/engine/explorer.h"
#include "model/engine/replay.h"

namespace backup {

namespace {

const char* EndedIn(model::Ended ended) {
  if (ended == model::Ended::kExhaustive) return "any number of faults";
  return ended == model::Ended::kFaultBound ? "complete within the fault bound" : "incomplete";
}

}  // namespace

Found Explore(const Scenario& scenario) {
  BackupSystem system(scenario);
  model::ExploreOptions options;
  if (scenario.faults_max() > 0) options.faults_max = scenario.faults_max();
  options.recovery_property = kEveryCopyIsMade;
  options.spin_property = kEveryCopyIsMade;
  // A bug that repeats a copy makes the state space infinite.
  options.states_max = 100'000;
  model::Explorer<BackupSystem> explorer(system, options);
  const model::Exploration exploration = explorer.Explore();
  Found found;
  for (uint32_t property = 0; property < kPropertyCount; ++property) {
    const auto& first = exploration.properties[property].first;
    if (!first) continue;
    found.holds = false;
    absl::StrAppend(&found.text, "VIOLATION  ", PropertyName(property), "\n");
    const model::Path path = explorer.PathTo(*first);
    for (const model::PathEntry& entry : path.entries) {
      absl::StrAppend(&found.text, "  ", entry.step);
      for (const model::Choice& choice : entry.choices) {
        absl::StrAppend(&found.text, "; ", choice.label, " ", choice.meaning);
      }
      if (entry.crash_point.ordinal > 0)
        absl::StrAppend(&found.text, "; ", entry.crash_point.label);
      absl::StrAppend(&found.text, "\n");
    }
    for (const auto& step : model::Replay(system, path).steps) {
      for (const model::Finding& finding : step.state_findings) {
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

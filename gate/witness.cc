#include "gate/witness.h"

#include <cstdio>

#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "gate/explore.h"
#include "model/catalog/writes.h"
#include "model/search/witness.h"
#include "reports/render/timeline.h"

namespace gate {
namespace {

// "schema-node-lost-outcome-Partial.schedule".
std::string FileNameOf(const std::string& scenario, const std::string& goal) {
  std::string name = absl::StrCat(scenario, "-", goal);
  for (char& c : name) {
    if (!absl::ascii_isalnum(c) && c != '-') c = '-';
  }
  return absl::StrCat(name, ".schedule");
}

// Prints the schedule's timeline and saves the schedule in `directory`.
absl::Status ShowAndSave(const model::LoadedScenario& scenario, const engine::Schedule& schedule,
                         const std::string& directory, const std::string& goal) {
  const std::string file = absl::StrCat(directory, "/", FileNameOf(scenario.name, goal));
  const std::string text = engine::FormatSchedule(schedule);
  ASSIGN_OR_RETURN(const engine::ScheduleFile parsed, engine::ParseSchedule(text, file));
  ASSIGN_OR_RETURN(const model::ReplayResult result, model::ReplaySchedule(scenario, parsed, {}));
  std::fputs(reports::TimelineText(result.timeline).c_str(), stdout);
  RETURN_IF_ERROR(base::WriteFile(file, text));
  std::printf("  replay  %s\n", base::ReplayCommand(file).c_str());
  return absl::OkStatus();
}

// Shows two histories with different outcomes that the controller cannot distinguish.
absl::StatusOr<int> ShowUnknownOutcome(const model::LoadedScenario& scenario,
                                       const model::CheckOptions& options,
                                       const std::string& directory) {
  ASSIGN_OR_RETURN(const auto found, model::FindAmbiguousHistories(scenario, options));
  for (size_t at = 0; at < found.histories.size(); ++at) {
    const auto& history = found.histories[at];
    std::printf("%shistory %zu of a run with an unknown outcome: %s\n", at == 0 ? "" : "\n", at + 1,
                history.end.c_str());
    RETURN_IF_ERROR(ShowAndSave(scenario, history.schedule, directory,
                                absl::StrCat("unknown-outcome-", at + 1)));
  }
  if (!found.histories.empty()) return base::kExitOk;
  const bool complete = engine::IsComplete(found.ended);
  std::printf("%s: found no two indistinguishable histories with an unknown outcome%s\n",
              scenario.name.c_str(), complete ? "" : " before a limit");
  return complete ? base::kExitFailed : base::kExitIncomplete;
}

}  // namespace

absl::StatusOr<int> RunWitness(const WitnessOptions& options) {
  std::vector<std::string> goals = options.goals;
  for (std::string& goal : goals) {
    if (model::WriteByName(goal)) goal = absl::StrCat("write ", goal);
  }
  ASSIGN_OR_RETURN(const auto scenarios, ScenariosNamed({options.scenario}));
  if (scenarios.size() != 1)
    return base::UsageError("expected one scenario, but ", scenarios.size(), " match");
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  const model::LoadedScenario& scenario = scenarios[0];
  model::CheckOptions check;
  ASSIGN_OR_RETURN(check.design, model::DesignByName(options.design));
  check.faults_max = options.faults_max;
  check.follow_replanning = true;

  if (goals == std::vector<std::string>{"unknown-outcome"}) {
    return ShowUnknownOutcome(scenario, check, options.schedule_dir);
  }
  ASSIGN_OR_RETURN(const model::Witness witness, model::FindWitness(scenario, check, goals));
  if (witness.schedule) {
    RETURN_IF_ERROR(
        ShowAndSave(scenario, *witness.schedule, options.schedule_dir, absl::StrJoin(goals, "-")));
    return base::kExitOk;
  }
  const bool complete = engine::IsComplete(witness.ended);
  std::string after =
      witness.reached == 0 ? "" : absl::StrCat(" after \"", goals[witness.reached - 1], "\"");
  if (witness.ended == engine::Ended::kFaultBound) {
    absl::StrAppend(&after, " with --faults-max ", witness.faults_max);
  }
  std::printf("%s: \"%s\" %s%s\n", scenario.name.c_str(), goals[witness.reached].c_str(),
              complete ? "is never reached" : "was not reached before a limit", after.c_str());
  return complete ? base::kExitFailed : base::kExitIncomplete;
}

}  // namespace gate

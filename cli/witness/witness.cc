// `stopgap witness SCENARIO GOAL`: the shortest way to something that a scenario reaches.

#include "model/witness.h"

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "cli/arguments.h"
#include "cli/common/command.h"
#include "cli/gate/explore.h"
#include "base/files.h"
#include "model/check.h"
#include "model/engine/schedule.h"
#include "model/passes/writes.h"
#include "reports/render/timeline.h"

namespace cli {
namespace {

constexpr char kWitnessUsage[] =
    "stopgap witness SCENARIO GOAL...: show the shortest way to something that a scenario reaches\n"
    "\n"
    "Of several goals each is reached in the same run, one after the other.\n"
    "\n"
    "  GOAL             a durable write, such as dispatch-mark; or what scenarios name under\n"
    "                   `reaches`: \"verdict adopt\", \"step kill\", \"act suspend\", \"phase "
    "InSync\",\n"
    "                   \"outcome Partial\"; or \"doubt\": two ways to what looks the same, where "
    "a "
    "run\n"
    "                   is unknown and really ended differently\n"
    "  --faults-max N   the last layer of faults, instead of the scenario's\n"
    "  --save FOLDER    where its schedule is saved for replay (default: schedules)\n"
    "\n"
    "Exit codes: 0 it is reached; 1 it never is; 2 the input was wrong; 3 a limit came first.\n";

// "schema-node-lost-outcome-Partial.schedule".
std::string FileNameOf(const std::string& scenario, const std::string& goal) {
  std::string name = absl::StrCat(scenario, "-", goal);
  for (char& c : name) {
    if (!absl::ascii_isalnum(c) && c != '-') c = '-';
  }
  return absl::StrCat(name, ".schedule");
}

// Saves the schedule and prints what running it again shows.
int Show(const model::LoadedScenario& scenario, const model::Schedule& schedule,
         const std::string& file) {
  const std::string text = model::FormatSchedule(schedule);
  const absl::StatusOr<model::ScheduleFile> read = model::ParseSchedule(text, file);
  if (!read.ok()) return Refuse(std::string(read.status().message()));
  const absl::StatusOr<model::ReplayResult> replayed = model::ReplaySchedule(scenario, *read, {});
  if (!replayed.ok()) return Refuse(std::string(replayed.status().message()));
  std::fputs(reports::TimelineText(replayed->timeline).c_str(), stdout);
  const absl::Status saved = WriteFile(file, text);
  if (!saved.ok()) return Refuse(std::string(saved.message()));
  std::fprintf(stdout, "  replay  %s replay %s\n", Program().c_str(), file.c_str());
  return kAllReadable;
}

// Shows both histories of a doubt that is earned.
int ShowDoubt(const model::LoadedScenario& scenario, const model::CheckOptions& options,
              const std::string& folder) {
  const absl::StatusOr<model::EarnedDoubt> doubt = model::FindEarnedDoubt(scenario, options);
  if (!doubt.ok()) return Refuse(std::string(doubt.status().message()));
  for (size_t at = 0; at < doubt->histories.size(); ++at) {
    const model::DoubtedHistory& history = doubt->histories[at];
    std::fprintf(stdout, "%shistory %zu of a run that nobody can account for: %s\n",
                 at == 0 ? "" : "\n", at + 1, history.end.c_str());
    const std::string file =
        absl::StrCat(folder, "/", FileNameOf(scenario.name, absl::StrCat("doubt-", at + 1)));
    if (const int code = Show(scenario, history.schedule, file); code != kAllReadable) return code;
  }
  if (!doubt->histories.empty()) return kAllReadable;
  const bool complete = model::IsComplete(doubt->ended);
  std::fprintf(stdout, "%s: no two histories look the same where a run is unknown%s\n",
               scenario.name.c_str(), complete ? "" : ", before a limit");
  return complete ? kUnreadableWindow : kLimitReached;
}

}  // namespace

int ShowWitness(const std::vector<std::string>& words) {
  const absl::StatusOr<Arguments> arguments = Arguments::Parse(
      words, {.with_value = {"--faults-max", "--save"}, .without_value = {"--help"}});
  if (!arguments.ok()) return Refuse(std::string(arguments.status().message()));
  if (arguments->Has("--help")) {
    std::fputs(kWitnessUsage, stdout);
    return kAllReadable;
  }
  if (arguments->rest().size() < 2) {
    return Refuse(
        "expected a scenario and a goal, such as: witness schema-always \"phase InSync\"");
  }
  std::vector<std::string> goals(arguments->rest().begin() + 1, arguments->rest().end());
  // A durable write needs no word before it.
  for (std::string& goal : goals) {
    if (model::WriteByName(goal)) goal = absl::StrCat("write ", goal);
  }
  const auto scenarios = ScenariosNamed({arguments->rest()[0]});
  if (!scenarios.ok()) return Refuse(std::string(scenarios.status().message()));
  if (scenarios->size() != 1) return Refuse("expected one scenario; a witness is of one run");
  model::CheckOptions options;
  const auto faults_max = arguments->Number("--faults-max", 1000);
  if (!faults_max.ok()) return Refuse(std::string(faults_max.status().message()));
  if (*faults_max) options.faults_max = static_cast<uint32_t>(**faults_max);

  const std::string folder = arguments->Get("--save").value_or("schedules");
  if (absl::Status may = MayWriteInto(folder); !may.ok()) return Refuse(std::string(may.message()));

  const model::LoadedScenario& scenario = (*scenarios)[0];
  if (goals == std::vector<std::string>{"doubt"}) return ShowDoubt(scenario, options, folder);
  const absl::StatusOr<model::Witness> witness = model::FindWitness(scenario, options, goals);
  if (!witness.ok()) return Refuse(std::string(witness.status().message()));
  if (witness->schedule) {
    return Show(scenario, *witness->schedule,
                absl::StrCat(folder, "/", FileNameOf(scenario.name, absl::StrJoin(goals, "-"))));
  }
  const bool complete = model::IsComplete(witness->ended);
  const std::string after =
      witness->reached == 0 ? "" : absl::StrCat(" after \"", goals[witness->reached - 1], "\"");
  std::fprintf(stdout, "%s: \"%s\" %s%s\n", scenario.name.c_str(), goals[witness->reached].c_str(),
               complete ? "is never reached" : "was not reached before a limit", after.c_str());
  return complete ? kUnreadableWindow : kLimitReached;
}

}  // namespace cli

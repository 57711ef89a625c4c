#include "gate/baseline.h"

#include <unistd.h>

#include <filesystem>
#include <optional>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "base/temp_directory.h"
#include "engine/schedule.h"
#include "gate/explore.h"
#include "model/check.h"
#include "reports/gate/causes.h"
#include "reports/gate/difference.h"
#include "reports/result.h"

namespace gate {
namespace {

// Returns a cause's schedule. For a liveness violation the cycle is appended, because the builds
// may diverge only there.
std::string WholeSchedule(const reports::CauseReport& cause) {
  const engine::Cycle& cycle = cause.timeline().cycle();
  absl::StatusOr<engine::ScheduleFile> file = engine::ParseSchedule(cause.schedule(), "schedule");
  if (cycle.property().empty() || !file.ok()) return cause.schedule();
  engine::Schedule& schedule = file->schedule;
  for (const auto* steps : {&cycle.stem(), &cycle.loop()}) {
    for (const engine::TimelineStep& step : *steps) {
      schedule.path.entries.push_back(
          {.step = step.step(), .choices = {}, .crash_point = {}, .key = {}});
      schedule.parts.emplace_back();
    }
  }
  return engine::FormatSchedule(schedule);
}

}  // namespace

bool IsProgram(const std::string& file) {
  std::error_code error;
  return std::filesystem::is_regular_file(file, error) && access(file.c_str(), X_OK) == 0;
}

absl::StatusOr<engine::Timeline> BaselineTimeline(const std::string& program,
                                                  const std::string& file) {
  const base::TempDirectory directory;
  if (directory.name().empty())
    return base::UsageError("cannot create a directory in /dev/shm or /tmp");
  const std::string output = directory.name() + "/replay.json";
  const std::string path = std::filesystem::path(".") / program;  // Never search PATH.
  ASSIGN_OR_RETURN(const pid_t pid, base::Spawn({path, "replay", file, "--json", output}));
  const int code = base::Wait(pid).code;
  const absl::StatusOr<std::string> json = base::ReadFile(output);
  if (!json.ok())
    return base::UsageError(program, ": cannot replay this schedule (exit code ", code, ")");
  const absl::StatusOr<reports::Result> result = reports::ParseResult(*json);
  if (!result.ok()) return base::UsageError(program, ": ", result.status().message());
  return result->replay().timeline();
}

absl::StatusOr<engine::Timeline> DetailedTimeline(const std::string& schedule) {
  ASSIGN_OR_RETURN(const engine::ScheduleFile file, engine::ParseSchedule(schedule, "schedule"));
  ASSIGN_OR_RETURN(const model::LoadedScenario scenario, ScenarioOf(file));
  ASSIGN_OR_RETURN(model::ReplayResult result,
                   model::ReplaySchedule(scenario, file, {.step = std::nullopt, .detailed = true}));
  return std::move(result.timeline);
}

void CompareCauses(const std::string& program, reports::GateReport& report) {
  // Bounds the number of subprocesses.
  constexpr int kComparedMax = 20;
  const base::TempDirectory directory;
  if (directory.name().empty()) return;
  const std::string file = absl::StrCat(directory.name(), "/cause.schedule");
  for (reports::CauseReport& cause : *report.mutable_causes()) {
    const std::string schedule = WholeSchedule(cause);
    if (cause.number() > kComparedMax || !base::WriteFile(file, schedule).ok()) break;
    const absl::StatusOr<engine::Timeline> other = BaselineTimeline(program, file);
    if (!other.ok()) {
      base::Warn(other.status().message());
      continue;
    }
    const absl::StatusOr<engine::Timeline> mine = DetailedTimeline(schedule);
    if (!mine.ok()) continue;
    if (const auto difference = reports::FirstDifference(*other, *mine)) {
      *cause.mutable_baseline() = *difference;
    }
  }
  reports::JoinCauses(report);
}

}  // namespace gate

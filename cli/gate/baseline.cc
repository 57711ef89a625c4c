#include "cli/gate/baseline.h"

#include <fcntl.h>
#include <spawn.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cerrno>
#include <filesystem>
#include <optional>
#include <system_error>
#include <vector>

#include "absl/strings/str_cat.h"
#include "cli/common/command.h"
#include "base/files.h"
#include "cli/common/temp_directory.h"
#include "model/check.h"
#include "model/engine/schedule.h"
#include "reports/causes.h"
#include "reports/difference.h"
#include "reports/render/terminal.h"

extern char** environ;

namespace cli {
namespace {

namespace fs = std::filesystem;

// Runs a program to its end, unheard. Returns its exit code; -1: it could not be run.
int RunUnheard(const std::vector<std::string>& command) {
  std::vector<char*> words;
  for (const std::string& word : command) words.push_back(const_cast<char*>(word.c_str()));
  words.push_back(nullptr);
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  for (const int descriptor : {STDOUT_FILENO, STDERR_FILENO}) {
    posix_spawn_file_actions_addopen(&files, descriptor, "/dev/null", O_WRONLY, 0);
  }
  pid_t pid = -1;
  const bool runs = posix_spawn(&pid, words[0], &files, nullptr, words.data(), environ) == 0;
  posix_spawn_file_actions_destroy(&files);
  if (!runs) return -1;
  int status = 0;
  while (waitpid(pid, &status, 0) < 0 && errno == EINTR) {
  }
  return WIFEXITED(status) ? WEXITSTATUS(status) : -1;
}

fs::path GoodPath() { return fs::path(Root()) / ".stopgap" / "last-good"; }

}  // namespace

absl::StatusOr<model::Timeline> TimelineBy(const std::string& program,
                                           const std::string& schedule) {
  const WorkFolder folder;
  if (folder.name().empty()) return absl::NotFoundError("there is no room in /dev/shm or /tmp");
  const std::string told = absl::StrCat(folder.name(), "/replay.json");
  const int code = RunUnheard({program, "replay", schedule, "--json", told});
  if (code < 0) return absl::NotFoundError(absl::StrCat(program, ": cannot be run"));
  const absl::StatusOr<std::string> json = ReadFile(told);
  if (!json.ok()) {
    return absl::NotFoundError(
        absl::StrCat(program, ": does not replay this schedule: it ended with ", code));
  }
  const absl::StatusOr<reports::ReplayReport> report = reports::ReplayReportOf(*json);
  if (!report.ok()) {
    return absl::NotFoundError(absl::StrCat(program, ": ", report.status().message()));
  }
  return report->timeline();
}

absl::StatusOr<model::Timeline> TimelineByThis(const std::string& schedule) {
  const absl::StatusOr<model::ScheduleFile> file = model::ParseSchedule(schedule, "schedule");
  if (!file.ok()) return file.status();
  const absl::StatusOr<model::LoadedScenario> scenario =
      model::LoadNamedScenario(absl::StrCat(Root(), "/scenarios"),
                               std::filesystem::path(file->schedule.scenario).stem().string());
  if (!scenario.ok()) return scenario.status();
  absl::StatusOr<model::ReplayResult> result =
      model::ReplaySchedule(*scenario, *file, {.step = std::nullopt, .detailed = true});
  if (!result.ok()) return result.status();
  return std::move(result->timeline);
}

bool IsProgram(const std::string& file) {
  std::error_code error;
  return fs::is_regular_file(file, error) && access(file.c_str(), X_OK) == 0;
}

std::string LastGoodBuild() {
  std::error_code error;
  const fs::path good = GoodPath();
  if (!fs::exists(good, error) || fs::equivalent(good, "/proc/self/exe", error)) return "";
  return fs::absolute(good, error).string();
}

void KeepAsLastGood(bool whole) {
  std::error_code error;
  const fs::path good = GoodPath();
  if (!fs::is_directory(good.parent_path(), error)) return;
  if (!whole && fs::exists(good, error)) return;
  if (fs::equivalent(good, "/proc/self/exe", error)) return;
  const fs::path self = fs::read_symlink("/proc/self/exe", error);
  const fs::path made = absl::StrCat(good.string(), ".", getpid());
  fs::create_hard_link(self, made, error);
  if (error) fs::copy_file(self, made, fs::copy_options::overwrite_existing, error);
  if (!error) fs::rename(made, good, error);
  if (error) fs::remove(made, error);
}

namespace {

// The schedule of a cause; of a run that never comes to rest also what it does for ever, since two
// builds may part there only.
std::string WholeSchedule(const reports::CauseReport& cause) {
  const model::Cycle& cycle = cause.timeline().cycle();
  absl::StatusOr<model::ScheduleFile> file = model::ParseSchedule(cause.schedule(), "schedule");
  if (cycle.property().empty() || !file.ok()) return cause.schedule();
  model::Schedule& schedule = file->schedule;
  for (const auto* steps : {&cycle.stem(), &cycle.loop()}) {
    for (const model::TimelineStep& step : *steps) {
      schedule.path.entries.push_back(
          {.step = step.step(), .choices = {}, .crash_point = {}, .key = {}});
      schedule.parts.emplace_back();
    }
  }
  return model::FormatSchedule(schedule);
}

}  // namespace

void CompareCauses(const std::string& program, reports::GateReport& report) {
  // The first ones have to be mended first anyway.
  constexpr int kComparedMax = 20;
  const WorkFolder folder;
  const std::string file = absl::StrCat(folder.name(), "/cause.schedule");
  for (reports::CauseReport& cause : *report.mutable_causes()) {
    const std::string schedule = WholeSchedule(cause);
    if (cause.number() > kComparedMax || !WriteFile(file, schedule).ok()) break;
    const absl::StatusOr<model::Timeline> other = TimelineBy(program, file);
    if (!other.ok()) continue;
    const absl::StatusOr<model::Timeline> mine = TimelineByThis(schedule);
    if (!mine.ok()) continue;
    if (const auto difference = reports::FirstDifference(*other, *mine)) {
      *cause.mutable_last_good() = *difference;
    }
  }
  reports::JoinCauses(report);
}

}  // namespace cli

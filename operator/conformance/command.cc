#include "operator/conformance/command.h"

#include <unistd.h>

#include <cstdio>
#include <filesystem>
#include <string>

#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/component.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "base/temp_directory.h"
#include "operator/conformance/live_replay.h"

namespace conformance {
namespace {

void ShowProgress(size_t done, size_t all) {
  if (isatty(STDERR_FILENO)) std::fprintf(stderr, "\r\033[Klive: step %zu of %zu", done + 1, all);
}

void PrintEnd(const LiveResult& result) {
  const std::string where = result.entry ? absl::StrCat("step ", *result.entry) : "setup";
  std::printf("\n%s at %s: %s\n",
              result.outcome == LiveResult::Outcome::kDiverges ? "DIVERGENCE" : "NOT DONE",
              where.c_str(), result.label.c_str());
  for (const absl::string_view line : absl::StrSplit(result.explanation, '\n', absl::SkipEmpty())) {
    std::printf("  %s\n", std::string(line).c_str());
  }
  if (!result.manager_log.empty()) std::puts("  the manager's last output");
  for (const std::string& line : result.manager_log) std::printf("    %s\n", line.c_str());
}

}  // namespace

absl::StatusOr<int> RunLiveReplay(const model::LoadedScenario& scenario,
                                  const engine::ScheduleFile& file, int simulated_code) {
  const base::TempDirectory temporary;
  if (temporary.name().empty()) return base::UsageError("cannot create a temporary directory");
  Installation installation;
  installation.source = std::filesystem::absolute(base::Root());
  installation.temporary = temporary.name();
  installation.assets = base::GetEnv("KUBEBUILDER_ASSETS");
  std::fflush(stdout);
  ASSIGN_OR_RETURN(installation.ptah, base::Component("ptah"));
  ASSIGN_OR_RETURN(installation.sandbox, base::Component("sandbox"));
  ASSIGN_OR_RETURN(installation.tracer, base::Component("tracer"));
  if (installation.assets.empty()) {
    ASSIGN_OR_RETURN(installation.assets, base::Component("kubernetes"));
  }
  base::Warn("repeating the run with the manager, kube-apiserver and PostgreSQL");
  const volatile std::sig_atomic_t* interrupted = base::InstallInterruptHandler();
  const absl::StatusOr<LiveResult> result =
      ReplayLive(scenario, file, installation, [&](size_t done, size_t all) {
        ShowProgress(done, all);
        return *interrupted == 0;
      });
  if (isatty(STDERR_FILENO)) std::fputs("\r\033[K", stderr);
  if (*interrupted != 0) {
    base::Warn("interrupted");
    return base::kExitIncomplete;
  }
  RETURN_IF_ERROR(result.status());

  if (result->outcome != LiveResult::Outcome::kAgrees) PrintEnd(*result);
  std::printf("\ncompared: %zu steps with setup, %zu writes, %zu %s\n", result->steps,
              result->writes, result->crashes, result->crashes == 1 ? "crash" : "crashes");
  switch (result->outcome) {
    case LiveResult::Outcome::kAgrees:
      std::puts("live: agrees with the simulator");
      return simulated_code;
    case LiveResult::Outcome::kDiverges:
      std::puts("live: diverges from the simulator");
      return base::kExitDiverged;
    case LiveResult::Outcome::kUnsupported:
      std::puts("live: incomplete, because a step cannot be done live");
      return base::kExitIncomplete;
  }
  return base::kExitUsage;
}

}  // namespace conformance

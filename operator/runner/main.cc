// The reference runner. See docs/operator.md#the-reference-runner.

#include <cstdio>
#include <string>

#include "lifecycle/api/frame.h"
#include "lifecycle/api/names.h"
#include "operator/runner/report.h"
#include "operator/runner/supervisor.h"

namespace ptah_runner {
namespace {

constexpr char kUsage[] = R"(Usage: ptah-runner

Performs the operation of one Ptah Job on PostgreSQL, and prints its result frame. It exists to test
the operator and is not a replacement for Ptah.

It reads the Job's PTAH_* environment variables, and these paths:
  PTAH_REGISTRY_DIR  artifacts, as REPOSITORY/TAG/FILE (default: /ptah/registry)
  PTAH_PLAN_DIR      the mounted plan (default: /ptah/plan)
  TERMINATION_LOG    the termination message (default: /dev/termination-log)

Exit codes: 0 success; 1 the frame has an error; 2 invalid usage.
)";

int Run(const Settings& settings) {
  const api::FramePayload frame = Supervise(settings);
  std::fputs(api::RenderFrame(frame).c_str(), stdout);
  std::fflush(stdout);
  if (settings.operation == api::runner_operation::kMigrationApply) {
    // The file is a mount point, so it cannot be replaced by renaming.
    FILE* log = std::fopen(settings.termination_log.c_str(), "w");
    if (log == nullptr || std::fputs(SummaryOf(frame).c_str(), log) < 0 || std::fclose(log) != 0) {
      std::perror(settings.termination_log.c_str());
    }
  }
  return frame.has_error() ? 1 : 0;
}

}  // namespace
}  // namespace ptah_runner

int main(int argc, char** argv) {
  const ptah_runner::Settings settings = ptah_runner::SettingsFromEnvironment();
  if (argc == 1 && !settings.operation.empty()) return ptah_runner::Run(settings);
  const bool wants_help = argc == 2 && std::string(argv[1]) == "--help";
  std::fputs(ptah_runner::kUsage, wants_help ? stdout : stderr);
  return wants_help ? 0 : 2;
}

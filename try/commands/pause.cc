#include "try/commands/pause.h"

#include <poll.h>

#include <cstdio>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/temp_directory.h"
#include "try/search/timeline.h"

namespace try_ {

absl::Status PauseAt(uint32_t step, const RunRecord& run, Session& session, const Output& output) {
  if (session.was_interrupted()) return absl::OkStatus();
  const std::vector<HistoryStep> steps = StepsOf(run, session.snapshots());
  if (step >= steps.size())
    return base::UsageError("--pause-at: expected 0 to ", steps.size() - 1, ", got ", step);
  ASSIGN_OR_RETURN(const std::string kubeconfig, session.pool().Pause(steps[step].snapshot));
  const base::TempDirectory directory;  // Only this user can read it.
  if (directory.name().empty()) return base::UsageError(base::TempDirectory::FailureText());
  const std::string file = directory.name() + "/kubeconfig";
  RETURN_IF_ERROR(base::WriteFile(file, kubeconfig));
  output.Print(absl::StrCat("\nPaused after step ", step, " (", steps[step].actor, ": ",
                            steps[step].label,
                            "). No controller is running. In another terminal:\n\n"));
  std::printf(
      "    export KUBECONFIG=%s\n    kubectl get all --all-namespaces\n\nPress Ctrl-C to stop.\n",
      file.c_str());
  std::fflush(stdout);
  while (!session.was_interrupted()) poll(nullptr, 0, /*timeout=*/200);
  return absl::OkStatus();
}

}  // namespace try_

#include "try/commands/record.h"

#include <sys/wait.h>
#include <unistd.h>

#include <csignal>
#include <cstdio>
#include <filesystem>
#include <map>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "reports/result.h"
#include "try/commands/check.h"
#include "try/commands/tester.h"
#include "try/config/edit.h"
#include "try/config/yaml.h"

namespace try_ {
namespace {

using Changes = std::vector<protocol::Recorded>;

// Runs the client to its end, and returns whether it has succeeded.
absl::StatusOr<bool> RunClient(std::vector<std::string> command, WorkerPool& pool,
                               Changes& changes) {
  ASSIGN_OR_RETURN(const std::string kubeconfig, pool.StartRecording());
  ClearProgress();
  const base::TempDirectory directory;  // Only this user can read it.
  RETURN_IF_ERROR(base::WriteFile(directory.name() + "/kubeconfig", kubeconfig));
  // kubectl would keep a cache in the home directory for each port.
  command.insert(command.begin(), {"env", "KUBECONFIG=" + directory.name() + "/kubeconfig",
                                   "KUBECACHEDIR=" + directory.name()});
  ASSIGN_OR_RETURN(const pid_t client, base::Spawn(command, {.stdin_fd = STDIN_FILENO,
                                                             .stdout_fd = STDOUT_FILENO,
                                                             .stderr_file = ""}));
  int status = 0;
  while (waitpid(client, &status, WNOHANG) == 0) {
    if (const absl::Status error = pool.AwaitRecorded(changes); !error.ok()) {
      kill(client, SIGKILL);
      base::Wait(client);
      return error;
    }
  }
  RETURN_IF_ERROR(pool.AwaitRecorded(changes));
  return status == 0;
}

struct RecordedWorkload {
  config::Campaign workload;
  std::map<std::string, std::string> files;  // Contents by path.
};

// Consecutive creations form one step, unless the client has looked at the cluster between them.
// The first such step becomes the initial objects, if it can.
RecordedWorkload WorkloadFrom(const Changes& changes, const std::string& directory) {
  RecordedWorkload recording;
  const auto next_file = [&] {
    return absl::StrCat(directory, "/", recording.files.size() + 1, ".yaml");
  };
  std::string file;
  for (const protocol::Recorded& change : changes) {
    if (change.has_step() || change.follows_read() || change.needs_step()) file.clear();
    if (change.has_step()) {
      config::Step& step = *recording.workload.add_steps() = change.step();
      if (step.patch().object().starts_with("Secret/")) {  // Keeps its values out of schedules.
        const std::string patch_file = next_file();
        recording.files[patch_file] = step.patch().merge() + "\n";
        step.mutable_patch()->set_file(patch_file);
      }
      continue;
    }
    if (file.empty()) {
      file = next_file();
      if (&change == &changes[0] && !change.needs_step()) {
        recording.workload.add_apply(file);
      } else {
        recording.workload.add_steps()->set_apply(file);
      }
    }
    std::string& text = recording.files[file];
    absl::StrAppend(&text, text.empty() ? "" : "---\n", change.created());
  }
  return recording;
}

}  // namespace

absl::StatusOr<int> RecordWorkload(const RecordOptions& options) {
  ASSIGN_OR_RETURN(config::File file, LoadFile(options.test));
  const std::string name = file.name;
  const auto add = [&](const config::Campaign& workload) -> absl::StatusOr<std::string> {
    ASSIGN_OR_RETURN(const std::string text, base::ReadFile(name));
    return config::WithWorkload(text, name, options.name, workload);
  };
  RETURN_IF_ERROR(add({}).status());
  RETURN_IF_ERROR(base::CheckWritableFile(name));
  const std::string directory = "stopgap-workloads/" + options.name;
  if (std::error_code error; std::filesystem::exists(directory, error))
    return base::UsageError(directory, " exists; remove it, or choose another name");
  RETURN_IF_ERROR(base::CheckWritableDirectory(directory));
  const bool was_workload = file.campaign.workloads().empty() && !file.campaign.apply().empty();
  file.campaign.clear_workloads();
  std::erase_if(file.values, [](const auto& one) { return one.path.starts_with("workloads."); });
  Tester tester(options.test);
  RETURN_IF_ERROR(tester.Prepare(std::move(file)));

  Changes changes;
  ASSIGN_OR_RETURN(const std::unique_ptr<Trial> trial,
                   tester.Open(tester.project().workloads()[0]));
  if (trial->untested) return base::kExitUsage;
  ASSIGN_OR_RETURN(const bool has_succeeded,
                   RunClient(options.command, trial->session.pool(), changes));
  if (!has_succeeded) {
    base::Warn(options.command[0] + " failed; nothing was saved");
    return base::kExitFailed;
  }
  if (changes.empty()) return base::UsageError(options.command[0], " changed no object");

  const RecordedWorkload recording = WorkloadFrom(changes, directory);
  ASSIGN_OR_RETURN(const std::string text, add(recording.workload));
  for (const auto& [path, content] : recording.files)
    RETURN_IF_ERROR(base::WriteFile(path, content));
  RETURN_IF_ERROR(base::WriteFile(name, text));
  if (was_workload)
    base::Warn(
        "the top level is no longer a workload; add `default: {}` to `workloads` to keep it");
  std::printf("Added the workload %s to %s, with %s.\n\n", options.name.c_str(), name.c_str(),
              reports::Plural(recording.workload.steps_size(), "step").c_str());

  // A step may depend on the recorded run, for example on a name that the controller generated.
  CheckOptions check = {options.test};
  check.test.workloads = {options.name};
  ASSIGN_OR_RETURN(const int code, RunCheck(check));
  std::printf("\n%s %s %s --workload %s\n",
              code == base::kExitOk ? "Next, run:" : "The workload is saved. Correct it, and run:",
              base::Program().c_str(), code == base::kExitOk ? "try" : "check",
              options.name.c_str());
  return code == base::kExitOk ? code : base::kExitIncomplete;
}

}  // namespace try_

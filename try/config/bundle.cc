#include "try/config/bundle.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <utility>
#include <vector>

#include "absl/strings/cord.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/component.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/subprocess.h"

namespace try_::config {
namespace {

namespace fs = std::filesystem;

// The type of a status's payload; see AcceptedKubernetes.
constexpr char kAcceptedKubernetes[] = "stopgap.dev/accepted-kubernetes";

// How a tool has ended.
struct ToolRun {
  int code;
  std::vector<std::string> lines;  // Of its standard error.

  std::string Complaint() const { return absl::StrJoin(lines, " "); }
};

// Runs a program, which writes to the file `output`. Errors: InvalidArgument if it cannot start.
absl::StatusOr<ToolRun> RunTool(const std::vector<std::string>& command,
                                const std::string& output) {
  const std::string log = output + ".log";
  unlink(log.c_str());
  const int fd = open(output.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return base::UsageError("cannot write ", output);
  const absl::StatusOr<pid_t> pid = base::Spawn(command, {.stdout_fd = fd, .stderr_file = log});
  close(fd);
  if (!pid.ok()) {
    return base::UsageError("cannot run ", command[0],
                            "; put it on PATH, or render the bundle yourself and ",
                            "name the result in install.manifests");
  }
  const int code = base::Wait(*pid).code;
  std::vector<std::string> lines =
      absl::StrSplit(base::ReadFile(log).value_or(""), '\n', absl::SkipWhitespace());
  std::erase_if(lines, [](const std::string& line) { return line.starts_with("# Warning"); });
  return ToolRun{.code = code, .lines = std::move(lines)};
}

absl::StatusOr<ToolRun> RunKustomize(const std::string& source, const std::string& output) {
  ASSIGN_OR_RETURN(const std::string program, base::Component("kustomize", "kustomize"));
  // Without "./", it could take the path for a remote repository or a flag.
  return RunTool({program, "build", fs::path(".") / source}, output);
}

// See: try/sandbox/cmd/chart-renderer
constexpr int kExitRefusedVersion = 3;

absl::StatusOr<ToolRun> RunChartRenderer(const Campaign& campaign, const std::string& output) {
  ASSIGN_OR_RETURN(const std::string program,
                   base::Component("chart-renderer", "./chart-renderer"));
  const Install& install = campaign.install();
  std::vector<std::string> command = {program,
                                      "--chart=" + install.helm(),
                                      "--release=" + install.release(),
                                      "--namespace=" + campaign.namespace_(),
                                      "--kubernetes=" + campaign.kubernetes(),
                                      "--date=" + campaign.date()};
  if (campaign.real_time()) command.emplace_back("--real-time");
  for (const std::string& path : campaign.crds()) command.push_back("--crds=" + path);
  for (const std::string& values : install.values()) command.push_back("--values=" + values);
  for (const std::string& pair : install.set()) command.push_back("--set=" + pair);
  return RunTool(command, output);
}

}  // namespace

absl::StatusOr<Bundle> RenderBundle(const File& file, const std::string& directory) {
  const Install& install = file.campaign.install();
  const char* helm_key = install.has_release()       ? "release"
                         : install.values_size() > 0 ? "values"
                         : install.set_size() > 0    ? "set"
                                                     : nullptr;
  if (helm_key != nullptr && !install.has_helm())
    return file.Error(KeyPath("install", helm_key), "applies only to helm; remove it");
  if (!install.has_helm() && !install.has_kustomize()) {
    const auto& paths = install.manifests().paths();
    return Bundle{.paths = {paths.begin(), paths.end()}, .title = ""};
  }
  const std::string tool = install.has_helm() ? "helm" : "kustomize";
  const std::string& source = install.has_helm() ? install.helm() : install.kustomize();
  const std::string output = directory + "/bundle.yaml";
  const absl::StatusOr<ToolRun> run =
      install.has_helm() ? RunChartRenderer(file.campaign, output) : RunKustomize(source, output);
  if (!run.ok()) return file.Error(KeyPath("install", tool), std::string(run.status().message()));
  if (install.has_helm() && run->code == kExitRefusedVersion) {
    absl::Status status = file.Error("kubernetes", run->Complaint());
    status.SetPayload(kAcceptedKubernetes, absl::Cord(base::ReadFile(output).value_or("")));
    return status;
  }
  if (run->code != 0)
    return file.Error(KeyPath("install", tool), absl::StrCat(tool, " failed: ", run->Complaint()));
  if (install.has_helm()) {
    for (const std::string& line : run->lines) base::Warn(line);
  }
  return Bundle{.paths = {output}, .title = absl::StrCat("output of ", tool, " for ", source)};
}

std::string AcceptedKubernetes(const absl::Status& status) {
  return std::string(status.GetPayload(kAcceptedKubernetes).value_or(absl::Cord()));
}

}  // namespace try_::config

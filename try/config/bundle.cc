#include "try/config/bundle.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/command.h"
#include "base/component.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/subprocess.h"

namespace try_::config {
namespace {

namespace fs = std::filesystem;

// Runs a program, which writes to the file `output`, and returns the lines of its standard error.
// Errors have those lines, and call the program `tool`.
absl::StatusOr<std::vector<std::string>> RunTool(const std::string& tool,
                                                 const std::vector<std::string>& command,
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
  if (code == 0) return lines;
  return base::UsageError(tool, " failed: ", absl::StrJoin(lines, " "));
}

absl::Status RunKustomize(const std::string& source, const std::string& output) {
  ASSIGN_OR_RETURN(const std::string program, base::Component("kustomize", "kustomize"));
  // Without "./", it could take the path for a remote repository or a flag.
  return RunTool("kustomize", {program, "build", fs::path(".") / source}, output).status();
}

// See: try/sandbox/internal/run/chart
std::vector<std::string> ChartCommand(const std::string& program, const Campaign& campaign,
                                      const std::string& claimed_version) {
  const Install& install = campaign.install();
  std::vector<std::string> command = {program,
                                      "--chart=" + install.helm(),
                                      "--release=" + install.release(),
                                      "--namespace=" + campaign.namespace_(),
                                      "--kubernetes=" + campaign.kubernetes(),
                                      "--kube-version=" + claimed_version,
                                      "--date=" + campaign.date()};
  if (campaign.real_time()) command.emplace_back("--real-time");
  for (const std::string& path : campaign.crds()) command.push_back("--crds=" + path);
  for (const std::string& values : install.values()) command.push_back("--values=" + values);
  for (const std::string& pair : install.set()) command.push_back("--set=" + pair);
  return command;
}

// Renders a chart for the server's version, or else for the first later one that the chart accepts.
// Returns Bundle::note. Errors: that of the server's version.
absl::StatusOr<std::string> RenderChart(const Campaign& campaign, const std::string& output) {
  const std::string& server = campaign.kubernetes();
  ASSIGN_OR_RETURN(const std::string program,
                   base::Component("chart-renderer", "./chart-renderer"));
  const auto render = [&](const std::string& version) -> absl::Status {
    ASSIGN_OR_RETURN(const std::vector<std::string> warnings,
                     RunTool("helm", ChartCommand(program, campaign, version + ".0"), output));
    for (const std::string& line : warnings) base::Warn(line);
    return absl::OkStatus();
  };
  const absl::Status status = render(server);
  if (status.ok()) return "";
  const auto minor_of = [](const std::string& version) {
    int minor = 0;
    STOPGAP_CHECK(absl::SimpleAtoi(version.substr(version.find('.') + 1), &minor), version);
    return minor;
  };
  constexpr int kFutureReleases = 6;  // Two years.
  const int last = minor_of(Campaign().kubernetes()) + kFutureReleases;
  for (int minor = minor_of(server) + 1; minor <= last; ++minor) {
    const std::string version = absl::StrCat("1.", minor);
    if (!render(version).ok()) continue;
    return absl::StrCat("the chart does not accept Kubernetes ", server,
                        ".0, so it is rendered for ", version,
                        "; the API server may lack features that it uses");
  }
  return status;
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
  const auto fail = [&](const absl::Status& status) {
    return file.Error(KeyPath("install", tool), std::string(status.message()));
  };
  const std::string output = directory + "/bundle.yaml";
  Bundle bundle = {.paths = {output}, .title = absl::StrCat("output of ", tool, " for ", source)};
  if (!install.has_helm()) {
    const absl::Status status = RunKustomize(source, output);
    if (!status.ok()) return fail(status);
    return bundle;
  }
  const absl::StatusOr<std::string> note = RenderChart(file.campaign, output);
  if (!note.ok()) return fail(note.status());
  bundle.note = *note;
  return bundle;
}

}  // namespace try_::config

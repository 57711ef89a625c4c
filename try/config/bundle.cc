#include "try/config/bundle.h"

#include <fcntl.h>
#include <unistd.h>

#include <filesystem>
#include <set>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/command.h"
#include "base/component.h"
#include "base/files.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "base/subprocess.h"
#include "try/config/reader.h"
#include "try/config/yaml.h"

namespace try_::config {
namespace {

namespace fs = std::filesystem;

// Runs a tool, which writes to the file `output`. Returns its error messages if it fails.
absl::Status RunTool(std::vector<std::string> command, const std::string& output) {
  const std::string tool = command[0], log = output + ".log";
  ASSIGN_OR_RETURN(command[0], base::Component(tool, /*archived=*/tool));
  unlink(log.c_str());
  const int fd = open(output.c_str(), O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
  if (fd < 0) return base::UsageError("cannot write ", output);
  const absl::StatusOr<pid_t> pid = base::Spawn(command, {.stdout_fd = fd, .stderr_file = log});
  close(fd);
  if (!pid.ok()) {
    return base::UsageError("cannot run ", tool,
                            "; put it on PATH, or render the bundle yourself and ",
                            "name the result in install.manifests");
  }
  if (base::Wait(*pid).code == 0) return absl::OkStatus();
  std::vector<std::string> lines =
      absl::StrSplit(base::ReadFile(log).value_or(""), '\n', absl::SkipWhitespace());
  std::erase_if(lines, [](const std::string& line) { return line.starts_with("# Warning"); });
  return base::UsageError(tool, " failed: ", absl::StrJoin(lines, " "));
}

bool HasSubchart(const fs::path& chart, const std::string& name) {
  std::error_code error;
  for (const fs::directory_entry& entry : fs::directory_iterator(chart / "charts", error)) {
    const std::string file = entry.path().filename();
    if (file == name || (file.starts_with(name + "-") && file.ends_with(".tgz"))) return true;
  }
  return false;
}

// Helm refuses a chart until `helm dependency build` has filled its charts/ directory, which needs
// the network. Returns `chart`, or else a copy in `directory` that has the missing local subcharts
// and omits the missing remote ones.
absl::StatusOr<std::string> WithoutMissingSubcharts(const fs::path& chart,
                                                    const fs::path& directory) {
  std::vector<Yaml> documents = ParseYaml(base::ReadFile(chart / "Chart.yaml").value_or(""), "")
                                    .value_or(std::vector<Yaml>());
  if (documents.empty()) return chart.string();
  Yaml kept = Yaml::array();
  std::vector<std::pair<fs::path, fs::path>> copies = {{chart, directory / "chart"}};
  for (const Yaml& dependency : At(documents[0], {"dependencies"})) {
    const std::string name = TextAt(dependency, {"name"});
    const std::string source = TextAt(dependency, {"repository"});
    if (HasSubchart(chart, name)) {
      kept.push_back(dependency);
    } else if (source.starts_with("file://")) {
      kept.push_back(dependency);
      copies.emplace_back(chart / source.substr(7), directory / "chart/charts" / name);
    } else {
      base::Warn(
          absl::StrCat("skipped the subchart ", name, "; `helm dependency build` downloads it"));
    }
  }
  if (copies.size() == 1 && kept.size() == At(documents[0], {"dependencies"}).size())
    return chart.string();
  std::error_code error;
  fs::remove_all(copies[0].second, error);
  for (const auto& [from, to] : copies) {
    fs::create_directories(to, error);
    fs::copy(from, to, fs::copy_options::recursive, error);
    if (error) return base::UsageError("cannot copy ", from.string(), ": ", error.message());
  }
  documents[0]["dependencies"] = kept;
  RETURN_IF_ERROR(base::WriteFile(copies[0].second / "Chart.yaml", CompactJson(documents[0])));
  return copies[0].second.string();
}

std::vector<std::string> HelmCommand(const Campaign& campaign, const std::string& chart,
                                     const std::string& version, const std::string& apis) {
  const Install& install = campaign.install();
  std::vector<std::string> command = {"helm", "template",       install.release(),
                                      chart,  "--include-crds", "--skip-tests"};
  command.push_back("--namespace=" + campaign.namespace_());
  command.push_back("--kube-version=" + version);
  command.push_back("--api-versions=" + apis);
  for (const std::string& values : install.values()) command.push_back("--values=" + values);
  for (const std::string& pair : install.set()) command.push_back("--set=" + pair);
  return command;
}

// Returns what `helm install` would discover: the server's kinds, and those of the project's and
// the chart's CRDs. Overwrites the file `scratch`.
absl::StatusOr<std::string> ApisFor(const Campaign& campaign, const std::string& chart,
                                    const std::string& scratch) {
  RETURN_IF_ERROR(RunTool({"helm", "show", "crds", chart}, scratch));
  std::vector<std::string> arguments = {"--api-versions", campaign.kubernetes(), "--", scratch};
  arguments.insert(arguments.end(), campaign.crds().begin(), campaign.crds().end());
  ASSIGN_OR_RETURN(const std::vector<std::string> apis, RunReader(arguments));
  return absl::StrJoin(apis, ",");
}

// Returns the names and digests of the files at `path`, without hidden ones.
std::string DigestsAt(const fs::path& path) {
  std::error_code error;
  if (!fs::is_directory(path, error)) return base::Sha256Hex(base::ReadFile(path).value_or(""));
  std::set<fs::path> files;
  for (fs::recursive_directory_iterator at(path, error), end; !error && at != end;
       at.increment(error)) {
    if (at->path().filename().string().starts_with('.')) {
      at.disable_recursion_pending();
    } else if (std::error_code ignored; at->is_regular_file(ignored)) {
      files.insert(at->path());
    }
  }
  std::string digests;
  for (const fs::path& file : files)
    absl::StrAppend(&digests, file.lexically_relative(path).string(), DigestsAt(file));
  return digests;
}

// Runs `command` once more. If the chart generates values, such as certificates, replaces `output`
// by this machine's first rendering of the same inputs, so that a replay gets the same objects.
absl::Status KeepGeneratedValues(std::vector<std::string> command, const Install& install,
                                 const std::string& output) {
  ASSIGN_OR_RETURN(const std::string first, base::ReadFile(output));
  RETURN_IF_ERROR(RunTool(command, output));
  ASSIGN_OR_RETURN(const std::string second, base::ReadFile(output));
  const std::string home = base::GetEnv("HOME");
  const std::string cache = base::GetEnv("XDG_CACHE_HOME", home.empty() ? "" : home + "/.cache");
  if (first == second || cache.empty()) return absl::OkStatus();
  std::string& chart = command.at(3);  // Its path may be a temporary one.
  chart = DigestsAt(chart);
  for (const std::string& values : install.values()) command.push_back(DigestsAt(values));
  const fs::path directory = fs::path(cache) / "stopgap/charts";
  const fs::path kept = directory / base::Sha256Hex(absl::StrJoin(command, "\n"));
  if (const absl::StatusOr<std::string> earlier = base::ReadFile(kept); earlier.ok())
    return base::WriteFile(output, *earlier);
  std::error_code error;
  fs::create_directories(directory, error);
  if (!error) fs::permissions(directory, fs::perms::owner_all, error);
  if (error || !base::WriteFile(kept, second).ok())
    base::Warn(directory.string() +
               " cannot be written, so the chart generates new values in a replay");
  return absl::OkStatus();
}

// Renders a chart for the server's version, or else for the first later one that the chart accepts.
// Returns Bundle::note. Errors: that of the server's version.
absl::StatusOr<std::string> RenderChart(const Campaign& campaign, const std::string& chart,
                                        const std::string& output) {
  const std::string& server = campaign.kubernetes();
  ASSIGN_OR_RETURN(const std::string apis, ApisFor(campaign, chart, output));
  const auto render = [&](const std::string& version) -> absl::Status {
    const std::vector<std::string> command = HelmCommand(campaign, chart, version + ".0", apis);
    RETURN_IF_ERROR(RunTool(command, output));
    return KeepGeneratedValues(command, campaign.install(), output);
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

std::string IdentityOfChart(const Install& install) {
  const fs::path chart = install.helm();
  std::string digests = DigestsAt(chart / "Chart.yaml");
  if (std::error_code error; !fs::is_directory(chart, error)) digests = DigestsAt(chart);
  // The chart's directory may be the project's, into which each shard writes its reports.
  for (const char* part : {"values.yaml", "templates", "crds", "charts", "files"})
    digests += DigestsAt(chart / part);
  for (const std::string& values : install.values()) digests += DigestsAt(values);
  return base::Sha256Hex(digests);
}

bool RunShell(const std::string& command) {
  const absl::StatusOr<pid_t> pid =
      base::Spawn({"sh", "-c", command}, {.stdout_fd = STDERR_FILENO, .stderr_file = ""});
  return pid.ok() && base::Wait(*pid).code == 0;
}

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
  // Without "./", the tools could take the path for a remote repository or a flag.
  const std::string local = fs::path(".") / source;
  const std::string output = directory + "/bundle.yaml";
  Bundle bundle = {.paths = {output}, .title = absl::StrCat("output of ", tool, " for ", source)};
  if (!install.has_helm()) {
    const absl::Status status = RunTool({tool, "build", local}, output);
    if (!status.ok()) return fail(status);
    return bundle;
  }
  const absl::StatusOr<std::string> chart = WithoutMissingSubcharts(local, directory);
  if (!chart.ok()) return fail(chart.status());
  const absl::StatusOr<std::string> note = RenderChart(file.campaign, *chart, output);
  if (!note.ok()) return fail(note.status());
  bundle.note = *note;
  return bundle;
}

}  // namespace try_::config

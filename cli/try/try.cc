// `stopgap try ... -- COMMAND`: crash-tests somebody's own controller at each of its writes.

#include <signal.h>
#include <unistd.h>

#include <algorithm>
#include <chrono>
#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <system_error>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "base/sha256.h"
#include "cli/arguments.h"
#include "cli/common/colour.h"
#include "cli/common/command.h"
#include "base/files.h"
#include "cli/common/interruption.h"
#include "cli/common/outputs.h"
#include "cli/common/schedule_directory.h"
#include "cli/try/result.h"
#include "cli/common/temp_directory.h"
#include "live/campaign.h"
#include "live/report.h"
#include "live/timeline.h"
#include "model/engine/schedule.h"
#include "reports/render/timeline.h"

namespace cli {
namespace {

constexpr char kUsage[] =
    "stopgap try [--crds PATH] [--given PATH] [OPTIONS] -- COMMAND [ARGUMENTS]\n"
    "stopgap try --example [mended]\n"
    "\n"
    "Starts your controller as it is, before an API server of its own, and stops it after each\n"
    "of its writes. Every time a new process has to end where an undisturbed one does.\n"
    "\n"
    "  --crds PATH          definitions of your kinds: a YAML file or a folder; repeatable\n"
    "  --given PATH         the objects that are there at first, likewise\n"
    "  --then FILE          apply this when all is quiet; repeatable\n"
    "  --then-delete KIND/NAME or KIND/NAMESPACE/NAME\n"
    "                       delete this when all is quiet; the two are made in their order\n"
    "  --thorough           any number of stops, and refusals that last: takes much longer\n"
    "  --once TEXT          commands in Pods that hold this may be run once only; repeatable\n"
    "  --rule CEL           must hold for the objects whenever all is quiet; repeatable\n"
    "  --unkind WHAT        happens once, whoever is stopped: pod-fails, pod-lost or job-lost;\n"
    "                       or busy: the cluster acts while your controller works; repeatable\n"
    "\n"
    "  --pod COMMAND        says what a Pod does: gets it as JSON; its output is the Pod's log\n"
    "  --exec COMMAND       the same for commands that are run in Pods\n"
    "  --beside COMMAND     started before the controller, and stopped with it: a database, say\n"
    "  --save COMMAND       prints the state of what is outside the cluster\n"
    "  --load COMMAND       takes it back from its standard input\n"
    "\n"
    "  --json FILE          all that was found, for other programs; and the same as --junit FILE,\n"
    "                       --sarif FILE, --summary FILE (Markdown) and --html FILE (a page)\n"
    "  --table FILE         each write and what a stop after it leads to, as Markdown\n"
    "  --schedules FOLDER   where the ways to faults are saved for replay (default: schedules)\n"
    "  --limit SECONDS      for the controller to become quiet (default: 30)\n"
    "  --settle SECONDS     a fault is only what stays as it is for so long (default: 10)\n"
    "  --sandboxes N        control planes side by side (default: two for each core)\n"
    "\n"
    "Your controller is told of the API server by KUBECONFIG, and as from inside a cluster. With\n"
    "KUBEBUILDER_ASSETS set, the server is the kube-apiserver in that folder.\n"
    "\n"
    "Exit codes: 0 every end agrees with the undisturbed one; 1 one does not; 2 the input was\n"
    "wrong; 3 a limit or an interruption came first.\n";

std::string Environment(const char* name) {
  const char* value = std::getenv(name);
  return value == nullptr ? "" : value;
}

// What belongs to Stopgap and is no part of this program: where whoever started us says that it is,
// or beside us.
std::string Part(const char* variable, const std::string& name) {
  const std::string named = Environment(variable);
  if (!named.empty()) return named;
  std::error_code error;
  const std::filesystem::path self = std::filesystem::read_symlink("/proc/self/exe", error);
  return self.parent_path() / name;
}

// What was asked for, and the words that asked for it.
struct Request {
  std::vector<std::string> words;
  std::vector<std::string> command;
  Arguments arguments;
};

absl::StatusOr<Arguments> ParseOptions(const std::vector<std::string>& words) {
  const std::set<std::string> repeated = {"--crds", "--given", "--then",  "--then-delete",
                                          "--once", "--rule",  "--unkind"};
  OptionNames names = {.with_value = {"--pod", "--exec", "--beside", "--save", "--load", "--table",
                                      "--schedules", "--limit", "--settle", "--sandboxes"},
                       .without_value = {"--thorough", "--example", "--help"},
                       .repeated = repeated};
  names.with_value.insert(std::begin(kOutputOptions), std::end(kOutputOptions));
  names.with_value.insert(repeated.begin(), repeated.end());
  return Arguments::Parse(words, names);
}

// Puts the controller that comes with Stopgap, and its objects, into a request that asks for them.
absl::Status TakeExample(std::vector<std::string> options, Request& request) {
  const std::vector<std::string>& rest = request.arguments.rest();
  const bool is_mended = rest == std::vector<std::string>{"mended"};
  if (!request.command.empty() || (!rest.empty() && !is_mended)) {
    return absl::InvalidArgumentError("--example takes nothing but the word 'mended'");
  }
  request.command = {Part("STOPGAP_SPECIMENS", "specimens"), "random-name"};
  if (!is_mended) request.command.push_back("--with-fault");
  const std::string directory = Part("STOPGAP_ROOT", "") + "/live/specimens/";
  options.insert(options.end(),
                 {"--crds", directory + "crds.yaml", "--given", directory + "task.yaml"});
  // It has no timers of its own.
  if (!request.arguments.Has("--settle")) options.push_back("--settle=2");
  absl::StatusOr<Arguments> arguments = ParseOptions(options);
  if (!arguments.ok()) return arguments.status();
  request.arguments = *std::move(arguments);
  return absl::OkStatus();
}

absl::StatusOr<Request> ParseRequest(const std::vector<std::string>& words) {
  const auto dashes = std::find(words.begin(), words.end(), "--");
  const std::vector<std::string> options(words.begin(), dashes);
  absl::StatusOr<Arguments> arguments = ParseOptions(options);
  if (!arguments.ok()) return arguments.status();
  Request request = {.words = words, .command = {}, .arguments = *std::move(arguments)};
  if (dashes != words.end()) request.command.assign(dashes + 1, words.end());
  if (request.arguments.Has("--example") && !request.arguments.Has("--help")) {
    const absl::Status taken = TakeExample(options, request);
    if (!taken.ok()) return taken;
  }
  return request;
}

constexpr char kBusy[] = "busy";

// What happens to the controller in every run. A busy cluster is tried beside a quiet one.
std::vector<std::string> ClusterFaults(const Arguments& arguments) {
  std::vector<std::string> unkind = arguments.All("--unkind");
  std::erase(unkind, kBusy);
  return unkind;
}

live::protocol::OpenRequest OpenRequest(const Arguments& arguments) {
  live::protocol::OpenRequest open;
  for (const auto& [option, value] : arguments.InOrder({"--then", "--then-delete"})) {
    if (option == "--then") {
      open.add_workload()->set_apply_path(value);
    } else {
      open.add_workload()->set_delete_object(value);
    }
  }
  for (const std::string& path : arguments.All("--crds")) open.add_crds(path);
  for (const std::string& path : arguments.All("--given")) open.add_apply(path);
  for (const std::string& text : arguments.All("--rule")) open.add_invariants(text);
  for (const std::string& name : ClusterFaults(arguments)) open.add_cluster_faults(name);
  const auto text = [&](const char* name) { return arguments.Get(name).value_or(""); };
  open.set_dependency(text("--beside"));
  open.set_dependency_dump(text("--save"));
  open.set_dependency_restore(text("--load"));
  open.set_pod_stub(text("--pod"));
  open.set_exec_stub(text("--exec"));
  open.set_assets(Environment("KUBEBUILDER_ASSETS"));
  open.set_thorough(arguments.Has("--thorough"));
  return open;
}

absl::StatusOr<live::CampaignOptions> OptionsOf(const Request& request,
                                                const std::string& directory) {
  const Arguments& arguments = request.arguments;
  const auto limit = arguments.Count("--limit", 3600);
  if (!limit.ok()) return limit.status();
  const auto settle = arguments.Number("--settle", 3600);
  if (!settle.ok()) return settle.status();
  const auto parallel = arguments.Count("--sandboxes", 64);
  if (!parallel.ok()) return parallel.status();
  const auto cores = static_cast<uint64_t>(std::max(1L, sysconf(_SC_NPROCESSORS_ONLN)));
  live::CampaignOptions options;
  options.pool.sandbox = {Part("STOPGAP_SANDBOX", "sandbox")};
  options.pool.directory = directory;
  options.pool.open = OpenRequest(arguments);
  options.pool.command = request.command;
  options.pool.parallel = static_cast<uint32_t>(parallel->value_or(2 * cores));
  options.pool.timeout_ms = static_cast<int64_t>(limit->value_or(30)) * 1000;
  options.pool.interrupted = NoticeInterruptions();
  for (const auto& [option, value] : arguments.InOrder({"--then", "--then-delete"})) {
    options.workload.push_back(absl::StrCat(option, " ", value));
  }
  options.at_most_once = arguments.All("--once");
  options.settle_ms = static_cast<int64_t>(settle->value_or(10)) * 1000;
  options.thorough = arguments.Has("--thorough");
  options.busy = arguments.All("--unkind").size() > ClusterFaults(arguments).size();
  return options;
}

// One line that is written over and over for people, and now and then for what keeps a log.
void ShowProgress(const live::Campaign& campaign) {
  static const bool is_terminal = isatty(STDERR_FILENO) == 1;
  if (is_terminal) {
    std::fprintf(stderr, "\r\033[K%s", campaign.Progress().c_str());
    return;
  }
  constexpr std::chrono::seconds kEvery(15);
  static auto last = std::chrono::steady_clock::now();
  const auto now = std::chrono::steady_clock::now();
  if (now - last < kEvery) return;
  last = now;
  std::fprintf(stderr, "stopgap: %s\n", campaign.Progress().c_str());
}

void ClearProgress() {
  if (isatty(STDERR_FILENO) == 1) std::fputs("\r\033[K", stderr);
}

int ExitCodeOf(const live::Campaign& campaign) {
  if (campaign.was_interrupted()) return kLimitReached;
  for (const live::Cause& cause : campaign.causes()) {
    if (cause.IsBug()) return kUnreadableWindow;
  }
  const bool complete =
      IsComplete(campaign.exploration().ended) && campaign.system().errors().empty();
  return complete ? kAllReadable : kLimitReached;
}

int RefuseToBegin(const absl::Status& status) {
  ClearProgress();
  if (status.code() == absl::StatusCode::kCancelled) {
    std::fputs(
        "stopgap: interrupted; the undisturbed controller was still at work, so nothing is known\n",
        stderr);
    return kLimitReached;
  }
  // The controller's own last lines may follow.
  std::fprintf(stderr, "stopgap: %s\n", std::string(status.message()).c_str());
  return kWrongInput;
}

model::Schedule ScheduleOf(const Request& request, const live::Campaign& campaign,
                           const live::Cause& cause) {
  model::Schedule schedule;
  schedule.scenario = request.command[0];
  schedule.scenario_sha256 = base::Sha256Hex(ReadFile(request.command[0]).value_or(""));
  schedule.design = kTryDesign;
  for (const std::string& word : request.words) schedule.options.emplace_back("word", word);
  schedule.violates = live::TitleOf(cause);
  schedule.path.entries = live::EntriesOf(*campaign.results()[cause.results[0]].trace);
  return schedule;
}

// Saves the plainest way to each cause. Returns their files, in the order of the causes; empty for
// what is so when nothing goes wrong as well.
std::vector<std::string> SaveSchedules(const Request& request, const live::Campaign& campaign) {
  RunFolder directory(request.arguments.Get("--schedules").value_or("schedules"));
  std::vector<std::string> files;
  size_t faults = 0, once = 0;
  for (const live::Cause& cause : campaign.causes()) {
    if (cause.reproduced == live::Cause::Reproduced::kWithoutFaults) {
      files.emplace_back();
      continue;
    }
    const std::string name = cause.IsBug() ? absl::StrCat(++faults) : absl::StrCat("once-", ++once);
    files.push_back(directory.Save(absl::StrCat(name, ".schedule"),
                                   model::FormatSchedule(ScheduleOf(request, campaign, cause))));
  }
  return files;
}

// The commands that replay them.
std::vector<std::string> ReplaysOf(const std::vector<std::string>& files) {
  std::vector<std::string> commands;
  for (const std::string& file : files) commands.push_back(ReplayCommand(file));
  return commands;
}

// What a fault is shown beside, since nobody here knows the controller's source.
std::string PlaceOf(const Request& request) {
  for (const char* option : {"--given", "--crds"}) {
    const std::vector<std::string> files = request.arguments.All(option);
    if (!files.empty()) return files[0];
  }
  return request.command[0];
}

// Writes all that was asked for; says what could not be, and returns whether nothing was lost.
bool WriteReports(const Request& request, const Outputs& outputs, live::Campaign& campaign,
                  const std::vector<std::string>& files) {
  const std::string json = live::PrintJson(live::JsonReport(campaign, ReplaysOf(files)));
  bool all = outputs.Write(OutcomeOfTry(campaign, files, PlaceOf(request)), json);
  if (const auto file = request.arguments.Get("--table")) {
    const absl::Status written = WriteFile(*file, live::WriteTable(campaign));
    if (!written.ok()) Refuse(std::string(written.message()));
    all &= written.ok();
  }
  return all;
}

// Whether the table and the schedules can be written, before anybody waits for them.
absl::Status MayWriteRest(const Arguments& arguments) {
  if (const auto table = arguments.Get("--table")) {
    for (const char* option : kOutputOptions) {
      const auto file = arguments.Get(option);
      if (file && AreOneFile(*file, *table)) {
        return absl::InvalidArgumentError(absl::StrCat(option, " and --table both name ", *table));
      }
    }
    if (absl::Status may = MayWriteFile(*table); !may.ok()) return may;
  }
  return MayWriteInto(arguments.Get("--schedules").value_or("schedules"));
}

// Tries the controller, or runs one way again if there is a path.
int Run(const Request& request, const model::Path* path) {
  const absl::StatusOr<Outputs> outputs =
      path == nullptr ? Outputs::Of(request.arguments) : Outputs();
  if (!outputs.ok()) return Refuse(std::string(outputs.status().message()));
  if (path == nullptr) {
    const absl::Status may = MayWriteRest(request.arguments);
    if (!may.ok()) return Refuse(std::string(may.message()));
  }
  const WorkFolder directory;
  if (directory.name().empty()) return Refuse("there is no room for worlds in /dev/shm or /tmp");
  absl::StatusOr<live::CampaignOptions> options = OptionsOf(request, directory.name());
  if (!options.ok()) return Refuse(std::string(options.status().message()));
  live::Campaign* shown = nullptr;
  options->pool.on_progress = [&shown] { ShowProgress(*shown); };
  live::Campaign campaign(*std::move(options));
  shown = &campaign;
  if (const absl::Status begun = campaign.Begin(); !begun.ok()) return RefuseToBegin(begun);
  for (const std::string& limit : campaign.opened().limits()) {
    ClearProgress();
    std::fprintf(stderr, "stopgap: %s\n", limit.c_str());
  }
  for (const auto& skipped : campaign.opened().skipped()) {
    ClearProgress();
    std::fprintf(stderr, "stopgap: skipped %s: %s\n", skipped.file().c_str(),
                 skipped.reason().c_str());
  }
  std::vector<std::string> files;
  if (path == nullptr) {
    campaign.Explore();
    files = SaveSchedules(request, campaign);
  } else if (const absl::Status status = campaign.Replay(*path); !status.ok()) {
    ClearProgress();
    return Refuse(std::string(status.message()));
  }
  ClearProgress();
  if (path != nullptr && !campaign.results().empty()) {
    const live::RunResult& result = campaign.results().back();
    Describe(reports::TimelineText(live::TimelineOf(result, campaign.snapshots())));
    for (const std::string& line : live::LastOutput(result)) {
      std::fprintf(stdout, "     | %s\n", line.c_str());
    }
    std::fputs("\n", stdout);
  }
  Describe(live::TerminalReport(campaign, ReplaysOf(files)));
  if (path != nullptr) return ExitCodeOf(campaign);  // The files tell of the search that found it.
  const bool written = WriteReports(request, *outputs, campaign, files);
  // What was found is worth more than what could not be written.
  return written || ExitCodeOf(campaign) == kUnreadableWindow ? ExitCodeOf(campaign) : kWrongInput;
}

}  // namespace

int Try(const std::vector<std::string>& words) {
  const absl::StatusOr<Request> request = ParseRequest(words);
  if (!request.ok()) return Refuse(std::string(request.status().message()));
  if (request->arguments.Has("--help")) {
    std::fputs(kUsage, stdout);
    return kAllReadable;
  }
  if (!request->arguments.rest().empty() && !request->arguments.Has("--example")) {
    return Refuse(absl::StrCat("expected the controller's command after --, got ",
                               request->arguments.rest()[0]));
  }
  if (request->command.empty()) {
    return Refuse("expected your controller's command: stopgap try [OPTIONS] -- ./bin/manager");
  }
  return Run(*request, nullptr);
}

int TryAgain(const model::Schedule& schedule) {
  std::vector<std::string> words;
  for (const auto& [name, value] : schedule.options) words.push_back(value);
  const absl::StatusOr<Request> request = ParseRequest(words);
  if (!request.ok()) return Refuse(std::string(request.status().message()));
  if (request->command.empty()) return Refuse("the schedule names no controller");
  if (schedule.path.entries.empty()) return Refuse("the schedule has no steps");
  return Run(*request, &schedule.path);
}

}  // namespace cli

#include "cli/commands.h"

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>
#include <fstream>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/capacity.h"
#include "base/check.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/merge.h"

namespace cli {
namespace {

constexpr char kTryHeading[] = "Crash-test your own controller";
constexpr char kGateHeading[] = "Model-check our implementation of the Ptah database operator";
constexpr char kSharedHeading[] = "Use the saved results of either";

constexpr CommandDefinition kCommands[] = {
    {"gate", Program::kGate, "Check that the Ptah lifecycle recovers from a crash at every write"},
    {"table", Program::kGate, "Print how the lifecycle recovers from a crash at each write"},
    {"witness", Program::kGate, "Show the shortest run of a scenario that reaches a goal"},
    {"explain", Program::kGate, "Define a name that the gate's reports use"},
    {"init", Program::kTry, "Write stopgap.yaml for the operator in this directory"},
    {"check", Program::kTry, "Run your controller without faults, and show what `try` would do"},
    {"record", Program::kTry, "Turn an existing test into a workload"},
    {"try", Program::kTry, "Crash-test your own controller, unmodified"},
};

const char* HeadingOf(const CommandDefinition& command) {
  return command.program == Program::kTry ? kTryHeading : kGateHeading;
}

void AddJsonAndHtml(const Command& command, reports::OutputFiles& files) {
  command.StartGroup("Output");
  command.AddText("--json", "FILE", files.json, "Write the full result as JSON");
  command.AddText("--html", "FILE", files.html, "Write an HTML report with step-by-step traces");
}

void AddProjectOfReplay(const Command& command, ReplayFlags& flags) {
  command.StartGroup("The project, for a schedule of `try`");
  command.TakeCommandLine(flags.command);
  AddExample(command, flags.example);
  command
      .AddText("--config", "FILE", flags.config,
               "Read this project file (default: stopgap.yaml, if it exists)")
      .Excludes("--example");
  command.AddList("--crds", "PATH", flags.crds, "As for `stopgap try`");
  command.AddList("--apply", "PATH", flags.apply, "As for `stopgap try`");
  command.AddList("--env", "NAME[=VALUE]", flags.env, "As for `stopgap try`");
  command
      .AddSwitch("--trust", flags.trust,
                 "Use the schedule's own commands, paths and variables instead. They can do all "
                 "that your user can")
      .Excludes("--config")
      .Excludes("--example");
}

// A release archive has the scenarios and its revision next to the executable. See base::Root.
void FindArchive() {
  std::error_code error;
  const auto directory = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  if (!std::filesystem::exists(directory / "scenarios", error)) return;
  setenv("STOPGAP_ROOT", directory.c_str(), /*overwrite=*/0);
  if (std::string revision; std::ifstream(directory / "REVISION") >> revision)
    setenv("STOPGAP_REVISION", revision.c_str(), /*overwrite=*/0);
}

}  // namespace

absl::Span<const CommandDefinition> CommandDefinitions() { return kCommands; }

Command AddCommand(const Parser& parser, absl::string_view name,
                   std::vector<std::string> paragraphs) {
  const auto* command =
      absl::c_find_if(kCommands, [&](const CommandDefinition& one) { return one.name == name; });
  STOPGAP_CHECK(command != std::end(kCommands), name);
  return parser.root().AddCommand({.name = command->name,
                                   .summary = command->summary,
                                   .heading = HeadingOf(*command),
                                   .paragraphs = std::move(paragraphs)});
}

void AddReplay(const Parser& parser, std::optional<ReplayFlags>& parsed) {
  const Command command = parser.root().AddCommand(
      {.name = "replay",
       .summary = "Replay a saved run against the current code",
       .heading = kSharedHeading,
       .paragraphs = {
           "Exit codes: 0 no violation; 1 a property is violated; 2 invalid input; 4 only a "
           "convention has changed; 125 the code diverges from the schedule, so the result is "
           "inconclusive.",
           "With --live, also: 125 the real system differs from the simulator; 3 a step cannot be "
           "done live, or the replay was interrupted.",
           "A schedule saved by `try` takes its commands, paths and variables from stopgap.yaml "
           "and the command line, where the controller's command may follow --. It has the exit "
           "codes of `try`, and 125 if a fault of the schedule no longer occurs."}});
  auto& flags = command.Bind<ReplayFlags>(parsed);
  command.AddArgument("FILE", flags.file, "A schedule saved by gate, try or witness");
  command.AddOptionalArguments(
      "MORE", flags.more_files,
      "Further schedules of try. Any of them, and FILE, may be a directory");
  AddDesign(command, flags.design);
  command.AddSwitch("--all", flags.all,
                    "Show every step, also of the scenario's set-up, and every changed field. For "
                    "a schedule of `try`, show the controller's whole log");
  const auto set_step = [&flags](const std::string& text) {
    if (absl::SimpleAtoi(text, &flags.step.emplace())) return absl::OkStatus();
    return base::UsageError("expected a whole number, got \"", text, "\"");
  };
  const Flag step = command.AddValue(
      "--step", set_step,
      {"N", "",
       "Show only step N: its changes, the resulting state and the next reconcile after a restart. "
       "The steps of the set-up are negative"});
  command.AddSwitch("--objects", flags.objects, "With --step, also print the full objects")
      .Needs("--step");
  const Flag debug = command.AddSwitch(
      "--debug", flags.debug,
      "Stop in gdb at the Reconcile of --step (default: the step of the first sign)");
  const Flag blame = command.AddText(
      "--blame", "BASE", flags.blame,
      "Find the lines changed in lifecycle/ since this Git revision that make the schedule fail");
  command.AddNumber("--pause-at", flags.pause_at, 0, 1'000'000,
                    "For a schedule of `try`: then serve the cluster as it was after step N, and "
                    "print a kubeconfig for kubectl");
  command.AddText("--save-regression", "NAME", flags.save_regression,
                  "Keep a passing run in stopgap-regressions/ for `try`, or in "
                  "scenarios/regressions/ for the gate");
  command.AddSwitch("--bisect", flags.bisect,
                    "Exit with 125 if this revision cannot be built or cannot read the schedule, "
                    "so that `git bisect run` skips it");
  const Flag live = command.AddSwitch(
      "--live", flags.live,
      "Repeat a schedule of gate or witness with the real manager, API server and database, and "
      "compare each write. Of the other flags, only --all and --design apply");
  AddAllowHostNetwork(command, flags.allow_host_network);
  AddProjectOfReplay(command, flags);
  AddJsonAndHtml(command, flags.outputs);
  for (const char* flag : {"--json", "--html", "--save-regression"}) step.Excludes(flag);
  for (const char* flag :
       {"--step", "--json", "--html", "--save-regression", "--bisect", "--allow-host-network"}) {
    live.Excludes(flag);
  }
  for (const char* flag : {"--json", "--html", "--save-regression", "--bisect", "--live"}) {
    debug.Excludes(flag);
    blame.Excludes(flag);
  }
  for (const char* flag : {"--all", "--step", "--debug"}) blame.Excludes(flag);
}

void AddMerge(const Parser& parser, std::optional<reports::MergeOptions>& parsed) {
  const Command command = parser.root().AddCommand(
      {.name = "merge",
       .summary = "Combine the shards of gate or try into one report",
       .heading = kSharedHeading,
       .paragraphs = {"All shards are required, and must come from the same binary, flags and "
                      "input files. Exit codes: 2 if they do not; otherwise as for `stopgap gate` "
                      "or `stopgap try`."}});
  auto& options = command.Bind<reports::MergeOptions>(parsed);
  command.AddArguments("FILE", options.files,
                       "Output of gate or try with `--shard K/N --json FILE`");
  command.AddNumber("--parallel", options.parallel, 1, base::kWorkersMax,
                    "Number of worker processes, with which the gate searches for a harm after a "
                    "failure (default: one per available core)");
  AddOutputs(command, options.outputs, options.schedule_dir);
  command.AddText("--table", "FILE", options.outputs.table,
                  "Write the table of durable writes, from shards of try that have made its runs");
}

absl::StatusOr<int> CannotReplay(const ReplayFlags& flags, const absl::Status& error) {
  if (!flags.bisect) return error;
  base::Warn(error.message());
  return base::kExitDiverged;
}

absl::StatusOr<reports::Result> ReadShards(const reports::MergeOptions& options) {
  RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  ASSIGN_OR_RETURN(reports::Result merged, reports::MergeFiles(options.files));
  if (merged.has_gate() && !options.outputs.table.empty())
    return base::UsageError("--table needs shards of `try`; the gate has `stopgap table`");
  return merged;
}

void AddScheduleDir(const Command& command, std::string& directory) {
  command.AddText("--schedule-dir", "DIR", directory,
                  "Save schedules (recorded runs for `stopgap replay`) here");
}

void AddOutputs(const Command& command, reports::OutputFiles& files, std::string& schedule_dir) {
  AddJsonAndHtml(command, files);
  command.AddText("--junit", "FILE", files.junit, "Write JUnit XML for CI test reports");
  command.AddText("--sarif", "FILE", files.sarif, "Write SARIF 2.1.0 for code scanning");
  command.AddText("--summary", "FILE", files.summary, "Write a Markdown summary");
  AddScheduleDir(command, schedule_dir);
}

void AddExample(const Command& command, std::string& example) {
  command
      .AddText("--example", "[NAME]", example,
               "Test a bundled controller instead of your own: buggy or fixed; an operator of real "
               "Redis servers: redis or redis-fixed; SQL on PostgreSQL: migration or "
               "migration-fixed; or the Ptah operator on PostgreSQL: ptah, "
               "ptah-exchanged or ptah-table")
      .ValueIsOptional("buggy")
      .OneOf({"buggy", "fixed", "migration", "migration-fixed", "redis", "redis-fixed", "ptah",
              "ptah-exchanged", "ptah-table"});
}

void AddAllowHostNetwork(const Command& command, bool& value) {
  command.AddSwitch("--allow-host-network", value,
                    "Run the controller even if this machine cannot isolate it from the network");
}

Flag AddDesign(const Command& command, std::string& design) {
  const std::vector<std::string> names = {"current", "newer", "execution", "older",
                                          "older-patched"};
  const std::string help =
      absl::StrCat("Variant of the lifecycle: ", absl::StrJoin(names, ", "),
                   "; see docs/gate/designs.md", design.empty() ? " (default: as recorded)" : "");
  return command.AddText("--design", "NAME", design, help).OneOf(names);
}

int PrintHelp(const HelpText& help) {
  std::fputs(help.text.c_str(), stdout);
  return base::kExitOk;
}

absl::StatusOr<int> WithReports(const reports::OutputFiles& outputs, const std::string& command,
                                const std::vector<std::string>& inputs,
                                absl::FunctionRef<absl::StatusOr<int>()> run) {
  RETURN_IF_ERROR(reports::CheckOutputs(outputs, inputs));
  reports::WriteFailure(outputs, command, "the command has not finished", /*only_replaces=*/true);
  const absl::StatusOr<int> code = run();
  if (!code.ok())
    reports::WriteFailure(outputs, command, std::string(code.status().message()),
                          /*only_replaces=*/true);
  return code;
}

int ExitCodeOf(const absl::StatusOr<int>& code) {
  if (!code.ok()) base::Warn(code.status().message());
  return code.value_or(base::kExitUsage);
}

int Main(int argc, char** argv, int (*run)(const std::vector<std::string>&)) {
  // Write the report files even if standard output is a closed pipe. Unlike SIG_IGN, a handler is
  // not inherited by the programs that we start.
  std::signal(SIGPIPE, [](int) {});
  setenv("STOPGAP_CALLED", argv[0], /*overwrite=*/0);  // See base::Program.
  FindArchive();
  const int code = run({argv + 1, argv + argc});
  const bool written = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  if (!written) base::Warn("standard output cannot be written");
  return base::FinalExitCode(code, written);
}

}  // namespace cli

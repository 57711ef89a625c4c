#include "try/cli/flags.h"

#include <algorithm>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/command.h"
#include "base/status_macros.h"
#include "try/config/file.h"

namespace cli::try_program {
namespace {

namespace config = try_::config;

// Stores a flag's value in `field`. A flag such as `--faults NAME,...` takes a list.
absl::Status SetField(const config::Field& field, const std::string& text,
                      config::Campaign& campaign) {
  const bool takes_list = config::SettingOf(field).flag().ends_with(",...");
  if (!takes_list) return config::SetFromFlag(field, text, campaign);
  for (const absl::string_view choice : absl::StrSplit(text, ','))
    RETURN_IF_ERROR(config::SetFromFlag(field, std::string(choice), campaign));
  return absl::OkStatus();
}

// Adds the fields of the Campaign that are also flags.
void AddSettings(const Command& command, config::Campaign& campaign) {
  for (const config::Field* field : config::FieldsOf(*campaign.GetDescriptor())) {
    const std::string key = config::KeyOf(*field);
    const std::string name = "--" + key;
    if (!config::SettingOf(*field).has_flag()) {
      command.ExplainAbsence(name, key + " is a key of stopgap.yaml, and not a flag");
      continue;
    }
    const std::string help = absl::StrCat(absl::StripSuffix(config::SummaryOf(*field), "."),
                                          field->is_repeated() ? " (repeatable)" : "");
    const Setter set = [field, &campaign](const std::string& text) {
      return SetField(*field, text, campaign);
    };
    if (field->type() == config::Field::TYPE_BOOL) {
      command.AddSwitch(name, set, help);
      continue;
    }
    const Flag flag = command.AddValue(name, set,
                                       {.value_name = config::SettingOf(*field).flag(),
                                        .default_value = config::DefaultOf(*field),
                                        .description = help});
    if (field->is_repeated()) flag.Repeatable();
  }
}

void AddTry(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(
      parser, "try",
      {"This tests the workloads of stopgap.yaml, which `stopgap init` writes. Flags add to that "
       "file. With the controller's command after --, the file is optional:",
       "  stopgap try --crds config/crd/bases --apply config/samples -- bin/manager",
       "Stopgap runs the controller against a real API server, crashes it after each write and "
       "restarts it. It also injects API faults such as lost responses. It reports a bug if the "
       "outcome differs from that of the reference run, which has none of these faults. It also "
       "lets Pods, nodes and the API server fail, and reports a bug if the application does not "
       "recover.",
       "A passing verdict also needs evidence that the reference run succeeded; see `stopgap "
       "check --help`.",
       "The controller finds the API server through KUBECONFIG or the in-cluster configuration. "
       "Set KUBEBUILDER_ASSETS to use the kube-apiserver in that directory.",
       "Exit codes: 0 no bug found; 1 bug found; 2 invalid input; 3 inconclusive or incomplete; 4 "
       "the checked-in table has changed."});
  auto& options = command.Bind<try_::TryOptions>(parsed);
  command.TakeCommandLine(options.command);
  AddExample(command, options.example);
  command
      .AddText("--config", "FILE", options.config,
               "Read this project file (default: stopgap.yaml, if it exists)")
      .Excludes("--example");
  command.AddList("--workload", "NAME", options.workloads, "Test only this workload of the file");
  command.AddText("--accept", "REASON", options.accept,
                  "Add rules to the file that accept the bugs that are found");

  command.StartGroup("Settings (`stopgap init --reference` lists the file's other keys)");
  AddSettings(command, options.flags);

  command.StartGroup("Execution");
  command.AddNumber("--parallel", options.parallel, 1, 64,
                    "Maximum number of sandboxes to run at once (default: one per available core)");
  command
      .AddText("--shard", "K/N", options.shard,
               "Run only shard K of N; combine the --json files with `stopgap merge`")
      .Excludes("--accept");
  command.AddNumber("--max-runs", options.runs_max, 1, 1'000'000,
                    "Execute only this many of the planned runs, such as 60 for a pull request. "
                    "Exits with 0 if they show no bug");
  command
      .AddNumber("--swarm", options.walks, 1, 100'000,
                 "Make this many random walks with several faults each, instead of the planned "
                 "runs; --seed selects them")
      .Excludes("--max-runs");
  command.AddDuration(
      "--time-budget", options.time_budget, absl::Seconds(1), absl::Hours(300),
      "Inject no more faults after this much real time, and list those left untested");
  AddAllowHostNetwork(command, options.allow_host_network);

  AddOutputs(command, options.outputs, options.schedule_dir);
  command
      .AddText("--table", "FILE", options.outputs.table,
               "Write the table of durable writes in Markdown, also to rewrite the checked-in one")
      .Excludes("--swarm");
  command.AddSwitch(
      "--verbose", options.is_verbose,
      "Print the plans, all details of the findings, and each fault or field that is left out");
}

void AddInit(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(
      parser, "init",
      {"Looks for a kustomize directory, Helm chart or rendered bundle, the controller's program "
       "and a sample. If there are several programs or samples, it asks on a terminal, and "
       "otherwise lists them. You can also name both:",
       "  stopgap init config/samples/database.yaml -- go run ./cmd/manager",
       "It then builds the controller, and runs it with the sample in the sandbox. If no standard "
       "condition shows success, it prints the sample's state, and on a terminal asks whether that "
       "is success. Then run `stopgap try`.",
       "Exit codes: 0 the file was written; 2 it exists, no operator was found, or a choice is "
       "missing; 3 it was written, but nothing shows that its sample has worked."});
  auto& options = command.Bind<try_::InitOptions>(parsed);
  command.TakeCommandLine(options.command);
  command.AddOptionalArguments(
      "SAMPLE", options.samples,
      "The file with the resource to test, and then any files that it needs");
  command.AddSwitch("--force", options.force, "Replace an existing file");
  command.AddSwitch("--no-check", options.no_check, "Do not build or run the controller");
  AddAllowHostNetwork(command, options.allow_host_network);
  command.AddSwitch("--schema", options.schema, "Only print the file's JSON Schema");
  command.AddSwitch("--reference", options.reference, "Only print the description of all keys")
      .Excludes("--schema");
}

absl::Status SetWrites(const std::string& text, try_::CheckOptions& options) {
  for (const absl::string_view item : absl::StrSplit(text, ',')) {
    uint32_t number = 0;
    if (!absl::SimpleAtoi(item, &number) || number == 0)
      return base::UsageError("expected numbers from 1, got ", text);
    if (!std::ranges::contains(options.writes, number)) options.writes.push_back(number);
  }
  return absl::OkStatus();
}

void AddCheck(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(
      parser, "check",
      {"For each workload, makes the reference run, which has no faults. Prints the kinds that "
       "the controller writes, and how many runs `try` would make. Saves the log, the objects, "
       "the Events and an HTML trace. As with `try`, a controller's command may follow --.",
       "A passing verdict needs evidence that the workload succeeded: a true and current Ready, "
       "Available, Succeeded or Complete condition, or `expect`. Without it, this prints the "
       "state that each resource reached. If that is success, repeat the command with --confirm.",
       "Exit codes: 0 ready for `try`; 1 bug found; 2 invalid input, or the controller fails; 3 "
       "inconclusive."});
  auto& options = command.Bind<try_::CheckOptions>(parsed);
  command.TakeCommandLine(options.test.command);
  command.AddText("--config", "FILE", options.test.config,
                  "Read this project file (default: stopgap.yaml, if it exists)");
  AddExample(command, options.test.example);
  command.AddList("--workload", "NAME", options.test.workloads,
                  "Run only this workload of the file");
  command.AddSwitch("--confirm", options.confirms,
                    "Where nothing shows success, add the state that is reached to the file as "
                    "`expect`");
  command.AddSwitch("--verbose", options.test.is_verbose,
                    "Print each write, the conditions, the images and the plans");
  command.AddSwitch("--pause", options.pauses,
                    "Then serve the cluster, and print a kubeconfig for kubectl");
  command
      .AddNumber("--step", options.pause_at, 0, 1'000'000,
                 "Serve it as it was after this step (default: the last)")
      .Needs("--pause");
  command
      .AddValue(
          "--write", [&options](const std::string& text) { return SetWrites(text, options); },
          {.value_name = "N,...",
           .default_value = "",
           .description = "Replay these writes of the table with their faults, and print the runs"})
      .Excludes("--pause")
      .Excludes("--confirm");
  AddAllowHostNetwork(command, options.test.allow_host_network);
  command.AddText("--schedule-dir", "DIR", options.test.schedule_dir, "Save the runs here");
  command.StartGroup("Settings, as for `stopgap try`");
  AddSettings(command, options.test.flags);
}

void AddRecord(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(
      parser, "record",
      {"Runs the command after -- against your controller in the sandbox, without faults, and adds "
       "its writes to stopgap.yaml. The command finds the cluster through KUBECONFIG:",
       "  stopgap record upgrade -- chainsaw test test/e2e/upgrade",
       "Exit codes: 0 the workload was added; 1 the command failed; 2 invalid input, or the "
       "controller fails; 3 it was added, but `check` fails on it."});
  auto& options = command.Bind<try_::RecordOptions>(parsed);
  command.TakeCommandLine(options.command);
  command.AddArgument("NAME", options.name, "Name of the new workload");
  command.AddText("--config", "FILE", options.test.config,
                  "Read and change this project file (default: stopgap.yaml)");
  AddAllowHostNetwork(command, options.test.allow_host_network);
}

// Checks that the words after "--" are present where they are required, and only there.
absl::Status CheckCommandLine(const Invocation& parsed) {
  const auto* record = std::get_if<try_::RecordOptions>(&parsed);
  if (record != nullptr && record->command.empty())
    return base::UsageError("expected a client: stopgap record NAME -- COMMAND");
  const auto* test = std::get_if<try_::TryOptions>(&parsed);
  if (test != nullptr && !test->command.empty() && !test->example.empty()) {
    return base::UsageError(
        "expected either --example or a controller: stopgap try [OPTIONS] -- bin/manager");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments) {
  Parser parser;
  Invocation parsed;
  for (const auto add : {AddInit, AddCheck, AddRecord, AddTry}) add(parser, parsed);
  std::optional<ReplayFlags> replay;
  std::optional<reports::MergeOptions> merge;
  AddReplay(parser, replay);
  AddMerge(parser, merge);
  ASSIGN_OR_RETURN(const std::optional<HelpText> help, parser.Parse(arguments));
  if (help) return Invocation(*help);
  if (replay) return Invocation(*replay);
  if (merge) return Invocation(*merge);
  RETURN_IF_ERROR(CheckCommandLine(parsed));
  return parsed;
}

}  // namespace cli::try_program

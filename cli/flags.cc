#include "cli/flags.h"

#include <CLI/CLI.hpp>
#include <algorithm>
#include <limits>
#include <memory>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "base/command.h"
#include "base/nearest.h"
#include "base/status_macros.h"
#include "base/version.h"
#include "engine/text_errors.h"
#include "reports/render/timeline.h"
#include "try/config/file.h"

namespace cli {
namespace {

constexpr size_t kHelpColumns = 100;
constexpr size_t kFlagColumns = 32;
constexpr char kHiddenGroup[] = "";

std::string Wrap(const std::string& text, size_t columns = kHelpColumns) {
  return absl::StrJoin(reports::Wrapped(text, columns), "\n");
}

// Wraps descriptions and shows defaults after them, instead of CLI11's list of constraints.
class HelpFormatter : public CLI::Formatter {
 public:
  HelpFormatter() {
    column_width(kFlagColumns);
    label("SUBCOMMAND", "COMMAND");
    label("Positionals", "Arguments");
  }
  std::string make_option_opts(const CLI::Option* option) const override {
    return option->get_positional() ? "" : " " + option->get_option_text();
  }
  std::string make_option_desc(const CLI::Option* option) const override {
    std::string text = option->get_description();
    if (!option->get_default_str().empty()) text += " (default: " + option->get_default_str() + ")";
    return Wrap(text, kHelpColumns - kFlagColumns);
  }
};

CLI::App& AddCommand(CLI::App& parent, const char* name, const char* summary,
                     std::vector<std::string> paragraphs) {
  for (std::string& paragraph : paragraphs) paragraph = Wrap(paragraph);
  return *parent.add_subcommand(name, summary)
              ->group("Commands")
              ->footer(absl::StrJoin(paragraphs, "\n\n"));
}

// Puts the flags declared from now on under `heading`.
void StartGroup(CLI::App& app, const char* heading) { app.option_defaults()->group(heading); }

// Keeps `--json --quiet` from writing a file named "--quiet".
std::string CheckValue(const std::string& text) {
  if (!text.empty() && !absl::StartsWith(text, "--")) return "";
  return absl::StrCat("expected a value, got \"", text, "\"");
}

CLI::Option* AddText(CLI::App& app, const char* name, const char* type, std::string& value,
                     const char* help) {
  return app.add_option(name, value, help)
      ->option_text(type)
      ->default_str(value)
      ->check(CheckValue);
}

CLI::Option* AddList(CLI::App& app, const char* name, const char* type,
                     std::vector<std::string>& values, const std::string& help) {
  return app.add_option(name, values, help + " (repeatable)")
      ->option_text(type)
      ->allow_extra_args(false)
      ->check([](const std::string& text) { return text.empty() ? "expected a value" : ""; });
}

// Adds a decimal flag in [min, max]. `Number` is an integer type or an optional of one.
template <class Number>
CLI::Option* AddNumber(CLI::App& app, const char* name, Number& value, uint64_t min, uint64_t max,
                       const char* help) {
  const auto parse = [=, &value](const std::string& text) {
    uint64_t number = 0;
    if (!absl::SimpleAtoi(text, &number) || number < min || number > max) {
      // NOLINT(exceptions): caught in ParseCommandLine.
      throw CLI::ValidationError(
          name, absl::StrCat("expected an integer from ", min, " to ", max, ", got ", text));
    }
    value = number;
  };
  CLI::Option* option = app.add_option_function<std::string>(name, parse, help)->option_text("N");
  if constexpr (std::is_integral_v<Number>) option->default_str(absl::StrCat(value));
  return option;
}

CLI::Option* AddDuration(CLI::App& app, const char* name, absl::Duration& value, absl::Duration min,
                         absl::Duration max, const char* help) {
  const auto parse = [=, &value](const std::string& text) {
    if (absl::ParseDuration(text, &value) && value >= min && value <= max) return;
    // NOLINT(exceptions): caught in ParseCommandLine.
    throw CLI::ValidationError(
        name, absl::StrCat("expected a duration such as 30s, from ", absl::FormatDuration(min),
                           " to ", absl::FormatDuration(max), ", got ", text));
  };
  return app.add_option_function<std::string>(name, parse, help)
      ->option_text("DURATION")
      ->default_str(value == absl::InfiniteDuration() ? "none" : absl::FormatDuration(value));
}

void AddScheduleDir(CLI::App& app, std::string& directory) {
  AddText(app, "--schedule-dir", "DIR", directory,
          "Save schedules (recorded runs for `stopgap replay`) here");
}

void AddJsonAndHtml(CLI::App& app, reports::OutputFiles& files) {
  StartGroup(app, "Output");
  AddText(app, "--json", "FILE", files.json, "Write the full result as JSON");
  AddText(app, "--html", "FILE", files.html, "Write an HTML report with step-by-step traces");
}

void AddOutputs(CLI::App& app, reports::OutputFiles& files, std::string& schedule_dir) {
  AddJsonAndHtml(app, files);
  AddText(app, "--junit", "FILE", files.junit, "Write JUnit XML for CI test reports");
  AddText(app, "--sarif", "FILE", files.sarif, "Write SARIF 2.1.0 for code scanning");
  AddText(app, "--summary", "FILE", files.summary, "Write a Markdown summary");
  AddScheduleDir(app, schedule_dir);
}

void AddWorkerFlags(CLI::App& app, gate::ExploreOptions& options) {
  AddNumber(app, "--parallel", options.parallel, 1, 64, "Number of scenarios to explore at once");
  app.add_flag("--quiet", options.quiet, "Do not print progress to standard error");
}

CLI::Option* AddFaultsMax(CLI::App& app, std::optional<uint32_t>& value) {
  return AddNumber(
      app, "--faults-max", value, 0, 1000,
      "Inject at most N faults per run, crashes included (default: set by the scenario)");
}

CLI::Option* AddDesign(CLI::App& app, std::string& design) {
  const std::vector<std::string> names = {"current", "newer", "guarantees", "older",
                                          "older-patched"};
  const std::string help =
      absl::StrCat("Variant of the lifecycle: ", absl::StrJoin(names, ", "),
                   "; see docs/gate/designs.md", design.empty() ? " (default: as recorded)" : "");
  return AddText(app, "--design", "NAME", design, help.c_str())->check(CLI::IsMember(names));
}

// Returns a command's options. `app` owns them and copies them to `parsed` if the command is used.
template <class Options>
Options& Bind(CLI::App& app, Invocation& parsed) {
  const auto options = std::make_shared<Options>();
  app.callback([options, &parsed] { parsed = *options; });
  return *options;
}

void AddAllowHostNetwork(CLI::App& app, bool& value) {
  app.add_flag("--allow-host-network", value,
               "Run the controller even if this machine cannot isolate it from the network");
}

// Adds the fields of the Campaign that are also flags.
void AddSettings(CLI::App& app, try_::config::Campaign& campaign) {
  namespace config = try_::config;
  for (const config::Field* field : config::FieldsOf(*campaign.GetDescriptor())) {
    if (!config::SettingOf(*field).has_flag()) continue;
    const std::string name = "--" + config::KeyOf(*field);
    const std::string help = absl::StrCat(absl::StripSuffix(config::SummaryOf(*field), "."),
                                          field->is_repeated() ? " (repeatable)" : "");
    const auto set = [=, &campaign](const std::string& text) {
      const absl::Status status = config::SetFromFlag(*field, text, campaign);
      // NOLINT(exceptions): caught in ParseCommandLine.
      if (!status.ok()) throw CLI::ValidationError(name, std::string(status.message()));
    };
    if (field->type() == config::Field::TYPE_BOOL) {
      app.add_flag_function(
          name, [set](int64_t count) { set(count > 0 ? "true" : "false"); }, help);
      continue;
    }
    const auto set_each = [=](const std::string& text) {
      if (!field->is_repeated() || config::SettingOf(*field).choices().empty()) return set(text);
      for (const absl::string_view one : absl::StrSplit(text, ',')) set(std::string(one));
    };
    app.add_option_function<std::string>(name, set_each, help)
        ->option_text(config::SettingOf(*field).flag())
        ->default_str(config::DefaultOf(*field))
        ->trigger_on_parse(field->is_repeated());
  }
}

void AddTry(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "try", "Crash-test your own controller, unmodified",
      {"This tests the workloads of stopgap.yaml, which `stopgap init` writes. Flags add to that "
       "file. With the controller's command after --, the file is optional:",
       "  stopgap try --crds config/crd/bases --apply config/samples -- bin/manager",
       "Stopgap runs the controller against a real API server, crashes it after each write and "
       "restarts it. It also injects API faults such as lost responses. It reports a bug if the "
       "outcome differs from that of the reference run, which has none of these faults.",
       "The controller finds the API server through KUBECONFIG or the in-cluster configuration. "
       "Set KUBEBUILDER_ASSETS to use the kube-apiserver in that directory.",
       "Exit codes: 0 no bug found; 1 bug found; 2 invalid input; 3 inconclusive or incomplete."});
  auto& options = Bind<try_::TryOptions>(app, parsed);
  AddText(app, "--example", "[NAME]", options.example,
          "Test a bundled controller instead of your own: buggy or fixed; or the Ptah operator on "
          "PostgreSQL: ptah, ptah-exchanged or ptah-table")
      ->expected(0, 1)
      ->default_str("buggy")
      ->check(CLI::IsMember({"buggy", "fixed", "ptah", "ptah-exchanged", "ptah-table"}));
  AddText(app, "--config", "FILE", options.config,
          "Read this project file (default: stopgap.yaml, if it exists)")
      ->excludes("--example");
  AddList(app, "--workload", "NAME", options.workloads, "Test only this workload of the file");
  AddText(app, "--accept", "REASON", options.accept,
          "Add rules to the file that accept the bugs that are found");

  StartGroup(app, "Settings (`stopgap init --reference` lists the file's other keys)");
  AddSettings(app, options.flags);

  StartGroup(app, "Execution");
  AddNumber(app, "--parallel", options.parallel, 1, 64,
            "Maximum number of control planes to run at once (default: one per core, up to 4)");
  AddText(app, "--shard", "K/N", options.shard,
          "Run only shard K of N; combine the --json files with `stopgap merge`")
      ->excludes("--accept");
  AddNumber(app, "--sample", options.sample, 1, 1'000'000,
            "Execute only this many of the planned runs, chosen by --seed; no finding is a pass");
  AddDuration(app, "--time-budget", options.time_budget, absl::Seconds(1), absl::Hours(300),
              "Inject no more faults after this much real time, and list those left untested");
  AddAllowHostNetwork(app, options.allow_host_network);

  AddOutputs(app, options.outputs, options.schedule_dir);
  AddText(app, "--table", "FILE", options.table,
          "Write a Markdown table of each write and the result of a crash after it");
}

void AddInit(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "init", "Write stopgap.yaml for the operator in this directory",
      {"Looks for a kustomize directory, Helm chart or rendered bundle, the controller's source "
       "and samples. It then builds the controller, and runs it in the sandbox to find a sample "
       "that works. Then run `stopgap try`.",
       "Exit codes: 0 the file was written; 2 it exists, or no operator was found; 3 it was "
       "written, but its sample has not worked."});
  auto& options = Bind<try_::InitOptions>(app, parsed);
  app.add_flag("--force", options.force, "Replace an existing file");
  app.add_flag("--no-check", options.no_check, "Do not build or run the controller");
  AddAllowHostNetwork(app, options.allow_host_network);
  app.add_flag("--schema", options.schema, "Only print the file's JSON Schema");
  app.add_flag("--reference", options.reference, "Only print the description of all keys")
      ->excludes("--schema");
}

void AddCheck(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "check", "Run your controller without faults, and show what `try` would do",
      {"For each workload, prints the writes of the reference run and the cost of the campaign. It "
       "saves that run's log, objects, Events and an HTML trace. As with `try`, a controller's "
       "command may follow --.",
       "Exit codes: 0 ready for `try`; 2 invalid input, or the controller fails; 3 inconclusive."});
  auto& options = Bind<try_::CheckOptions>(app, parsed);
  AddText(app, "--config", "FILE", options.test.config,
          "Read this project file (default: stopgap.yaml, if it exists)");
  AddList(app, "--workload", "NAME", options.test.workloads, "Run only this workload of the file");
  CLI::Option* pause = app.add_flag("--pause", options.pauses,
                                    "Then serve the cluster, and print a kubeconfig for kubectl");
  AddNumber(app, "--step", options.pause_at, 0, 1'000'000,
            "Serve it as it was after this step (default: the last)")
      ->needs(pause);
  AddAllowHostNetwork(app, options.test.allow_host_network);
  AddText(app, "--schedule-dir", "DIR", options.test.schedule_dir, "Save the runs here");
  StartGroup(app, "Settings, as for `stopgap try`");
  AddSettings(app, options.test.flags);
}

void AddRecord(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "record", "Turn an existing test into a workload",
      {"Runs the command after -- against your controller in the sandbox, without faults, and adds "
       "its writes to stopgap.yaml. The command finds the cluster through KUBECONFIG:",
       "  stopgap record upgrade -- chainsaw test test/e2e/upgrade",
       "Exit codes: 0 the workload was added; 1 the command failed; 2 invalid input, or the "
       "controller fails; 3 it was added, but `check` fails on it."});
  auto& options = Bind<try_::RecordOptions>(app, parsed);
  app.add_option("NAME", options.name, "Name of the new workload")->required();
  AddText(app, "--config", "FILE", options.test.config,
          "Read and change this project file (default: stopgap.yaml)");
  AddAllowHostNetwork(app, options.test.allow_host_network);
}

// Returns where to put the words after "--", or null if the command takes none.
std::vector<std::string>* CommandIn(Invocation& parsed) {
  if (auto* options = std::get_if<try_::TryOptions>(&parsed)) return &options->command;
  if (auto* options = std::get_if<try_::CheckOptions>(&parsed)) return &options->test.command;
  if (auto* options = std::get_if<try_::RecordOptions>(&parsed)) return &options->command;
  return nullptr;
}

bool TakesCommand(const std::string& name) {
  return name == "try" || name == "check" || name == "record";
}

void AddGate(CLI::App& root, Invocation& parsed) {
  CLI::App& app =
      AddCommand(root, "gate", "Model-check the built-in Ptah operator lifecycle",
                 {"The gate runs each scenario in a deterministic simulator, injects a stop (a "
                  "controller crash) before and after every durable write, and checks the "
                  "properties in docs/gate/properties.md. A window is the interval between two "
                  "durable writes. It is readable if, after a stop there, the next pass (one "
                  "Reconcile call) draws the right conclusion from the stored state.",
                  "Exit codes: 0 every window is readable; 1 a check failed; 2 invalid input; 3 "
                  "incomplete (a limit was reached or a scenario could not run); 4 a checked-in "
                  "document or regression schedule is out of date. With --exhaustive or "
                  "--random-pairs, reaching a limit is not an error."});
  auto& options = Bind<gate::GateOptions>(app, parsed);
  app.add_option("SCENARIO", options.explore.scenarios,
                 "Names or globs of scenarios in scenarios/ (default: all)");
  AddWorkerFlags(app, options.explore);
  AddText(app, "--shard", "K/N", options.shard,
          "Run only shard K of N; combine the --json files with `stopgap merge`");
  app.add_flag("--fail-fast", options.fail_fast, "Stop at the first violation")
      ->excludes("--shard");
  app.add_flag("--verbose", options.verbose, "List every scenario with its counts and verdict");

  StartGroup(app, "Search");
  CLI::Option* exhaustive = app.add_flag("--exhaustive", options.exhaustive,
                                         "Allow any number of faults per run, and list scenarios "
                                         "whose state space keeps growing");
  AddFaultsMax(app, options.faults_max)->excludes(exhaustive);
  app.add_flag("--no-extra-crash", options.no_extra_crash,
               "Do not allow one crash in addition to each scenario's fault bound");
  AddNumber(app, "--states-max", options.states_max, 0, 1'000'000'000,
            "Explore at most N states per scenario (default: set by the scenario)");
  AddDuration(app, "--timeout", options.timeout, absl::ZeroDuration(), absl::Hours(300),
              "Time limit for the whole search, such as 10m");
  CLI::Option* pairs = AddNumber(
      app, "--random-pairs", options.random_pairs, 1, 100'000,
      "Check N random scenarios, each combined with the faults and user actions of another");
  AddNumber(app, "--seed", options.seed, 0, std::numeric_limits<int64_t>::max(),
            "Seed for --random-pairs")
      ->needs(pairs);
  AddText(app, "--drop-assumption", "NAME", options.drop_assumption,
          "Show a counterexample without one of the assumptions listed with the verdict, such as "
          "lease-is-not-removed. Checks the scenarios that depend on it, unless others are named")
      ->excludes(pairs);
  AddText(app, "--exchange", "A,B", options.exchange,
          "Swap two Job dispatch steps to test whether their order matters, such as mark,create. "
          "Steps: authorize, lease, stage, snapshot, consume, mark, create, confirm, record");
  AddDesign(app, options.explore.design)->excludes("--exchange");

  AddOutputs(app, options.outputs, options.schedule_dir);

  StartGroup(app, kHiddenGroup);
  app.add_flag(
      "--exact", options.exact,
      "Do not canonicalize states; practical only for small scenarios with --faults-max 1");
  app.add_flag("--no-memo", options.no_memo,
               "Execute every pass instead of reusing memoized results");
  app.add_flag("--all-probes", options.all_probes, "Also run the probes that repeat a step");
  app.add_flag("--no-journal", options.no_journal, "Do not record which rules each pass follows");
}

void AddMerge(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "merge", "Combine the shards of gate or try into one report",
      {"All shards are required, and must come from the same binary, flags and input files. Exit "
       "codes: 2 if they do not; otherwise as for `stopgap gate` or `stopgap try`."});
  auto& options = Bind<reports::MergeOptions>(app, parsed);
  app.add_option("FILE", options.files, "Output of gate or try with `--shard K/N --json FILE`")
      ->required();
  AddOutputs(app, options.outputs, options.schedule_dir);
}

void AddReplay(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "replay", "Replay a saved run against the current code",
      {"Exit codes: 0 no violation; 1 a property is violated; 2 invalid input; 125 the "
       "code diverges from the schedule, so the result is inconclusive.",
       "With --live, also: 125 the real system differs from the simulator; 3 a step "
       "cannot be done live, or the replay was interrupted.",
       "A schedule saved by `try` supports only --json, --html, --bisect, --pause-at and "
       "--allow-host-network, and has the exit codes of `try`."});
  auto& options = Bind<gate::ReplayOptions>(app, parsed);
  app.add_option("FILE", options.file, "A schedule saved by gate, try or witness")->required();
  AddDesign(app, options.design);
  app.add_flag("--all", options.all, "Show every step and every changed field");
  CLI::Option* step = AddNumber(
      app, "--step", options.step, 0, 1'000'000,
      "Show only step N: its changes, the resulting state and the next reconcile after a restart");
  app.add_flag("--objects", options.objects, "With --step, also print the full objects")
      ->needs(step);
  AddNumber(app, "--pause-at", options.pause_at, 0, 1'000'000,
            "For a schedule of `try`: then serve the cluster as it was after step N, and print a "
            "kubeconfig for kubectl");
  AddText(app, "--save-regression", "NAME", options.save_regression,
          "Save a passing run in scenarios/regressions/, which the gate replays");
  app.add_flag("--bisect", options.bisect,
               "Exit with 125 if this revision cannot be built or cannot read the schedule, so "
               "that `git bisect run` skips it");
  CLI::Option* live = app.add_flag(
      "--live", options.live,
      "Repeat a schedule of gate or witness with the real manager, API server and database, and "
      "compare each write. Of the other flags, only --all and --design apply");
  AddAllowHostNetwork(app, options.allow_host_network);
  AddJsonAndHtml(app, options.outputs);
  for (const char* flag : {"--json", "--html", "--save-regression"}) step->excludes(flag);
  for (const char* flag :
       {"--step", "--json", "--html", "--save-regression", "--bisect", "--allow-host-network"}) {
    live->excludes(flag);
  }
}

void AddWitness(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "witness", "Show the shortest run of a scenario that reaches a goal",
      {"A goal is a durable write, such as dispatch-mark, or a value of a scenario's `reaches` "
       "field, such as \"verdict adopt\", \"step kill\", \"act suspend\", \"phase InSync\" or "
       "\"outcome Partial\". With --design, \"window NAME\" is an admitted window.",
       "The special goal unknown-outcome shows two runs that look identical to the controller "
       "although the Job ended differently.",
       "Exit codes: 0 reached; 1 unreachable; 2 invalid input; 3 a limit was reached first."});
  auto& options = Bind<gate::WitnessOptions>(app, parsed);
  app.add_option("SCENARIO", options.scenario, "Name of a scenario in scenarios/")->required();
  app.add_option("GOAL", options.goals, "Goals to reach in one run, in this order")->required();
  AddDesign(app, options.design);
  AddFaultsMax(app, options.faults_max);
  AddScheduleDir(app, options.schedule_dir);
}

gate::ReportOptions& AddReportFlags(CLI::App& app, gate::ReportOptions::Kind kind,
                                    Invocation& parsed) {
  auto& options = Bind<gate::ReportOptions>(app, parsed);
  options.kind = kind;
  AddList(app, "--scenario", "GLOB", options.explore.scenarios,
          "Explore only matching scenarios, and skip the checks that need all of them");
  AddWorkerFlags(app, options.explore);
  AddText(app, "--from", "FILE", options.from,
          "Read the output of `stopgap gate --json` instead of exploring the scenarios")
      ->excludes("--scenario")
      ->excludes("--parallel");
  return options;
}

CLI::Option* AddWrite(CLI::App& app, gate::ReportOptions& options, const std::string& document) {
  return app.add_flag("--write", options.write, "Update " + document + " instead of printing")
      ->excludes("--scenario");
}

void AddTable(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(
      root, "table", "Print how the lifecycle recovers from a crash at each write",
      {"Explores a few scenarios and derives every cell from their runs.",
       "Exit codes: 0 success; 1 an explored run violates a property; 2 invalid input; 3 a limit "
       "was reached; 4 with --check, a checked-in table is out of date."});
  auto& options = Bind<gate::TableOptions>(app, parsed);
  app.add_flag("--all", options.all, "Add readings, every other write, user actions and counts");
  AddText(app, "--format", "FORMAT", options.format, "markdown, html or json")
      ->check(CLI::IsMember({"markdown", "html", "json"}));
  AddText(app, "--example", "ROW", options.example,
          "Replay and save one run for each alternative in this row")
      ->excludes("--format")
      ->excludes("--all");
  AddDesign(app, options.design);
  AddScheduleDir(app, options.schedule_dir);
  CLI::Option* check =
      app.add_flag("--check", options.check, "Only verify that the tables in docs/ are up to date");
  CLI::Option* write =
      app.add_flag("--write", options.write, "Update the tables in docs/ instead of printing");
  write->excludes(check);
  for (const char* flag : {"--all", "--format", "--example", "--design"}) {
    check->excludes(flag);
    write->excludes(flag);
  }
}

void AddReports(CLI::App& root, Invocation& parsed) {
  using Kind = gate::ReportOptions::Kind;
  constexpr char kExitCodes[] =
      "Exit codes: 0 success; 1 a check failed; 2 invalid input; 3 a limit was reached.";
  CLI::App& app =
      AddCommand(root, "report", "Print coverage and other reports from the gate's results", {});

  CLI::App& coverage =
      AddCommand(app, "coverage", "Count how often each property, write and rule was exercised",
                 {"Fails if a property is violated, or if a durable write or lifecycle rule is "
                  "never reached and model/scenarios/rules.cc does not exempt it.",
                  kExitCodes});
  AddText(coverage, "--json", "FILE", AddReportFlags(coverage, Kind::kCoverage, parsed).json,
          "Also write the write and rule counts as JSON");

  CLI::App& safety =
      AddCommand(app, "safety-state", "List the status fields that crash recovery depends on",
                 {"Fails unless each field is written by its own resource family (schema or "
                  "migration) and by no other.",
                  kExitCodes});
  AddWrite(safety, AddReportFlags(safety, Kind::kSafetyState, parsed), "docs/gate/safety-state.md");

  CLI::App& guarantees = AddCommand(
      app, "guarantees", "List each guarantee with the properties and tests that check it",
      {"Fails if a property is violated or never exercised, or if a cited test does not exist. Use "
       "./tools/test to run the tests.",
       kExitCodes});
  AddReportFlags(guarantees, Kind::kGuarantees, parsed);

  CLI::App& order =
      AddCommand(app, "order", "List the scenarios by measured size, smallest first",
                 {"The gate explores them in the order of scenarios/order.txt.", kExitCodes});
  AddWrite(order, AddReportFlags(order, Kind::kOrder, parsed), "scenarios/order.txt");

  CLI::App& reference = AddCommand(
      app, "reference", "Check the pages that define properties, assumptions, rules and writes",
      {"The pages are generated from the declarations in model/. No scenario is explored.",
       "Exit codes: 0 the pages are up to date; 2 invalid input; 4 a page is out of date."});
  reference.add_flag("--write", Bind<gate::ReferenceOptions>(reference, parsed).write,
                     "Update the pages in docs/");
}

void AddExplain(CLI::App& root, Invocation& parsed) {
  CLI::App& app = AddCommand(root, "explain", "Define a name that the gate's reports use",
                             {"Exit codes: 0 success; 2 unknown name."});
  app.add_option("NAME", Bind<gate::ExplainOptions>(app, parsed).words,
                 "A property, assumption, durable write, rule, verdict or scenario")
      ->required();
}

// Rejects leftover arguments, suggesting a similar name, and a missing subcommand.
absl::Status CheckComplete(const CLI::App& app) {
  std::vector<std::string> commands, flags;
  for (const CLI::App* command : app.get_subcommands({})) commands.push_back(command->get_name());
  for (const CLI::Option* option : app.get_options()) flags.push_back(option->get_name());
  for (const std::string& extra : app.remaining()) {
    if (extra == "--") continue;
    for (const auto* field : try_::config::FieldsOf(*try_::config::Campaign::descriptor())) {
      const std::string key = try_::config::KeyOf(*field);
      if (TakesCommand(app.get_name()) && app.get_name() != "record" &&
          extra.substr(0, extra.find('=')) == "--" + key)
        return base::UsageError(key, " is a key of stopgap.yaml, and not a flag");
    }
    if (absl::StartsWith(extra, "-"))
      return base::UsageError("unknown option ", extra, base::DidYouMean(extra, flags));
    if (!commands.empty())
      return base::UsageError("unknown command \"", extra, "\"", base::DidYouMean(extra, commands));
    return base::UsageError("unexpected argument \"", extra, "\"",
                            TakesCommand(app.get_name()) ? "; put the command after --" : "");
  }
  if (commands.empty()) return absl::OkStatus();
  if (app.get_subcommands().empty())
    return base::UsageError("expected a command (", absl::StrJoin(commands, ", "), "); see --help");
  return CheckComplete(*app.get_subcommands().front());
}

// Rejects a flag without its value, as produced by an unset shell variable. CLI11 would take the
// next argument as the value. A value that starts with "--" must be written as --flag=VALUE.
absl::Status CheckValuesPresent(const CLI::App& root, const std::vector<std::string>& arguments) {
  for (size_t at = 1; at < arguments.size() && arguments[at] != "--"; ++at) {
    const std::string& flag = arguments[at];
    if (!absl::StartsWith(flag, "--")) continue;
    if (flag.find('=') == flag.size() - 1) return base::UsageError(flag, ": expected a value");
    if (at + 1 == arguments.size() || !absl::StartsWith(arguments[at + 1], "--")) continue;
    for (const CLI::App* command : root.get_subcommands({})) {
      const CLI::Option* option = command->get_option_no_throw(flag);
      if (command->get_name() == arguments[0] && option != nullptr &&
          option->get_items_expected_min() > 0) {
        return base::UsageError(flag, ": ", CheckValue(arguments[at + 1]));
      }
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments) {
  for (const std::string& argument : arguments) {
    if (engine::FirstNotUtf8(argument))
      return base::UsageError("expected UTF-8, got \"", argument, "\"");
  }
  Invocation parsed;
  CLI::App app("Stopgap finds crash-recovery bugs in Kubernetes controllers.", "stopgap");
  app.formatter(std::make_shared<HelpFormatter>())->allow_extras()->require_subcommand(0, 1);
  app.footer("Run `stopgap COMMAND --help` for a command's flags and exit codes.");
  app.set_version_flag(
      "--version", absl::StrCat("stopgap ", base::kVersion, " (revision ", base::Revision(), ")"));
  for (const auto add : {AddInit, AddCheck, AddRecord, AddTry, AddGate, AddMerge, AddReplay,
                         AddWitness, AddTable, AddReports, AddExplain})
    add(app, parsed);

  RETURN_IF_ERROR(CheckValuesPresent(app, arguments));
  // Another program's flags follow "--" and must not be parsed.
  const bool has_command = !arguments.empty() && TakesCommand(arguments[0]);
  const auto end =
      has_command ? std::find(arguments.begin(), arguments.end(), "--") : arguments.end();
  try {  // NOLINT(exceptions): CLI11 reports errors and --help by throwing.
    app.parse(std::vector<std::string>(std::make_reverse_iterator(end), arguments.rend()));
  } catch (const CLI::CallForHelp&) {  // NOLINT(exceptions)
    return HelpText{app.help()};
  } catch (const CLI::CallForVersion& version) {  // NOLINT(exceptions)
    return HelpText{absl::StrCat(version.what(), "\n")};
  } catch (const CLI::ArgumentMismatch& error) {  // NOLINT(exceptions)
    const std::string message = error.what();     // Starts with "--flag:".
    return base::UsageError(message.substr(0, message.find(':')), ": expected exactly one value");
  } catch (const CLI::ParseError& error) {  // NOLINT(exceptions)
    return base::UsageError(error.what());
  }
  RETURN_IF_ERROR(CheckComplete(app));
  if (end != arguments.end()) CommandIn(parsed)->assign(end + 1, arguments.end());
  if (std::holds_alternative<try_::RecordOptions>(parsed) && CommandIn(parsed)->empty())
    return base::UsageError("expected a client: stopgap record NAME -- COMMAND");
  if (auto* options = std::get_if<try_::TryOptions>(&parsed)) {
    if (!options->command.empty() && !options->example.empty()) {
      return base::UsageError(
          "expected either --example or a controller: stopgap try [OPTIONS] -- bin/manager");
    }
  }
  return parsed;
}

}  // namespace cli

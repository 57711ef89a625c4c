#include "gate/cli/flags.h"

#include <limits>

#include "base/capacity.h"
#include "base/status_macros.h"

namespace cli::gate_program {
namespace {

void AddParallel(const Command& command, std::optional<int>& parallel) {
  command.AddNumber("--parallel", parallel, 1, base::kWorkersMax,
                    "Number of worker processes (default: one per available core)");
}

Flag AddFaultsMax(const Command& command, std::optional<uint32_t>& value) {
  return command.AddNumber(
      "--faults-max", value, 0, 1000,
      "Inject at most N faults per run, crashes included (default: set by the scenario)");
}

void AddGate(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(
      parser, "gate",
      {"The gate runs each scenario in a deterministic simulator, crashes the operator "
       "before and after every durable write, and checks the guarantees in "
       "docs/lifecycle/overview.md. A crash window is the gap between two durable writes. "
       "It is readable if an operator that restarts there draws only true conclusions "
       "from the stored objects.",
       "Exit codes: 0 every window is readable; 1 a check failed; 2 invalid input; 3 "
       "incomplete (a limit was reached or a scenario or regression did not run); 4 a "
       "convention or the result of a what-if script has changed, or a checked-in "
       "document or regression schedule is out of date. With --exhaustive or "
       "--swarm, a limit that ends a started search is not an error."});
  auto& options = command.Bind<gate::GateOptions>(parsed);
  command.AddOptionalArguments("SCENARIO", options.explore.scenarios,
                               "Names or globs in scenarios/, or .textproto files (default: all)");
  AddParallel(command, options.explore.parallel);
  command.AddSwitch("--quiet", options.explore.quiet, "Do not print progress to standard error");
  command.AddText("--shard", "K/N", options.shard,
                  "Run only shard K of N; combine the --json files with `stopgap merge`");
  command
      .AddSwitch("--fail-fast", options.fail_fast,
                 "Search all scenarios shallowly first, and stop at the first violation, after a "
                 "brief search for a graver one")
      .Excludes("--shard");
  command.AddSwitch(
      "--verbose", options.verbose,
      "Also list every scenario, the coverage, the limits and the trace of every violation");
  command.ExplainAbsence("--write", "`stopgap table --write` regenerates the pages in docs/");

  command.StartGroup("Search");
  command.AddSwitch("--exhaustive", options.exhaustive,
                    "Allow any number of faults per run, and list scenarios "
                    "whose state space keeps growing");
  AddFaultsMax(command, options.faults_max).Excludes("--exhaustive");
  command
      .AddSwitch("--quick", options.quick,
                 "Crash before and after every kind of write, but inject only some of the other "
                 "faults, and replay no regressions")
      .Excludes("--exhaustive")
      .Excludes("--faults-max");
  command.AddNumber("--states-max", options.states_max, 0, 1'000'000'000,
                    "Explore at most N states per scenario (default: set by the scenario)");
  command.AddDuration("--time-budget", options.time_budget, absl::ZeroDuration(), absl::Hours(300),
                      "Time limit for the regressions and the search together, such as 10m");
  command
      .AddNumber("--swarm", options.swarm, 1, 100'000'000,
                 "Instead of the scenarios, make N random walks with many faults, each through its "
                 "own random scenario")
      .Excludes("--exhaustive")
      .Excludes("--faults-max")
      .Excludes("--quick")
      .Excludes("--states-max");
  command
      .AddNumber("--seed", options.seed, 0, std::numeric_limits<int64_t>::max(), "Seed for --swarm")
      .Needs("--swarm");
  command
      .AddText(
          "--drop-assumption", "NAME", options.drop_assumption,
          "Show a counterexample without one of the assumptions listed with the verdict, such as "
          "lease-is-not-removed. Checks the scenarios that depend on it, unless others are named")
      .Excludes("--swarm")
      .Excludes("--quick");
  command.AddText(
      "--exchange", "A,B", options.exchange,
      "Swap two Job dispatch steps to test whether their order matters, such as mark,create. "
      "Steps: authorize, lease, stage, snapshot, consume, mark, create, confirm, record");
  AddDesign(command, options.explore.design).Excludes("--exchange");
  const Flag write_sizes = command.AddSwitch(
      "--write-sizes", options.write_sizes,
      "After a full gate, record the scenarios' sizes, which order them and balance the shards");
  for (const char* flag : {"SCENARIO", "--shard", "--exhaustive", "--faults-max", "--quick",
                           "--swarm", "--drop-assumption", "--exchange", "--design"}) {
    write_sizes.Excludes(flag);
  }

  AddOutputs(command, options.outputs, options.schedule_dir);

  command.StartHiddenGroup();
  command.AddSwitch("--no-memo", options.no_memo,
                    "Explore the scenarios without reusing memoized results");
  command.AddText("--stop-at", "PROPERTY", options.stop_at,
                  "End the search of each scenario at its first violation of this invariant");
}

void AddWitness(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(
      parser, "witness",
      {"A goal is a durable write, such as dispatch-mark, or a value of a scenario's `reaches` "
       "field, such as \"conclusion adopt\", \"step kill\", \"act suspend\", \"phase InSync\" or "
       "\"outcome Partial\". With --design, \"window NAME\" is an admitted window or a hole.",
       "The goal crash is a crash of the manager, as in `job-created crash job-adopted`. The "
       "special goal unknown-outcome shows two runs that look identical to the controller "
       "although the Job ended differently.",
       "Exit codes: 0 reached; 1 unreachable; 2 invalid input; 3 a limit was reached first."});
  auto& options = command.Bind<gate::WitnessOptions>(parsed);
  command.AddArgument("SCENARIO", options.scenario, "Name of a scenario in scenarios/");
  command.AddArguments("GOAL", options.goals, "Goals to reach in one run, in this order");
  AddDesign(command, options.design);
  AddFaultsMax(command, options.faults_max);
  AddScheduleDir(command, options.schedule_dir);
}

void AddTable(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(
      parser, "table",
      {"Explores a few scenarios and derives every cell from their runs.",
       "Exit codes: 0 success; 1 an explored run violates a property; 2 invalid input; 3 a limit "
       "was reached or a worker died; 4 with --check, a checked-in table is out of date."});
  auto& options = command.Bind<gate::TableOptions>(parsed);
  command.AddSwitch("--all", options.all,
                    "Add read-only operations, every other write and user actions");
  command.AddText("--format", "FORMAT", options.format, "markdown, html or json")
      .OneOf({"markdown", "html", "json"});
  command
      .AddText("--example", "ROW", options.example,
               "Replay and save one run for each alternative in this row")
      .Excludes("--format")
      .Excludes("--all");
  AddDesign(command, options.design);
  AddParallel(command, options.parallel);
  AddScheduleDir(command, options.schedule_dir);
  const Flag check = command.AddSwitch("--check", options.check,
                                       "Only verify that the table in docs/ is up to date");
  const Flag write = command.AddSwitch("--write", options.write,
                                       "Regenerate the table and the reference pages in docs/");
  write.Excludes("--check");
  for (const char* flag : {"--all", "--format", "--example", "--design"}) {
    check.Excludes(flag);
    write.Excludes(flag);
  }
}

void AddExplain(const Parser& parser, Invocation& parsed) {
  const Command command = AddCommand(parser, "explain", {"Exit codes: 0 success; 2 unknown name."});
  command.AddArguments("NAME", command.Bind<gate::ExplainOptions>(parsed).words,
                       "A term, property, assumption, durable write, lifecycle rule or scenario");
}

}  // namespace

absl::StatusOr<Invocation> ParseCommandLine(const std::vector<std::string>& arguments) {
  Parser parser;
  Invocation parsed;
  for (const auto add : {AddGate, AddTable, AddWitness, AddExplain}) add(parser, parsed);
  std::optional<ReplayFlags> replay;
  std::optional<reports::MergeOptions> merge;
  AddReplay(parser, replay);
  AddMerge(parser, merge);
  ASSIGN_OR_RETURN(const std::optional<HelpText> help, parser.Parse(arguments));
  if (help) return Invocation(*help);
  if (replay) return Invocation(*replay);
  if (merge) return Invocation(*merge);
  return parsed;
}

}  // namespace cli::gate_program

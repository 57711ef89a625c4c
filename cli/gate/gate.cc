// `stopgap gate`: explores every scenario and fails when some window is unreadable.

#include <cstdio>
#include <limits>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "cli/arguments.h"
#include "cli/common/colour.h"
#include "cli/common/command.h"
#include "cli/gate/random_pairs.h"
#include "cli/gate/finish.h"
#include "cli/gate/explore.h"
#include "base/files.h"
#include "cli/common/interruption.h"
#include "cli/report/gate_input.h"
#include "cli/gate/baseline.h"
#include "cli/common/outputs.h"
#include "cli/gate/result_cache.h"
#include "reports/summarize.h"
#include "reports/render/terminal.h"

namespace cli {
namespace {

constexpr char kGateUsage[] =
    "stopgap gate [SCENARIO...] [OPTIONS]: explore every scenario, or those that are named (with * "
    "and\n"
    "? for any letters); fails when a window is unreadable\n"
    "\n"
    "  --scenario GLOB     the same as a name after `gate`\n"
    "  --exchange A,B      run the design with two steps exchanged, such as mark,create\n"
    "  --save FOLDER       where schedules of violations are saved (default: schedules)\n"
    "  --against PROGRAM   a build that is good, to say where this one goes another way (default:\n"
    "                      the last one in this clone that found everything readable)\n";

constexpr char kMoreGateUsage[] =
    "  --shard K/N         only part K of N; `stopgap merge` puts their --json files together\n"
    "  --results FOLDER    keep what is found, and use it again for the same program, scenario "
    "and\n"
    "                      options\n"
    "  --exact             absolute times and no renumbering: closes for small scenarios only, "
    "and\n"
    "                      with --faults-max 1\n"
    "  --no-memo           run every pass on real code, also one that had the same answers before\n"
    "  --no-journal        do not hear which rules passes follow; everything else is the same\n"
    "  --crossed N         N pairs of scenarios, those of the first with the people and the world "
    "of\n"
    "                      the second: what nobody wrote; a limit is no reason to end with 3\n"
    "  --seed N            which pairs: the same number draws the same ones (default: 1)\n"
    "  --quick             one fault and 500 states in every scenario, and nothing has to be\n"
    "                      reached: a first look, whose limits are no reason to end with 3\n"
    "  --closed            any number of faults in every scenario; names those that do not close,\n"
    "                      with what grows there, which is no reason to end with 3\n"
    "  --faults-max N      the last layer of faults, instead of the scenario's; 0: none\n"
    "  --states-max N      give up beyond so many states, instead of the scenario's limit\n"
    "  --seconds-max N     give up after so long\n"
    "  --jobs N            explore so many scenarios at once (default: 2)\n"
    "  --quiet             no progress on standard error\n"
    "\n"
    "The steps are authorize, lease, stage, snapshot, consume, mark, create, confirm, record.\n"
    "Exit codes: 0 every window is readable over the whole space asked for; 1 one is not; 2 the\n"
    "input was wrong; 3 a limit came first or a scenario could not be run, so nothing is claimed\n"
    "about the rest; 4 every window is readable, and a document that is checked in says something\n"
    "else than was seen.\n";

// The planted mutant that every gate run must catch, where it is planted, and what must catch it.
constexpr char kCanaryExchange[] = "mark,create";
constexpr char kCanaryScenario[] = "schema-always";
constexpr char kCanaryProperty[] = "withdrawal-is-narrow";
// Many times what it has; a lifecycle that never comes to rest has no end either.
constexpr uint64_t kCanaryStatesMax = 20'000;

// How many faults a quick gate looks at. What most changes break shows with the first one.
constexpr uint32_t kQuickFaults = 1;
// And how many states of a scenario at most, nearest first, so that all take less than 20 seconds.
constexpr uint64_t kQuickStates = 500;

// Of a pair that was drawn, so that many are looked at and not one of them for long.
constexpr uint64_t kCrossedStates = 1500;

// Where a scenario counts as one that does not close: several times what most need.
constexpr uint64_t kClosedStates = 40'000;

// How many states that count as a known one are gone on from all the same
// (model/engine/merge_check.h).
constexpr uint32_t kMergeChecks = 2;
constexpr uint32_t kExhaustiveMergeChecks = 16;

struct Request {
  ExploreRequest explore;
  Ending ending;
  reports::GateReport report;  // What was asked for; what is found comes to it.
  // What finds everything readable is a good build: it looked at every scenario.
  bool tells_good = false;
};

// Leaves of all scenarios those of one part. Neighbours, which often cost alike, go to different
// parts.
absl::Status TakeShard(const std::string& text, Request& request) {
  const std::vector<std::string> parts = absl::StrSplit(text, '/');
  uint32_t number = 0, count = 0;
  constexpr uint32_t kPartsMax = 1000;
  if (parts.size() != 2 || !absl::SimpleAtoi(parts[0], &number) ||
      !absl::SimpleAtoi(parts[1], &count) || number < 1 || number > count || count > kPartsMax) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected --shard to be a part of all, such as 1/4, got ", text));
  }
  std::vector<model::LoadedScenario> own;
  for (size_t at = number - 1; at < request.explore.scenarios.size(); at += count) {
    own.push_back(std::move(request.explore.scenarios[at]));
  }
  request.explore.scenarios = std::move(own);
  request.report.mutable_shard()->set_number(number);
  request.report.mutable_shard()->set_count(count);
  request.report.mutable_shard()->set_of_whole(request.report.whole());
  request.report.mutable_shard()->set_of_some(request.ending.is_of_some);
  request.report.set_whole(false);
  request.ending.is_part = true;
  return absl::OkStatus();
}

// Everything that was asked for and decides what is found.
std::string OptionsText(const Arguments& arguments) {
  std::vector<std::string> options;
  for (const char* name : {"--exact", "--no-memo", "--no-journal", "--quick", "--closed"}) {
    if (arguments.Has(name)) options.push_back(name);
  }
  for (const char* name : {"--crossed", "--seed", "--exchange", "--faults-max", "--states-max"}) {
    if (const auto value = arguments.Get(name)) options.push_back(absl::StrCat(name, "=", *value));
  }
  return absl::StrJoin(options, " ");
}

// Reads how many faults and states are looked at, and how closely.
absl::Status ReadLimits(const Arguments& arguments, Request& request) {
  model::CheckOptions& options = request.explore.options;
  const bool quick = arguments.Has("--quick"), closed = arguments.Has("--closed");
  for (const char* option : {"--quick", "--closed"}) {
    if (arguments.Has(option) && arguments.Has("--faults-max")) {
      return absl::InvalidArgumentError(
          absl::StrCat(option, " says how many faults, so --faults-max cannot"));
    }
  }
  if (quick && closed) {
    return absl::InvalidArgumentError("--quick looks at one fault, and --closed at any number");
  }
  const auto faults_max = arguments.Number("--faults-max", 1000);
  if (!faults_max.ok()) return faults_max.status();
  const auto states_max = arguments.Number("--states-max", 1'000'000'000);
  if (!states_max.ok()) return states_max.status();
  const auto seconds_max = arguments.Number("--seconds-max", 1'000'000);
  if (!seconds_max.ok()) return seconds_max.status();
  request.explore.seconds_max = *seconds_max;
  if (*faults_max) options.faults_max = static_cast<uint32_t>(**faults_max);
  options.states_max = *states_max;
  options.merge_checks_max = kMergeChecks;
  if (closed) {
    options.faults_max = model::kNoLimit;
    options.states_max = states_max->value_or(kClosedStates);
    options.merge_checks_max = kExhaustiveMergeChecks;
    options.watch_growth = true;
  }
  if (quick) {
    options.merge_checks_max = 0;
    options.vary_jobs = false;
    options.faults_max = kQuickFaults;
    options.states_max = states_max->value_or(kQuickStates);
    options.hold_to_goals = false;
  }
  request.report.set_quick(quick);
  request.report.set_closed(closed);
  return absl::OkStatus();
}

// Puts pairs of the scenarios in their place, where they are asked for.
absl::Status DrawPairs(const Arguments& arguments, Request& request) {
  const auto count = arguments.Number("--crossed", 100'000);
  if (!count.ok()) return count.status();
  const auto seed = arguments.Number("--seed", std::numeric_limits<int64_t>::max());
  if (!seed.ok()) return seed.status();
  if (!*count) {
    if (!*seed) return absl::OkStatus();
    return absl::InvalidArgumentError(
        "--seed says which pairs --crossed N draws, and it is not there");
  }
  request.explore.scenarios = DrawCrossed(request.explore.scenarios, **count, seed->value_or(1));
  if (request.explore.scenarios.empty()) {
    return absl::InvalidArgumentError("no two of these scenarios can be crossed");
  }
  request.report.set_crossed(static_cast<uint32_t>(request.explore.scenarios.size()));
  if (!arguments.Has("--states-max")) request.explore.options.states_max = kCrossedStates;
  return absl::OkStatus();
}

// Reads where everything goes that is found.
absl::Status ReadEnding(const Arguments& arguments, Ending& ending) {
  absl::StatusOr<Outputs> outputs = Outputs::Of(arguments);
  if (!outputs.ok()) return outputs.status();
  ending.outputs = *std::move(outputs);
  if (const auto other = arguments.Get("--against")) {
    if (!IsProgram(*other)) {
      return absl::InvalidArgumentError(absl::StrCat("--against ", *other, ": is no program"));
    }
    ending.against = *other;
  } else {
    ending.against = LastGoodBuild();
  }
  ending.folder = arguments.Get("--save").value_or(ending.folder);
  const absl::Status may = MayWriteInto(ending.folder);
  if (may.ok()) return may;
  if (arguments.Has("--save")) return may;
  // Nobody asked for this folder, and a tree that can only be read can still be checked.
  std::fprintf(stderr, "stopgap: %s; no schedule will be saved without --save FOLDER\n",
               std::string(may.message()).c_str());
  return absl::OkStatus();
}

absl::StatusOr<Request> Read(const Arguments& arguments) {
  Request request;
  std::vector<std::string> names = arguments.All("--scenario");
  names.insert(names.end(), arguments.rest().begin(), arguments.rest().end());
  absl::StatusOr<std::vector<model::LoadedScenario>> scenarios = ScenariosNamed(names);
  if (!scenarios.ok()) return scenarios.status();
  request.explore.scenarios = *std::move(scenarios);
  model::CheckOptions& options = request.explore.options;
  if (const auto steps = arguments.Get("--exchange")) {
    auto design = model::DesignWithExchange(*steps);
    if (!design.ok()) return design.status();
    options.design = *std::move(design);
  }
  options.exact = arguments.Has("--exact");
  options.memo = !arguments.Has("--no-memo");
  options.journal = !arguments.Has("--no-journal");
  if (absl::Status status = ReadLimits(arguments, request); !status.ok()) return status;
  const absl::StatusOr<int> at_once = AtOnce(arguments);
  if (!at_once.ok()) return at_once.status();
  request.explore.at_once = *at_once;
  request.explore.quiet = arguments.Has("--quiet");
  // Asked for before anybody waits; what is exempt counts at the end.
  if (const auto exemptions = ReadExemptions(); !exemptions.ok()) return exemptions.status();

  reports::GateReport& report = request.report;
  const std::string asked = OptionsText(arguments);
  request.ending.is_of_some =
      !names.empty() || arguments.Has("--exchange") || arguments.Has("--crossed");
  if (absl::Status status = DrawPairs(arguments, request); !status.ok()) return status;
  report.set_silent(!options.journal);
  report.set_options(asked);
  report.set_whole(names.empty() && !arguments.Has("--seconds-max") &&
                   (asked.empty() || asked == "--no-memo" || asked == "--no-journal"));
  request.tells_good = report.whole() || (names.empty() && asked == "--quick");
  if (const auto shard = arguments.Get("--shard")) {
    request.tells_good = false;
    if (absl::Status status = TakeShard(*shard, request); !status.ok()) return status;
    report.set_program(ProgramDigest());
    // Parts go together only if they are of one selection.
    report.set_options(absl::StrCat(asked, names.empty() ? "" : " of ", absl::StrJoin(names, " ")));
  }
  if (const auto folder = arguments.Get("--results")) {
    if (absl::Status may = MayWriteInto(*folder); !may.ok()) return may;
    request.explore.results = Results(*folder, asked);
  }
  if (absl::Status status = ReadEnding(arguments, request.ending); !status.ok()) return status;
  return request;
}

// Plants the mutant and says whether it was caught.
reports::CanaryReport RunCanary(const Request& request) {
  reports::CanaryReport canary;
  canary.set_scenario(kCanaryScenario);
  canary.set_mutant(absl::StrCat("exchange ", kCanaryExchange));
  canary.set_property(kCanaryProperty);
  const auto scenarios = ScenariosNamed({kCanaryScenario});
  const auto design = model::DesignWithExchange(kCanaryExchange);
  if (!scenarios.ok() || !design.ok()) {
    canary.set_absent(true);
    return canary;
  }
  ExploreRequest explore;
  explore.scenarios = *scenarios;
  explore.options.design = *design;
  explore.options.faults_max = 1;
  explore.options.states_max = kCanaryStatesMax;
  explore.at_once = request.explore.at_once;
  explore.quiet = true;
  for (const reports::ScenarioReport& report : ExploreAll(explore)) {
    for (const reports::ViolationReport& violation : report.violations()) {
      if (violation.property() == kCanaryProperty) canary.set_caught(true);
    }
  }
  return canary;
}

}  // namespace

int Gate(const std::vector<std::string>& words) {
  OptionNames names = {.with_value = {"--scenario", "--crossed", "--seed", "--exchange", "--save",
                                      "--against", "--shard", "--results", "--faults-max",
                                      "--states-max", "--seconds-max", "--jobs"},
                       .without_value = {"--exact", "--no-memo", "--no-journal", "--quick",
                                         "--closed", "--quiet", "--help"},
                       .repeated = {"--scenario"}};
  names.with_value.insert(std::begin(kOutputOptions), std::end(kOutputOptions));
  const absl::StatusOr<Arguments> arguments = Arguments::Parse(words, names);
  if (!arguments.ok()) return Refuse(std::string(arguments.status().message()));
  if (arguments->Has("--help")) {
    std::fputs(absl::StrCat(kGateUsage, kOutputsUsage, kMoreGateUsage).c_str(), stdout);
    return kAllReadable;
  }
  absl::StatusOr<Request> read = Read(*arguments);
  if (!read.ok()) return Refuse(std::string(read.status().message()));
  Request& request = *read;

  request.explore.interrupted = NoticeInterruptions();
  Say(reports::TerminalHeading());
  request.explore.on_report = [](reports::ScenarioReport& report) {
    Say(reports::TerminalLine(report));
    std::fflush(stdout);
  };
  reports::GateReport& report = request.report;
  for (reports::ScenarioReport& scenario : ExploreAll(request.explore)) {
    *report.add_scenarios() = std::move(scenario);
  }
  report.set_interrupted(*request.explore.interrupted != 0);
  if (report.interrupted()) {
    report.set_whole(false);
  } else {
    *report.mutable_canary() = RunCanary(request);
  }
  const int code = EndGate(request.ending, report);
  if (code == kAllReadable && request.tells_good) KeepAsLastGood(report.whole());
  return code;
}

}  // namespace cli

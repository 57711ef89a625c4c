#include "gate/gate.h"

#include <cstdio>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "base/command.h"
#include "base/files.h"
#include "base/interruption.h"
#include "base/status_macros.h"
#include "gate/explore.h"
#include "gate/finish.h"
#include "gate/follow_up.h"
#include "gate/order.h"
#include "gate/regressions.h"
#include "gate/shallow.h"
#include "gate/swarm.h"
#include "gate/workers.h"
#include "model/catalog/assumptions.h"
#include "reports/gate/summarize.h"
#include "reports/merge.h"
#include "reports/render/colour.h"
#include "reports/render/gate_text.h"
#include "reports/render/outputs.h"
#include "reports/result.h"

namespace gate {
namespace {

// The canary is a deliberate bug that every gate run must detect.
constexpr char kCanaryExchange[] = "mark,create";
constexpr char kCanaryScenario[] = "schema-always";
constexpr char kCanaryProperty[] = "unmarked-apply-has-no-job";
// Far more than it needs; bounds the search if the lifecycle never converges.
constexpr uint64_t kCanaryStatesMax = 20'000;

// With fewer scenarios, the full search reaches each of them soon enough.
constexpr size_t kShallowScenariosMin = 10;

// See docs/gate/reference.md#searching-without-a-fault-bound for why some scenarios exceed it.
constexpr uint64_t kExhaustiveStates = 40'000;

// The number of merged states to verify (engine/merge_check.h).
constexpr uint32_t kMergeChecks = 2;
constexpr uint32_t kExhaustiveMergeChecks = 16;

// Returns whether the shard takes the regression with the index `at`. They cost about the same.
bool ShardTakes(const reports::Shard& shard, size_t at) {
  return at % shard.count() + 1 == shard.number();
}

// Records the selection in `shard`, and removes the scenarios of the other shards.
void SelectShard(std::vector<model::LoadedScenario>& scenarios, reports::Shard& shard) {
  const std::vector<uint32_t> shard_of =
      ShardsOf(scenarios, shard.count(), shard.whole() ? kSizeOfTheTable : 0);
  std::vector<model::LoadedScenario> selected;
  for (size_t at = 0; at < scenarios.size(); ++at) {
    reports::AddInput("scenario " + scenarios[at].name, scenarios[at].sha256, shard);
    shard.add_planned(scenarios[at].name);
    if (shard_of[at] != shard.number()) continue;
    shard.add_taken(scenarios[at].name);
    selected.push_back(std::move(scenarios[at]));
  }
  scenarios = std::move(selected);
}

bool HasOtherDesign(const GateOptions& options) {
  return options.explore.design != reports::kCurrentDesign;
}

// Returns the flags that affect the search, in a canonical form. Shards must agree on them.
std::string SearchFlags(const GateOptions& options) {
  std::vector<std::string> flags;
  if (options.no_memo) flags.push_back("--no-memo");
  if (!options.stop_at.empty()) flags.push_back("--stop-at=" + options.stop_at);
  if (options.exhaustive) flags.push_back("--exhaustive");
  if (options.swarm)
    flags.push_back(absl::StrCat("--swarm=", *options.swarm, " --seed=", options.seed));
  if (HasOtherDesign(options)) flags.push_back("--design=" + options.explore.design);
  if (!options.exchange.empty()) flags.push_back("--exchange=" + options.exchange);
  if (!options.drop_assumption.empty()) {
    flags.push_back("--drop-assumption=" + options.drop_assumption);
  }
  if (options.faults_max) flags.push_back(absl::StrCat("--faults-max=", *options.faults_max));
  if (options.quick) flags.push_back("--quick");
  if (options.states_max) flags.push_back(absl::StrCat("--states-max=", *options.states_max));
  return absl::StrJoin(flags, " ");
}

absl::StatusOr<model::CheckOptions> CheckOptionsFor(const GateOptions& options) {
  model::CheckOptions check;
  ASSIGN_OR_RETURN(check.design, model::DesignByName(options.explore.design));
  if (!options.exchange.empty()) {
    ASSIGN_OR_RETURN(check.design, model::DesignWithExchange(options.exchange));
  }
  if (!options.stop_at.empty()) {
    check.stop_at = model::PropertyByName(options.stop_at);
    if (!check.stop_at) return base::UsageError("--stop-at: unknown property ", options.stop_at);
  }
  check.memo = !options.no_memo;
  check.faults_max = options.faults_max;
  if (options.quick) check.state_budget = kQuickStates;
  if (options.fail_fast) check.stop_at_level = model::Level::kInvariant;
  check.follow_replanning = true;
  check.merge_checks_max = options.quick ? 0 : kMergeChecks;
  if (options.exhaustive) {
    check.faults_max = engine::kNoLimit;
    check.states_max = kExhaustiveStates;
    check.merge_checks_max = kExhaustiveMergeChecks;
  }

  if (options.states_max) check.states_max = options.states_max;
  return check;
}

// Which runs the gate is asked to check. A limit is no scope: reaching one makes the search
// incomplete. Nor is a flag that only turns a shortcut off.
enum class Scope {
  kFull,         // Every scenario with its own fault bound.
  kOtherFaults,  // Every scenario, with a sample of its faults or another bound.
  kSelection,    // Some scenarios, or another design or set of assumptions.
  kSwarm,
};

bool AltersTheModel(const GateOptions& options) {
  return HasOtherDesign(options) || !options.exchange.empty() || !options.drop_assumption.empty();
}

Scope ScopeOf(const GateOptions& options) {
  if (options.swarm) return Scope::kSwarm;
  if (AltersTheModel(options) || !options.explore.scenarios.empty()) return Scope::kSelection;
  const bool alters_the_faults = options.quick || options.exhaustive || options.faults_max;
  return alters_the_faults ? Scope::kOtherFaults : Scope::kFull;
}

// Whether random walks would stay within what the user has asked for. They have their own
// scenarios and faults, and all assumptions.
bool MayWalkToHarm(const GateOptions& options) {
  const bool has_limit = options.faults_max || options.states_max || !options.stop_at.empty();
  const Scope scope = ScopeOf(options);
  return !has_limit && scope != Scope::kSelection && scope != Scope::kSwarm;
}

// Loads the named scenarios and applies --drop-assumption.
absl::StatusOr<std::vector<model::LoadedScenario>> SelectScenarios(const GateOptions& options) {
  std::vector<std::string> names = options.explore.scenarios;
  if (options.swarm) {
    if (names.empty()) return std::vector<model::LoadedScenario>();
    return base::UsageError("--swarm draws its own scenarios, so it takes no scenario names; got ",
                            names.front());
  }
  if (options.drop_assumption.empty()) return ScenariosNamed(names);
  const auto dropped = model::AssumptionByName(options.drop_assumption);
  if (!dropped.ok()) return base::UsageError("--drop-assumption: ", dropped.status().message());
  if (names.empty()) names = absl::StrSplit((*dropped)->scenarios, ' ');
  ASSIGN_OR_RETURN(std::vector<model::LoadedScenario> scenarios, ScenariosNamed(names));
  for (model::LoadedScenario& scenario : scenarios) {
    ASSIGN_OR_RETURN(scenario, model::WithoutAssumption(scenario, options.drop_assumption));
  }
  return scenarios;
}

// Selects the scenarios and limits, and records the selection in `report` and `shard`.
absl::StatusOr<ExploreRequest> PlanSearch(const GateOptions& options, reports::GateReport& report,
                                          std::optional<reports::Shard>& shard) {
  const std::vector<std::string>& names = options.explore.scenarios;
  ExploreRequest request;
  ASSIGN_OR_RETURN(request.scenarios, SelectScenarios(options));
  ASSIGN_OR_RETURN(request.options, CheckOptionsFor(options));
  request.parallel = options.explore.parallel.value_or(DefaultWorkers());
  request.quiet = options.explore.quiet;
  request.first = LastFailedScenarios(options.schedule_dir);

  const Scope scope = ScopeOf(options);
  report.set_exhaustive(options.exhaustive);
  report.set_quick(options.quick);
  report.set_filtered(scope == Scope::kSelection || scope == Scope::kSwarm);
  report.set_whole(scope == Scope::kFull);
  request.observe_table = report.whole();
  request.by_rank = options.fail_fast && options.quick;
  request.suspects = ParseSuspects(base::GetEnv("STOPGAP_SUSPECTS"));
  // Other bounds and designs have other sizes than the recorded ones.
  request.limits_growth = !options.faults_max && !AltersTheModel(options) && !options.write_sizes;
  request.shows_loops = !options.exhaustive;
  if (options.fail_fast) {
    request.stops_after = [](const reports::ScenarioReport& one) {
      return !one.violations().empty();
    };
  }
  if (!options.shard.empty()) {
    ASSIGN_OR_RETURN(shard, reports::NewShard(options.shard));
    reports::AddInput("flags", absl::StrCat(SearchFlags(options), " ", absl::StrJoin(names, " ")),
                      *shard);
    shard->set_whole(report.whole());
    SelectShard(request.scenarios, *shard);
    report.set_whole(false);
  }
  return request;
}

// Lists the regressions of this run in `report`, and records those of all shards in `shard`.
absl::Status PlanRegressions(reports::GateReport& report, std::optional<reports::Shard>& shard) {
  if (report.filtered()) return absl::OkStatus();
  ASSIGN_OR_RETURN(const std::vector<reports::RegressionReport> all, ListRegressions());
  if (report.quick()) {
    report.set_regressions_skipped(static_cast<uint32_t>(all.size()));
    return absl::OkStatus();
  }
  for (size_t at = 0; at < all.size(); ++at) {
    if (shard) reports::AddInput(all[at].file(), all[at].sha256(), *shard);
    if (!shard || ShardTakes(*shard, at)) *report.add_regressions() = all[at];
  }
  return absl::OkStatus();
}

// Returns the walks of this run, and records the parts of all shards in `shard`.
SwarmPart PlanSwarm(const GateOptions& options, std::optional<reports::Shard>& shard) {
  SwarmPart part{.walks = options.swarm.value(), .seed = options.seed};
  if (!shard) return part;
  part.shards = shard->count();
  for (part.shard = 1; part.shard <= part.shards; ++part.shard) shard->add_planned(part.Name());
  part.shard = shard->number();
  shard->add_taken(part.Name());
  return part;
}

// Checks up front the files that are needed only after the search.
absl::Status CheckGateFiles(const GateOptions& options) {
  RETURN_IF_ERROR(reports::CheckOutputs(options.outputs));
  const absl::Status writable = base::CheckWritableDirectory(options.schedule_dir);
  if (writable.ok() || options.schedule_dir != reports::kDefaultScheduleDir) return writable;
  // The gate must still work in a read-only checkout.
  base::Warn(absl::StrCat(writable.message(), "; use --schedule-dir to save schedules elsewhere"));
  return absl::OkStatus();
}

// Explores the canary scenario with the deliberate bug and reports whether it was detected.
reports::CanaryReport RunCanary() {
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
  explore.options.stop_at = model::PropertyByName(kCanaryProperty);
  explore.quiet = true;
  for (const reports::ScenarioReport& report : ExploreAll(explore)) {
    for (const reports::ViolationReport& violation : report.violations()) {
      if (violation.property() == kCanaryProperty) canary.set_caught(true);
    }
  }
  return canary;
}

bool StartsShallowly(const GateOptions& options, const ExploreRequest& request) {
  const bool has_own_bounds = !options.quick && !options.exhaustive && !options.faults_max;
  return options.fail_fast && has_own_bounds && request.scenarios.size() >= kShallowScenariosMin;
}

void SearchInFull(const GateOptions& options, const ExploreRequest& request,
                  reports::GateReport& report) {
  ReplayRegressions(request, report);
  if (options.fail_fast && reports::CountRegressions(report, reports::kViolated) > 0) return;
  for (reports::ScenarioReport& scenario : ExploreAll(request))
    *report.add_scenarios() = std::move(scenario);
}

void ExploreScenarios(const GateOptions& options, ExploreRequest& request,
                      reports::GateReport& report) {
  if (options.verbose) {
    reports::Print(reports::ScenarioHeading());
    request.on_report = [](reports::ScenarioReport& scenario) {
      reports::Print(reports::ScenarioLine(scenario));
      std::fflush(stdout);
    };
  }
  if (!StartsShallowly(options, request) || !SearchShallowly(request, report))
    SearchInFull(options, request, report);
  // Any other search has gone on after its violations, as far as a further one would.
  if ((options.fail_fast || options.quick) && !request.IsInterrupted())
    SearchForHarm(request, report);
  report.set_skipped(static_cast<uint32_t>(request.scenarios.size()) - report.scenarios_size());
  if (report.skipped() > 0) report.set_whole(false);
}

}  // namespace

absl::StatusOr<int> RunGate(const GateOptions& options) {
  reports::GateReport report;
  std::optional<reports::Shard> shard;
  ASSIGN_OR_RETURN(ExploreRequest request, PlanSearch(options, report, shard));
  RETURN_IF_ERROR(PlanRegressions(report, shard));
  RETURN_IF_ERROR(CheckGateFiles(options));
  request.deadline = absl::Now() + options.time_budget;
  request.interrupted = base::InstallInterruptHandler();
  if (options.swarm) {
    ReplayRegressions(request, report);
    *report.add_scenarios() = RunSwarm(PlanSwarm(options, shard), request);
  } else {
    ExploreScenarios(options, request, report);
  }
  if (MayWalkToHarm(options) && !request.IsInterrupted())
    shard ? report.set_leaves_walks_to_merge(true) : WalkToHarm(request, report);
  report.set_interrupted(request.IsInterrupted());
  if (report.interrupted()) {
    report.set_whole(false);
  } else {
    *report.mutable_canary() = RunCanary();
  }
  return FinishGate({.schedule_dir = options.schedule_dir,
                     .outputs = options.outputs,
                     .shard = shard,
                     .verbose = options.verbose,
                     .writes_order = options.write_sizes,
                     .parallel = request.parallel,
                     .keep_going = [&] { return !request.IsInterrupted(); }},
                    std::move(report));
}

}  // namespace gate

#include "gate/explore.h"

#include <unistd.h>

#include <algorithm>
#include <cstdio>
#include <ctime>
#include <filesystem>
#include <iterator>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/time/clock.h"
#include "base/command.h"
#include "base/files.h"
#include "base/nearest.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "gate/order.h"
#include "gate/progress.h"
#include "gate/workers.h"
#include "model/judge/properties.h"
#include "model/passes/prepare.h"
#include "model/scenarios/scenario.pb.h"
#include "model/table/table.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"

namespace gate {
namespace {

constexpr absl::Duration kShowEvery = absl::Seconds(1);

// After an interruption, a worker that has found a violation gets this long to describe it.
constexpr absl::Duration kTimeToReport = absl::Seconds(20);

constexpr char kNotExplored[] = "not explored: the run was interrupted";

reports::ScenarioReport Failed(const model::LoadedScenario& scenario, const std::string& why) {
  reports::ScenarioReport report;
  report.set_scenario(scenario.name);
  report.set_path(scenario.path);
  report.set_family(FamilyOf(scenario));
  report.set_verdict(reports::kUndecided);
  report.set_error(why);
  return report;
}

// Prints that `scenario` violates `property`, unless any scenario has done so before.
void Announce(const ExploreRequest& request, const std::string& scenario,
              model::Property property) {
  if (request.quiet || !request.announced->Set(static_cast<size_t>(property))) return;
  ShowProgress(request, "");
  base::Warn(absl::StrCat(scenario, " violates ", model::InfoOf(property).name));
}

// What the workers of one ExploreAll() share with their parent.
struct Crew {
  explicit Crew(size_t scenarios) : has_violation(scenarios) {}

  const std::shared_ptr<model::Caches> caches = model::MakeCaches();  // Each worker fills its copy.
  SharedFlags has_violation;  // By the index in the request. Set while the search is running.
  SharedFlags must_stop{1};
};

// Returns the states after which `scenario` counts as growing without end, or nullopt for no limit.
std::optional<uint64_t> GrowthLimitOf(const model::LoadedScenario& scenario,
                                      const model::CheckOptions& options) {
  constexpr uint64_t kFactor = 10;
  constexpr uint64_t kSlack = 10'000;
  if (options.states_max || std::filesystem::path(scenario.path).is_absolute()) return std::nullopt;
  const std::optional<uint64_t> recorded = RecordedStatesOf(scenario.name);
  if (!recorded) return std::nullopt;
  const uint64_t limit = kFactor * *recorded + kSlack;
  return limit < model::BoundsOf(scenario, options).states_max ? std::optional(limit)
                                                               : std::nullopt;
}

// Adds to the report of a search that has reached its state limit why it may not end.
void ExplainStateLimit(const model::CheckResult& result, bool is_growth_limit,
                       reports::ScenarioReport& report) {
  std::string& covers = *report.mutable_covers();
  if (is_growth_limit) {
    absl::StrAppend(&covers, ", at many times the ", *RecordedStatesOf(result.scenario),
                    " states in scenarios/order.txt (--states-max sets another)");
  }
  if (!result.loop) return;
  absl::StrAppend(
      &covers, "; its longest run repeats this loop ", result.loop->rounds,
      " times, and each round leaves a new state: ", absl::StrJoin(result.loop->steps, ", "));
}

// Runs in the child: explores and returns the report's bytes.
std::string ExploreOne(const ExploreRequest& request, size_t index, Position position, Crew& crew) {
  const model::LoadedScenario& scenario = request.scenarios[index];
  if (crew.must_stop.IsSet(0)) return Failed(scenario, kNotExplored).SerializeAsString();
  if (absl::Now() >= request.deadline)
    return Failed(scenario, reports::kNotStartedInTime).SerializeAsString();
  model::CheckOptions options = request.options;
  absl::Time shown = absl::InfinitePast();
  options.keep_going = [&](const engine::Statistics& statistics) {
    const absl::Time now = absl::Now();
    if (now - shown >= kShowEvery) {
      shown = now;
      ShowProgress(request, Progress(scenario.name, position, statistics));
    }
    return now < request.deadline && !crew.must_stop.IsSet(0);
  };
  options.on_violation = [&](model::Property property) {
    crew.has_violation.Set(index);
    Announce(request, scenario.name, property);
  };
  options.caches = crew.caches;
  const std::optional<uint64_t> growth_limit =
      request.limits_growth ? GrowthLimitOf(scenario, options) : std::nullopt;
  if (growth_limit) options.states_max = growth_limit;
  model::TableObservations observations;
  const std::clock_t began = std::clock();
  const absl::StatusOr<model::CheckResult> result =
      request.observe_table ? model::CheckAndObserve(scenario, options, observations)
                            : model::Check(scenario, options);
  reports::ScenarioReport report = result.ok()
                                       ? reports::Summarize(*result)
                                       : Failed(scenario, std::string(result.status().message()));
  if (result.ok()) {
    for (const model::Violation& violation : result->violations)
      options.on_violation(violation.property);
    if (request.shows_loops && result->ended == engine::Ended::kStates)
      ExplainStateLimit(*result, growth_limit.has_value(), report);
    report.set_work(1 + ((std::clock() - began) * 1000 / CLOCKS_PER_SEC));
  }
  report.set_table_observations(observations.SerializeAsString());
  return report.SerializeAsString();
}

absl::Status NoneNamed(const std::string& glob, const std::vector<std::string>& all) {
  if (std::error_code error; std::filesystem::is_regular_file(glob, error))
    return base::UsageError(glob, ": the name of a scenario file must end in .textproto");
  const std::vector<std::string> nearest = base::NearestTo(glob, all);
  return absl::InvalidArgumentError(
      absl::StrCat("no scenario is named \"", glob, "\"; see scenarios/",
                   nearest.empty() ? "" : "; similar names: ", absl::StrJoin(nearest, ", ")));
}

// Returns the names that `glob` matches. Errors: InvalidArgument if there is none.
absl::StatusOr<std::vector<std::string>> NamesOf(const std::string& glob,
                                                 const std::vector<std::string>& all) {
  std::vector<std::string> names;
  for (const std::string& name : all) {
    if (model::MatchesGlob(glob, name)) names.push_back(name);
  }
  if (names.empty()) return NoneNamed(glob, all);
  return names;
}

// A replay has no goals. Without them, a schedule outlives the names that its scenario must reach.
absl::StatusOr<model::LoadedScenario> EmbeddedScenarioOf(const engine::Schedule& schedule) {
  std::vector<std::string> lines = schedule.scenario_lines;
  for (std::string& line : lines) {
    for (const char* goal : {"reaches: \"", "rules: \"", "writes: \""}) {
      if (line.starts_with(goal) && absl::c_count(line, '"') == 2 && line.ends_with('"'))
        line.clear();
    }
  }
  ASSIGN_OR_RETURN(model::LoadedScenario scenario,
                   model::ScenarioFromLines(schedule.scenario, std::move(lines)));
  scenario.lines = schedule.scenario_lines;
  scenario.sha256 = base::Sha256Hex(absl::StrJoin(scenario.lines, "\n"));
  return scenario;
}

absl::StatusOr<model::LoadedScenario> LoadScenarioOf(const engine::Schedule& schedule) {
  if (!schedule.scenario_lines.empty()) return EmbeddedScenarioOf(schedule);
  const std::filesystem::path path = schedule.scenario;
  if (path.is_absolute()) return model::LoadScenario(schedule.scenario);
  return model::LoadNamedScenario(base::Root() + "/scenarios", path.stem().string());
}

// Loads a scenario file. Its schedules name it by its absolute path, unless it is in scenarios/.
absl::StatusOr<model::LoadedScenario> ScenarioAt(const std::string& file) {
  const std::string name = std::filesystem::path(file).stem();
  auto in_tree = model::LoadNamedScenario(base::Root() + "/scenarios", name);
  if (in_tree.ok() && base::IsSameFile(file, absl::StrCat(base::Root(), "/", in_tree->path))) {
    return in_tree;
  }
  ASSIGN_OR_RETURN(model::LoadedScenario outside, model::LoadScenario(file));
  std::error_code error;
  outside.path = std::filesystem::canonical(file, error);
  if (error) return absl::InvalidArgumentError(absl::StrCat(file, ": ", error.message()));
  return outside;
}

}  // namespace

std::string FamilyOf(const model::LoadedScenario& scenario) {
  return scenario.scenario->family() == model::Scenario::SCHEMA ? "schema" : "migration";
}

void ShowProgress(const ExploreRequest& request, const std::string& text) {
  if (!request.quiet && isatty(STDERR_FILENO) == 1)
    std::fprintf(stderr, "\r\033[K%s", text.c_str());
}

std::string Progress(const std::string& scenario, Position position,
                     const engine::Statistics& statistics) {
  // States are explored in order of fault count, so the last entry is the current one.
  const size_t faults =
      statistics.states_by_faults.empty() ? 0 : statistics.states_by_faults.size() - 1;
  return absl::StrCat(scenario, " (", position.number, " of ", position.count,
                      "): ", statistics.states, " states, ", statistics.waiting, " waiting, ",
                      faults, faults == 1 ? " fault" : " faults");
}

std::vector<reports::ScenarioReport> ExploreAll(const ExploreRequest& request) {
  model::PrepareTypes();  // Once, before forking.
  const std::vector<model::LoadedScenario>& scenarios = request.scenarios;
  Crew crew(scenarios.size());
  const std::vector<size_t> by_size =
      request.by_rank ? ByRank(scenarios, request.suspects)
                      : BySize(scenarios, request.stops_after ? SizeOrder::kSmallestFirst
                                                              : SizeOrder::kLargestFirst);
  std::vector<size_t> by_start = request.stops_after ? by_size : BySimilarity(scenarios);
  std::stable_partition(by_start.begin(), by_start.end(), [&](size_t index) {
    return request.first.contains(scenarios[index].name);
  });
  std::vector<Task> tasks;
  std::vector<std::string> names;
  for (const size_t index : by_start) {
    names.push_back(scenarios[index].name);
    const Position position = {.number = tasks.size() + 1, .count = scenarios.size()};
    tasks.push_back([&, index, position] { return ExploreOne(request, index, position, crew); });
  }

  // Reports are accepted in the order of size, which depends on neither timing nor earlier runs.
  std::map<size_t, reports::ScenarioReport> waiting, accepted;
  bool stopped = false;
  const auto take = [&](size_t task, const std::optional<std::string>& bytes) {
    if (request.IsInterrupted() && !(bytes && crew.has_violation.IsSet(by_start[task])))
      return true;
    reports::ScenarioReport& report = waiting[by_start[task]];
    if (!bytes || !report.ParseFromString(*bytes)) {
      report = Failed(scenarios[by_start[task]], "the worker process exited unexpectedly");
    }
    ShowProgress(request, "");
    while (!stopped && !waiting.empty() && waiting.contains(by_size[accepted.size()])) {
      reports::ScenarioReport& next =
          accepted.insert(waiting.extract(by_size[accepted.size()])).position->second;
      if (request.on_report) request.on_report(next);
      stopped = request.stops_after && request.stops_after(next);
    }
    return !stopped;
  };
  const auto awaits_a_violation = [&](size_t index) {
    return crew.has_violation.IsSet(index) && !waiting.contains(index) && !accepted.contains(index);
  };
  ProgressLog log(tasks.size(), request.units, absl::Now());
  absl::Time killed_at = absl::InfiniteFuture();
  const auto keep_going = [&] {
    if (!request.quiet) log.Print(waiting.size() + accepted.size());
    if (!request.IsInterrupted()) return true;
    if (crew.must_stop.Set(0)) killed_at = absl::Now() + kTimeToReport;
    return absl::Now() < killed_at && absl::c_any_of(by_start, awaits_a_violation);
  };
  RunTasks(tasks, request.parallel, take, keep_going, kWorkerBytes, BytesOf(names));
  ShowProgress(request, "");

  if (!stopped) {
    accepted.merge(waiting);
    for (size_t index = 0; index < scenarios.size(); ++index)
      accepted.try_emplace(index, Failed(scenarios[index], kNotExplored));
  }
  std::vector<reports::ScenarioReport> reports;
  for (auto& [index, report] : accepted) reports.push_back(std::move(report));
  return reports;
}

std::set<std::string> LastFailedScenarios(const std::string& schedule_dir) {
  std::set<std::string> names;
  std::error_code error;
  for (std::filesystem::directory_iterator at(schedule_dir + "/latest", error), end;
       !error && at != end; at.increment(error)) {
    const absl::StatusOr<engine::ScheduleFile> file = engine::LoadSchedule(at->path());
    if (file.ok() && !file->schedule.violates.empty())
      names.insert(std::filesystem::path(file->schedule.scenario).stem());
  }
  return names;
}

absl::StatusOr<std::vector<model::LoadedScenario>> ScenariosNamed(
    const std::vector<std::string>& globs) {
  const std::string directory = absl::StrCat(base::Root(), "/scenarios");
  ASSIGN_OR_RETURN(const std::vector<std::string> all, model::ScenarioNames(directory));
  if (globs.empty()) return model::LoadScenarios(directory, all);
  std::set<std::string> named;
  std::vector<model::LoadedScenario> files;
  for (const std::string& glob : globs) {
    if (absl::EndsWith(glob, ".textproto")) {
      ASSIGN_OR_RETURN(files.emplace_back(), ScenarioAt(glob));
      continue;
    }
    ASSIGN_OR_RETURN(const std::vector<std::string> names, NamesOf(glob, all));
    named.insert(names.begin(), names.end());
  }
  std::vector<std::string> in_order;
  std::copy_if(all.begin(), all.end(), std::back_inserter(in_order),
               [&](const std::string& name) { return named.count(name) > 0; });
  ASSIGN_OR_RETURN(auto scenarios, model::LoadScenarios(directory, in_order));
  for (model::LoadedScenario& file : files) {
    const bool is_new = named.insert(file.name).second;
    if (!is_new) return base::UsageError("two of the scenarios are named ", file.name);
    scenarios.push_back(std::move(file));
  }
  return scenarios;
}

absl::StatusOr<model::LoadedScenario> ScenarioOf(const engine::ScheduleFile& file) {
  auto scenario = LoadScenarioOf(file.schedule);
  if (scenario.ok()) return scenario;
  return file.Expected(file.scenario_line,
                       absl::StrCat("a scenario that can be read: ", scenario.status().message()));
}

}  // namespace gate

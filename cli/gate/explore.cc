#include "cli/gate/explore.h"

#include <algorithm>
#include <chrono>  // NOLINT: a limit of time decides when to give up, never what is found.
#include <cstdio>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "cli/common/command.h"
#include "cli/common/nearest.h"
#include "cli/gate/workers.h"
#include "model/passes/prepare.h"
#include "model/scenarios/pairs.h"
#include "model/scenarios/scenario.pb.h"
#include "reports/summarize.h"

namespace cli {
namespace {

using Instant = std::chrono::steady_clock::time_point;

constexpr std::chrono::seconds kShowEvery(2);

constexpr char kNotExplored[] = "not explored: the run was stopped before";

std::string FamilyOf(const model::LoadedScenario& scenario) {
  return scenario.scenario->family() == model::Scenario::SCHEMA ? "schema" : "migration";
}

reports::ScenarioReport Failed(const model::LoadedScenario& scenario, const std::string& why) {
  reports::ScenarioReport report;
  report.set_scenario(scenario.name);
  report.set_path(scenario.path);
  report.set_family(FamilyOf(scenario));
  // Nothing is known of it; that is no readable window, and no unreadable one either.
  report.set_verdict(reports::kUndecided);
  report.set_error(why);
  return report;
}

// Runs in the child: explores and returns the report's bytes.
std::string ExploreOne(const ExploreRequest& request, size_t index,
                       std::optional<Instant> deadline) {
  const model::LoadedScenario& scenario = request.scenarios[index];
  if (std::optional<std::string> known = request.results.Find(scenario)) return *std::move(known);
  const Place place = {.number = index + 1, .count = request.scenarios.size()};
  model::CheckOptions options = request.options;
  Instant shown = std::chrono::steady_clock::now();
  options.keep_going = [&](const model::Statistics& statistics) {
    const Instant now = std::chrono::steady_clock::now();
    if (!request.quiet && now - shown >= kShowEvery) {
      shown = now;
      std::fprintf(stderr, "stopgap: %s\n", Progress(scenario.name, place, statistics).c_str());
    }
    return !deadline || now < *deadline;
  };
  options.process_ends = true;
  const absl::StatusOr<model::CheckResult> result = model::Check(scenario, options);
  const reports::ScenarioReport report =
      result.ok() ? reports::Summarize(*result)
                  : Failed(scenario, std::string(result.status().message()));
  request.results.Keep(scenario, report);
  return report.SerializeAsString();
}

absl::Status NoneNamed(const std::string& glob, const std::vector<std::string>& all) {
  const std::vector<std::string> nearest = NearestTo(glob, all);
  return absl::InvalidArgumentError(absl::StrCat(
      "no scenario is named \"", glob, "\"; see the ", all.size(), " in scenarios/",
      nearest.empty() ? "" : ", the nearest of which: ", absl::StrJoin(nearest, ", ")));
}

// The scenarios that a glob means; of one such as schema-rival+schema-job-*, every pair.
absl::StatusOr<std::vector<std::string>> NamesOf(const std::string& glob,
                                                 const std::vector<std::string>& all) {
  std::vector<std::string> names;
  const std::vector<std::string> parts = absl::StrSplit(glob, model::kPairSeparator);
  for (const std::string& part : parts) {
    std::vector<std::string> longer;
    for (const std::string& name : all) {
      if (!model::MatchesGlob(name, part)) continue;
      if (names.empty()) longer.push_back(name);
      for (const std::string& before : names) {
        longer.push_back(absl::StrCat(before, std::string(1, model::kPairSeparator), name));
      }
    }
    if (longer.empty()) return NoneNamed(part, all);
    names = std::move(longer);
  }
  return names;
}

// Appends those of the pairs that go together. Errors: that of the first, when none does.
absl::Status LoadCrossed(const std::string& folder, const std::vector<std::string>& names,
                         std::vector<model::LoadedScenario>& scenarios) {
  absl::Status first;
  bool any = names.empty();
  for (const std::string& name : names) {
    auto loaded = model::LoadScenarios(folder, {name});
    if (!loaded.ok()) {
      first.Update(loaded.status());
      continue;
    }
    any = true;
    scenarios.push_back(std::move(loaded->front()));
  }
  return any ? absl::OkStatus() : first;
}

}  // namespace

std::string Progress(const std::string& scenario, Place place,
                     const model::Statistics& statistics) {
  // Layers are explored one after the other, so the last is the one that it is in.
  const size_t faults =
      statistics.states_by_faults.empty() ? 0 : statistics.states_by_faults.size() - 1;
  return absl::StrCat(scenario, " (", place.number, " of ", place.count, "): ", statistics.states,
                      " states, ", statistics.waiting, " waiting, ", faults,
                      faults == 1 ? " fault" : " faults");
}

std::vector<reports::ScenarioReport> ExploreAll(const ExploreRequest& request) {
  std::optional<Instant> deadline;
  if (request.seconds_max) {
    deadline = std::chrono::steady_clock::now() + std::chrono::seconds(*request.seconds_max);
  }
  model::PrepareTypes();  // Here, so that no child has to.
  std::vector<Task> tasks;
  for (size_t index = 0; index < request.scenarios.size(); ++index) {
    tasks.push_back([&request, index, deadline] { return ExploreOne(request, index, deadline); });
  }
  std::vector<reports::ScenarioReport> reports;
  const auto take = [&](size_t index, const std::optional<std::string>& bytes) {
    const bool stopped = request.interrupted != nullptr && *request.interrupted != 0;
    reports::ScenarioReport report;
    if (!bytes || !report.ParseFromString(*bytes)) {
      report = Failed(request.scenarios[index],
                      stopped ? kNotExplored : "its process ended before it was done");
    }
    // A long list of what is missing follows at the end.
    if (request.on_report && report.error() != kNotExplored) request.on_report(report);
    reports.push_back(std::move(report));
  };
  RunTasks(tasks, request.at_once, take, request.interrupted);
  return reports;
}

absl::StatusOr<std::vector<model::LoadedScenario>> ScenariosNamed(
    const std::vector<std::string>& globs) {
  const std::string folder = absl::StrCat(Root(), "/scenarios");
  const absl::StatusOr<std::vector<std::string>> all = model::ScenarioNames(folder);
  if (!all.ok()) return all.status();
  if (globs.empty()) return model::LoadScenarios(folder, *all);
  std::set<std::string> named;
  std::vector<std::string> crossed;
  for (const std::string& glob : globs) {
    const absl::StatusOr<std::vector<std::string>> names = NamesOf(glob, *all);
    if (!names.ok()) return names.status();
    if (absl::StrContains(glob, model::kPairSeparator)) {
      crossed.insert(crossed.end(), names->begin(), names->end());
    } else {
      named.insert(names->begin(), names->end());
    }
  }
  std::vector<std::string> in_order;
  std::copy_if(all->begin(), all->end(), std::back_inserter(in_order),
               [&](const std::string& name) { return named.count(name) > 0; });
  auto scenarios = model::LoadScenarios(folder, in_order);
  if (!scenarios.ok()) return scenarios.status();
  if (absl::Status status = LoadCrossed(folder, crossed, *scenarios); !status.ok()) return status;
  return scenarios;
}

}  // namespace cli

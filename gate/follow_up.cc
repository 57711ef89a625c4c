#include "gate/follow_up.h"

#include <cstdint>
#include <filesystem>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/command.h"
#include "gate/swarm.h"
#include "model/judge/properties.h"
#include "model/scenarios/scenario.pb.h"

namespace gate {
namespace {

// Most bugs need one or two faults, and the search starts with the fewest.
constexpr uint64_t kStatesOfARelatedScenario = 10'000;
constexpr uint64_t kStatesOfAnotherScenario = 1'500;
// For the failed scenarios together, again for those on their topics, and again for the others.
constexpr uint64_t kStatesInAll = 100'000;
// They cost less than a quick gate.
constexpr uint64_t kWalks = 2'000;

// Returns the scenario's directory, such as "scenarios/deletion".
std::string TopicOf(const model::LoadedScenario& scenario) {
  return std::filesystem::path(scenario.path).parent_path();
}

bool HasHarm(const reports::ScenarioReport& scenario) {
  return absl::c_any_of(scenario.violations(), [](const reports::ViolationReport& violation) {
    return model::LevelOf(model::PropertyNamed(violation.property())) == model::Level::kGuarantee;
  });
}

bool Violates(const reports::ScenarioReport& scenario, absl::string_view property) {
  return absl::c_any_of(scenario.violations(), [&](const reports::ViolationReport& violation) {
    return violation.property() == property;
  });
}

bool HasSign(const reports::ScenarioReport& scenario) {
  const auto is_of_a_script = [](const reports::ChangeReport& change) {
    return change.property() == model::kEditedStatesFollowTheRules;
  };
  return !scenario.violations().empty() || absl::c_any_of(scenario.changes(), is_of_a_script);
}

bool NeedsFollowUp(const reports::GateReport& report) {
  bool has_sign = false;
  for (const reports::RegressionReport& regression : report.regressions()) {
    if (HasHarm(regression.failure())) return false;
    has_sign |= regression.has_failure();
  }
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    // Hidden state invalidates every search.
    if (HasHarm(scenario) || Violates(scenario, model::kMemoryIsLostInACrash)) return false;
    has_sign |= HasSign(scenario);
  }
  return has_sign;
}

// Adds the violations of `found` that the first search of its scenario does not have.
void AddHarm(reports::ScenarioReport found, reports::GateReport& report) {
  for (reports::ScenarioReport& first : *report.mutable_scenarios()) {
    if (first.scenario() != found.scenario() || !first.error().empty()) continue;
    first.set_verdict(found.verdict());
    for (const reports::ViolationReport& violation : found.violations()) {
      if (Violates(first, violation.property())) continue;
      *first.add_violations() = violation;
      const int number = static_cast<int>(model::PropertyNamed(violation.property()));
      *first.mutable_properties(number) = found.properties(number);
    }
    return;
  }
  *report.add_scenarios() = std::move(found);
}

// Searches the scenarios of `request` with these names, smallest first. Returns whether it has
// added a harm to `report`.
bool FindsHarm(ExploreRequest request, const std::set<std::string>& names, uint64_t states_max,
               reports::GateReport& report) {
  std::erase_if(request.scenarios,
                [&](const model::LoadedScenario& one) { return !names.contains(one.name); });
  request.options.search_only = true;
  request.options.stop_at_level = model::Level::kGuarantee;
  request.options.state_budget.reset();
  request.options.states_max = states_max;
  request.options.merge_checks_max = 0;
  request.units = "scenarios in the search for a harm";
  request.observe_table = false;
  request.by_rank = false;
  request.shows_loops = false;
  request.on_report = nullptr;
  request.stops_after = [states = uint64_t{0}](const reports::ScenarioReport& scenario) mutable {
    states += scenario.states();
    return HasHarm(scenario) || states >= kStatesInAll;
  };
  for (reports::ScenarioReport& scenario : ExploreAll(request)) {
    if (!HasHarm(scenario)) continue;
    scenario.clear_unreached();  // Its goals may lie beyond the limit.
    AddHarm(std::move(scenario), report);
    return true;
  }
  return false;
}

}  // namespace

void SearchForHarm(const ExploreRequest& request, reports::GateReport& report) {
  if (!NeedsFollowUp(report)) return;
  std::set<std::string> failed, searched, families, topics;
  for (const reports::RegressionReport& regression : report.regressions()) {
    if (regression.has_failure()) families = {"schema", "migration"};
  }
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    if (!report.quick() || !scenario.error().empty()) searched.insert(scenario.scenario());
    if (!HasSign(scenario)) continue;
    failed.insert(scenario.scenario());
    families.insert(scenario.family());
  }
  if (!request.quiet)
    base::Warn("searching more runs of the scenarios, to see if a user is harmed");
  if (FindsHarm(request, failed, kStatesOfARelatedScenario, report)) return;
  for (const model::LoadedScenario& one : request.scenarios) {
    if (failed.contains(one.name)) topics.insert(TopicOf(one));
  }
  std::set<std::string> related, others;
  for (const model::LoadedScenario& one : request.scenarios) {
    const bool is_known = failed.contains(one.name) || searched.contains(one.name);
    if (is_known || !families.contains(FamilyOf(one))) continue;
    (topics.contains(TopicOf(one)) ? related : others).insert(one.name);
  }
  if (FindsHarm(request, related, kStatesOfARelatedScenario, report)) return;
  FindsHarm(request, others, kStatesOfAnotherScenario, report);
}

void WalkToHarm(ExploreRequest request, reports::GateReport& report) {
  if (!NeedsFollowUp(report)) return;
  if (!request.quiet) base::Warn("trying random walks, to see if a user is harmed");
  request.options = {};
  request.options.stop_at_level = model::Level::kGuarantee;
  const reports::ScenarioReport walks = RunSwarm({.walks = kWalks}, request);
  if (!HasHarm(walks)) return;
  // Without the walks' counts, the report's figures remain those of its scenarios.
  reports::ScenarioReport& harm = *report.add_scenarios();
  harm.set_scenario(walks.scenario());
  harm.set_family(walks.family());
  harm.set_design(walks.design());
  harm.set_verdict(walks.verdict());
  harm.set_covers(walks.covers());
  *harm.mutable_violations() = walks.violations();
  *harm.mutable_properties() = walks.properties();
  for (reports::PropertyReport& property : *harm.mutable_properties()) {
    if (!Violates(walks, property.name())) property.clear_violations();
  }
  report.set_whole(false);
}

}  // namespace gate

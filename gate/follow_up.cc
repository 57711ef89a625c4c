#include "gate/follow_up.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "model/properties/properties.h"
#include "model/scenarios/scenario.pb.h"

namespace gate {
namespace {

// Most bugs need one or two faults, and the search starts with the fewest.
constexpr uint64_t kFollowUpStatesMax = 1'500;
constexpr uint64_t kFollowUpStatesInAll = 100'000;

bool ViolationEndangersData(const reports::ViolationReport& violation) {
  const std::optional<model::Property> property = model::PropertyByName(violation.property());
  return property && model::EndangersData(*property);
}

bool ScenarioEndangersData(const reports::ScenarioReport& scenario) {
  return absl::c_any_of(scenario.violations(), ViolationEndangersData);
}

bool HasHiddenState(const reports::ScenarioReport& scenario) {
  return absl::c_any_of(scenario.violations(), [](const reports::ViolationReport& violation) {
    return model::PropertyByName(violation.property()) == model::Property::kMemoryIsLostInACrash;
  });
}

ExploreRequest FollowUpOf(const ExploreRequest& request, const reports::GateReport& report,
                          const reports::ScenarioReport& failed) {
  std::set<std::string> passed;
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    if (scenario.violations().empty()) passed.insert(scenario.scenario());
  }
  const auto family =
      failed.family() == "schema" ? model::Scenario::SCHEMA : model::Scenario::MIGRATION;
  ExploreRequest follow_up = request;
  std::erase_if(follow_up.scenarios, [&](const model::LoadedScenario& one) {
    return passed.contains(one.name) || one.scenario->family() != family;
  });
  follow_up.options.search_only = true;
  follow_up.options.stop_only_if_data_is_endangered = true;
  follow_up.options.states_max = kFollowUpStatesMax;
  follow_up.options.merge_checks_max = 0;
  follow_up.quiet = true;
  follow_up.observe_table = false;
  follow_up.on_report = nullptr;
  follow_up.stops_after = [states = uint64_t{0}](const reports::ScenarioReport& scenario) mutable {
    states += scenario.states();
    return ScenarioEndangersData(scenario) || states >= kFollowUpStatesInAll;
  };
  return follow_up;
}

}  // namespace

void SearchForEndangeredData(const ExploreRequest& request, reports::GateReport& report) {
  const auto failed =
      absl::c_find_if(*report.mutable_scenarios(),
                      [](const reports::ScenarioReport& one) { return !one.violations().empty(); });
  // Hidden state invalidates every search.
  if (failed == report.scenarios().end() || ScenarioEndangersData(*failed) ||
      HasHiddenState(*failed))
    return;
  for (reports::ScenarioReport& scenario : ExploreAll(FollowUpOf(request, report, *failed))) {
    if (!ScenarioEndangersData(scenario)) continue;
    if (scenario.scenario() != failed->scenario()) {
      *report.add_scenarios() = std::move(scenario);
      return;
    }
    for (const reports::ViolationReport& violation : scenario.violations()) {
      if (ViolationEndangersData(violation)) *failed->add_violations() = violation;
    }
    return;
  }
}

}  // namespace gate

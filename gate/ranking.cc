#include "gate/ranking.h"

#include <algorithm>
#include <cstdint>
#include <vector>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "gate/shallow.h"

namespace gate {
namespace {

struct Candidate {
  std::string name;
  double cost_ms = 0;           // Of its shallow search.
  std::vector<size_t> reaches;  // The numbers of rules, writes and checks.
};

std::vector<std::string> ReachedBy(const reports::ScenarioReport& scenario) {
  std::vector<std::string> names;
  for (const reports::RuleReport& rule : scenario.rules()) {
    if (rule.times() > 0) names.push_back(absl::StrCat("rule ", rule.family(), " ", rule.name()));
  }
  for (const reports::WriteReport& write : scenario.writes()) {
    if (write.stored() > 0)
      names.push_back(absl::StrCat("write ", write.family(), " ", write.name()));
  }
  for (const reports::PropertyReport& property : scenario.properties()) {
    for (int hook = 0; hook < property.hook_premises_size(); ++hook) {
      if (property.hook_premises(hook) > 0)
        names.push_back(absl::StrCat("check ", scenario.family(), " ", property.name(), " ", hook));
    }
  }
  return names;
}

}  // namespace

// It also has the setup, and the states that need no fault.
double ShallowCostMs(uint64_t full_ms, uint64_t states) {
  constexpr double kFixedMs = 100;
  const double share = 2.0 * kQuickStates / std::max<uint64_t>(states, 2 * kQuickStates);
  return kFixedMs + share * full_ms;
}

Suspects ParseSuspects(absl::string_view text) {
  Suspects suspects;
  for (const absl::string_view item : absl::StrSplit(text, ' ', absl::SkipEmpty())) {
    const std::pair<std::string, absl::string_view> parts = absl::StrSplit(item, '=');
    if (uint64_t weight = 0; absl::SimpleAtoi(parts.second, &weight))
      suspects[parts.first] = weight;
  }
  return suspects;
}

std::map<std::string, size_t> RanksOf(const reports::GateReport& report) {
  std::map<std::string, size_t> numbers;
  std::vector<Candidate> left;
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    left.push_back({scenario.scenario(), ShallowCostMs(scenario.work(), scenario.states()), {}});
    for (const std::string& name : ReachedBy(scenario))
      left.back().reaches.push_back(numbers.try_emplace(name, numbers.size()).first->second);
  }
  std::vector<bool> is_reached(numbers.size());
  const auto gain = [&](const Candidate& one) {
    return std::ranges::count_if(one.reaches, [&](size_t at) { return !is_reached[at]; }) /
           one.cost_ms;
  };
  std::map<std::string, size_t> ranks;
  while (!left.empty()) {
    auto best = std::ranges::max_element(left, {}, gain);
    if (gain(*best) == 0) {
      is_reached.assign(numbers.size(), false);
      best = std::ranges::max_element(left, {}, gain);
    }
    for (const size_t at : best->reaches) is_reached[at] = true;
    ranks.emplace(best->name, ranks.size() + 1);
    left.erase(best);
  }
  return ranks;
}

}  // namespace gate

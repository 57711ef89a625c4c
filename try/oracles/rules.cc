#include "try/oracles/rules.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "base/check.h"
#include "try/config/file.h"
#include "try/oracles/default_rules.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

bool Matches(const config::Match& match, const Difference& one, const Circumstances& around) {
  const auto any = [](const auto& items, const auto& fits) {
    return items.empty() || absl::c_any_of(items, fits);
  };
  const auto names = [](const std::string& title) {
    return [&title](const std::string& item) {
      return item == KindInTitle(title) || MatchesGlob(item, title);
    };
  };
  const Check& check = CheckOf(one.kind);
  return any(match.check(),
             [&](const auto& item) { return IsOneOf(item, {check.name, check.oracle}); }) &&
         any(match.when(), [&](const auto& item) { return one.when.contains(item); }) &&
         any(match.object(), names(one.object)) && any(match.owner(), names(one.owner)) &&
         any(match.field(),
             [&](const auto& item) {
               return !one.field.empty() &&
                      (MatchesGlob(item, one.field) || MatchesGlob(item + ".*", one.field) ||
                       MatchesGlob(item + "[*", one.field));
             }) &&
         any(match.value(),
             [&](const auto& item) {
               return MatchesGlob(item, one.found) || MatchesGlob("\"" + item + "\"", one.found);
             }) &&
         any(match.fault(),
             [&](const auto& item) {
               return absl::c_any_of(around.faults,
                                     [&](const auto& text) { return MatchesGlob(item, text); });
             }) &&
         any(match.state(), [&](const auto& item) {
           return around.point != nullptr && absl::c_linear_search(around.point->states(), item);
         });
}

}  // namespace

Rules::Rules(std::vector<config::Rule> own) : rules_(std::move(own)), own_(rules_.size()) {
  const absl::StatusOr<config::File> defaults =
      config::ParseFile(kDefaultRules, "default_rules.yaml");
  STOPGAP_CHECK(defaults.ok(), std::string(defaults.status().message()));
  rules_.insert(rules_.end(), defaults->campaign.rules().begin(), defaults->campaign.rules().end());
}

bool Rules::Apply(Difference& difference, const Circumstances& circumstances,
                  std::set<size_t>& used) const {
  difference.severity = Severity::kError;
  for (size_t i = 0; i < rules_.size(); ++i) {
    if (!Matches(rules_[i].match(), difference, circumstances)) continue;
    if (i < own_) used.insert(i);
    if (rules_[i].action() == "warn") difference.severity = Severity::kWarning;
    return rules_[i].action() != "ignore";
  }
  return true;
}

bool Rules::Accepts(Difference difference) const {
  std::set<size_t> used;
  return !Apply(difference, {}, used) || difference.severity == Severity::kWarning;
}

}  // namespace try_

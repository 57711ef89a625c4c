#include "try/oracles/rules/rules.h"

#include <utility>

#include "absl/algorithm/container.h"
#include "base/check.h"
#include "try/config/file.h"
#include "try/oracles/default_rules.h"
#include "try/state/text.h"

namespace try_ {
namespace {

// A key without items matches everything.
bool AnyFits(const auto& items, const auto& fits) {
  return items.empty() || absl::c_any_of(items, fits);
}

// A path also selects the fields and items within it.
bool SelectsField(const std::string& pattern, const std::string& field) {
  if (field.empty()) return false;
  return MatchesGlob(pattern, field) || MatchesGlob(pattern + ".*", field) ||
         MatchesGlob(pattern + "[*", field);
}

// "OBJECT: PATH" selects a path in one object, and "OBJECT:" a difference that has no path. Both
// parts may contain colons.
bool SelectsPlace(const std::string& pattern, const Difference& one) {
  const std::string& path = PathOf(one);
  if (path.empty())
    return pattern.ends_with(':') && Selects(pattern.substr(0, pattern.size() - 1), one.object);
  for (size_t at = 0; (at = pattern.find(": ", at)) != std::string::npos; ++at) {
    if (Selects(pattern.substr(0, at), one.object) && SelectsField(pattern.substr(at + 2), path))
      return true;
  }
  return false;
}

}  // namespace

bool Matches(const config::Match& match, const Difference& one, const Circumstances& around) {
  const auto fits_check = [&](const std::string& name) {
    return name == CheckOf(one.kind).name || name == NameOf(OracleOf(one));
  };
  const auto fits_when = [&](const std::string& name) {
    return absl::c_any_of(one.when, [&](Qualifier qualifier) { return name == NameOf(qualifier); });
  };
  const auto fits_object = [&](const std::string& item) { return Selects(item, one.object); };
  const auto fits_owner = [&](const std::string& item) {
    return one.owner && Selects(item, *one.owner);
  };
  const auto fits_field = [&](const std::string& item) {
    return SelectsField(item, one.field) || SelectsPlace(item, one);
  };
  const auto fits_value = [&](const std::string& pattern) {
    return MatchesGlob(pattern, one.found) || MatchesGlob("\"" + pattern + "\"", one.found);
  };
  const auto fits_fault = [&](const config::FaultMatch& fault) {
    return HasMatch(fault, around.faults);
  };
  const auto fits_state = [&](const std::string& expression) {
    return around.point != nullptr && absl::c_linear_search(around.point->states(), expression);
  };
  const auto fits_id = [&](const std::string& id) { return around.ids.contains(id); };
  return AnyFits(match.id(), fits_id) && AnyFits(match.check(), fits_check) &&
         AnyFits(match.when(), fits_when) && AnyFits(match.object(), fits_object) &&
         AnyFits(match.owner(), fits_owner) && AnyFits(match.field(), fits_field) &&
         AnyFits(match.value(), fits_value) && AnyFits(match.fault(), fits_fault) &&
         AnyFits(match.state(), fits_state);
}

Action ActionOf(const config::Rule& rule) {
  if (rule.action() == "ignore") return Action::kIgnore;
  if (rule.action() == "warn") return Action::kWarn;
  if (rule.action() == "ask") return Action::kAsk;
  STOPGAP_CHECK(rule.action() == "fail", "a rule has the unknown action " + rule.action());
  return Action::kFail;
}

std::vector<config::Rule> DefaultRules() {
  const absl::StatusOr<config::File> defaults =
      config::ParseFile(kDefaultRules, "default_rules.yaml");
  STOPGAP_CHECK(defaults.ok(), std::string(defaults.status().message()));
  return {defaults->campaign.rules().begin(), defaults->campaign.rules().end()};
}

Rules::Rules(std::vector<config::Rule> own) : rules_(std::move(own)), own_(rules_.size()) {
  absl::c_move(DefaultRules(), std::back_inserter(rules_));
}

bool Rules::Apply(Difference& difference, const Circumstances& circumstances,
                  std::set<size_t>& used) const {
  difference.severity = Severity::kError;
  for (size_t i = 0; i < rules_.size(); ++i) {
    if (!Matches(rules_[i].match(), difference, circumstances)) continue;
    const Action action = ActionOf(rules_[i]);
    // The rules that one `--accept` writes for several workloads overlap, and none is out of date.
    for (size_t same = i; same < own_; ++same) {
      const bool agrees = ActionOf(rules_[same]) == action &&
                          Matches(rules_[same].match(), difference, circumstances);
      if (agrees) used.insert(same);
    }
    difference.is_asked = action == Action::kAsk;
    if (action == Action::kWarn || difference.is_asked) difference.severity = Severity::kWarning;
    if (action != Action::kFail) difference.reason = rules_[i].reason();
    return action != Action::kIgnore;
  }
  return true;
}

bool Rules::Fails(Difference difference, const Circumstances& circumstances) const {
  std::set<size_t> used;
  return Apply(difference, circumstances, used) && difference.severity == Severity::kError;
}

}  // namespace try_

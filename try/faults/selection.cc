#include "try/faults/selection.h"

#include <map>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "base/check.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

constexpr char kExclusion[] = "no-";

bool NamesAnyAction(absl::string_view name) {
  return absl::c_any_of(kFaultActions,
                        [&](const FaultAction* one) { return NamesAction(name, *one); });
}

std::string UnknownName(const std::string& name) {
  std::map<Family, std::vector<std::string>> members;
  for (const FaultAction* action : kFaultActions)
    members[action->family].emplace_back(action->name);
  std::vector<std::string> families;
  for (const auto& [family, names] : members)
    families.push_back(absl::StrCat(NameOf(family), " (", absl::StrJoin(names, ", "), ")"));
  return absl::StrCat("no fault or family is named ", name, "; expected one of ",
                      absl::StrJoin(families, ", "));
}

}  // namespace

const char* NameOf(Family family) {
  switch (family) {
    case Family::kRestarts:
      return "restarts";
    case Family::kApi:
      return "api";
    case Family::kWatches:
      return "watches";
    case Family::kLeaders:
      return "leaders";
    case Family::kPods:
      return "pods";
    case Family::kNodes:
      return "nodes";
    case Family::kConcurrency:
      return "concurrency";
    case Family::kInputs:
      return "inputs";
  }
  STOPGAP_UNREACHABLE("a family has no name");
}

bool NamesAction(absl::string_view name, const FaultAction& action) {
  if (action.must_be_named) return name == action.name;
  if (name == "default") return !action.needs_thorough;
  return name == action.name || name == NameOf(action.family) || name == "all";
}

bool IsSelected(const FaultAction& action, const PlannerOptions& options) {
  const bool only_excludes = absl::c_all_of(
      options.faults, [](const std::string& item) { return item.starts_with(kExclusion); });
  bool is_selected = only_excludes && NamesAction(options.thorough ? "all" : "default", action);
  for (absl::string_view name : options.faults) {
    const bool excludes = absl::ConsumePrefix(&name, kExclusion);
    if (NamesAction(name, action)) is_selected = !excludes;
  }
  return is_selected;
}

absl::Status CheckFaultNames(const config::File& file, const config::Campaign& flags) {
  const auto can_be_selected = [](const std::string& item) {
    return NamesAnyAction(absl::StripPrefix(item, kExclusion));
  };
  for (const std::string& item : flags.faults()) {
    if (!can_be_selected(item)) return absl::InvalidArgumentError("--faults: " + UnknownName(item));
  }
  const config::Field* selection = config::Campaign::descriptor()->FindFieldByName("faults");
  const config::Field* in_rule = config::FaultMatch::descriptor()->FindFieldByName("kind");
  for (const config::File::Value& value : file.values) {
    const bool can_be_matched = value.text == kUpgrade.name || NamesAnyAction(value.text);
    const bool is_unknown = (value.field == selection && !can_be_selected(value.text)) ||
                            (value.field == in_rule && !can_be_matched);
    if (is_unknown) return file.Error(value.path, UnknownName(value.text));
  }
  return absl::OkStatus();
}

}  // namespace try_

#include "model/judge/properties.h"

#include <algorithm>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "model/judge/topics.h"
#include "model/passes/new_writes.h"

namespace model {
namespace {

constexpr char kUnitSeparator[] = "\x1f";

// Calls `visit(name, hooks)` for each member that holds hooks.
template <class Visit>
void ForEachMoment(const PropertyInfo& info, Visit visit) {
  visit("in_state", info.in_state);
  visit("of_resource", info.of_resource);
  visit("at_step", info.at_step);
  visit("at_verdict", info.at_verdict);
  visit("at_request", info.at_request);
  visit("at_write", info.at_write);
  visit("at_change", info.at_change);
  visit("of_record", info.of_record);
  visit("after_pass", info.after_pass);
}

}  // namespace

const std::vector<PropertyInfo>& Properties() {
  static const auto& properties = *new std::vector<PropertyInfo>([] {
    std::vector<PropertyInfo> all;
    for (Topic* topic : kTopics) std::ranges::move(topic(), std::back_inserter(all));
    std::ranges::stable_sort(all, {}, &PropertyInfo::level);
    return all;
  }());
  return properties;
}

std::vector<std::string> HookNamesOf(const PropertyInfo& info) {
  std::vector<std::string> names;
  ForEachMoment(info, [&](const char* moment, const auto& hooks) {
    for (size_t at = 0; at < hooks.size(); ++at)
      names.push_back(absl::StrCat(moment, "[", at, "]"));
  });
  return names;
}

size_t FirstHookOf(const PropertyInfo& info, const void* hooks) {
  size_t seen = 0, first = 0;
  ForEachMoment(info, [&](const char*, const auto& member) {
    if (&member == hooks) first = seen;
    seen += member.size();
  });
  return first;
}

std::string ScopeText(const PropertyInfo& info) {
  size_t all = 0, scoped = 0;
  ForEachMoment(info, [&](const char*, const auto& hooks) {
    const bool is_after_pass = static_cast<const void*>(&hooks) == &info.after_pass;
    for (const auto& hook : hooks) scoped += is_after_pass || hook.only == Scope::kReconcilers;
    all += hooks.size();
  });
  if (scoped == 0) return "";
  return scoped == all ? "the reconcilers only"
                       : "every entry point, but in part only the reconcilers";
}

HookPremises NoHookPremises() {
  HookPremises counts;
  for (const PropertyInfo& info : Properties()) counts.emplace_back(HookNamesOf(info).size());
  return counts;
}

const PropertyInfo& InfoOf(Property property) {
  return Properties()[static_cast<uint32_t>(property)];
}

std::optional<Property> PropertyByName(absl::string_view name) {
  static const auto& by_name = *new auto([] {
    absl::flat_hash_map<absl::string_view, Property> numbers;  // Never iterated.
    for (const PropertyInfo& info : Properties()) {
      const bool is_new = numbers.emplace(info.name, static_cast<Property>(numbers.size())).second;
      STOPGAP_CHECK(is_new, absl::StrCat("two properties are named ", info.name));
    }
    return numbers;
  }());
  const auto found = by_name.find(name);
  return found == by_name.end() ? std::nullopt : std::optional(found->second);
}

Property PropertyNamed(absl::string_view name) {
  const std::optional<Property> property = PropertyByName(name);
  STOPGAP_CHECK(property.has_value(), absl::StrCat("no property is named ", name));
  return *property;
}

absl::string_view LevelName(Level level) {
  switch (level) {
    case Level::kGuarantee:
      return "guarantee";
    case Level::kInvariant:
      return "invariant";
    case Level::kConvention:
      return "convention";
  }
  return "";
}

absl::string_view PropertyKindName(PropertyKind kind) {
  switch (kind) {
    case PropertyKind::kStep:
      return "step";
    case PropertyKind::kRecovery:
      return "recovery";
    case PropertyKind::kComparison:
      return "comparison";
    case PropertyKind::kTest:
      return "test";
  }
  return "";
}

namespace {

absl::string_view TextOfRisk(Risk risk) {
  switch (risk) {
    case Risk::kSqlTwice:
      return "the same SQL may run twice";
    case Risk::kTwoAtOnce:
      return "two executors may work on one database at once";
    case Risk::kUnauthorized:
      return "unauthorized SQL may run";
    case Risk::kHalfApplied:
      return "running SQL may be stopped, and leave a change half applied";
    case Risk::kForgotten:
      return "an Apply's outcome may be lost";
    case Risk::kMisreported:
      return "the status may misreport an Apply";
    case Risk::kWrongValue:
      return "a recovery or a user may act on a wrong value";
    case Risk::kStuck:
      return "a resource or its realm may be stuck forever";
    case Risk::kNoPause:
      return "the manager may retry in a hot loop";
    case Risk::kMistimed:
      return "the manager may give up too early or react too late";
    case Risk::kUnforeseen:
      return "a crash may leave an undocumented state";
    case Risk::kNone:
      return "";
  }
  return "";
}

}  // namespace

std::string RiskText(const PropertyInfo& info, bool apply_is_open) {
  return absl::StrCat(info.may_stop_sql && apply_is_open ? "running SQL may be stopped, or " : "",
                      TextOfRisk(info.risk));
}

std::string Deviation::Encode() const {
  const std::string lines = absl::StrJoin(sources, " ");
  return absl::StrJoin({subject, was, edit, lines, declaration, now}, kUnitSeparator);
}

Deviation Deviation::Decode(absl::string_view text) {
  const std::vector<std::string> parts = absl::StrSplit(text, absl::MaxSplits(kUnitSeparator, 5));
  STOPGAP_CHECK(parts.size() == 6, "a convention reports through Findings::Pin");
  return {.subject = parts[0],
          .was = parts[1],
          .now = parts[5],
          .edit = parts[2],
          .sources = absl::StrSplit(parts[3], ' ', absl::SkipEmpty()),
          .declaration = parts[4]};
}

Deviation DeviationOf(const NewWrite& write) {
  return {.subject = "a new durable write at " + absl::StrJoin(write.sources, " and "),
          .was = "",
          .now = DescribeNewWrite(write),
          .edit = "model/catalog/declared_writes.cc: add this, then run ./stopgap table --write",
          .sources = {write.sources.begin(), write.sources.end()},
          .declaration = DeclarationOf(write)};
}

}  // namespace model

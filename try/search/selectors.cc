#include "try/search/selectors.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/nearest.h"
#include "try/state/targets.h"
#include "try/state/write_name.h"

namespace try_ {
namespace {

// Returns each selector with the setting that has it.
std::vector<std::pair<std::string, WriteSelector>> AllSelectorsIn(
    const config::Campaign& campaign) {
  std::vector<std::pair<std::string, WriteSelector>> all;
  for (const WriteSelector& selector : NamesInFocus(campaign)) all.emplace_back("focus", selector);
  for (const config::Rule& rule : campaign.rules()) {
    for (const config::FaultMatch& fault : rule.match().fault()) {
      if (const std::optional<WriteSelector> selector = ParseSelector(fault.write()))
        all.emplace_back("a rule's write", *selector);
    }
  }
  return all;
}

bool SelectsAny(const WriteSelector& selector, const std::vector<WriteTarget>& writes) {
  return std::ranges::any_of(writes, [&](const auto& write) { return Selects(selector, write); });
}

// A schema does not list the types of conditions.
bool IsDeclared(const std::string& field, const protocol::FieldNames& schema) {
  const auto has = [&](const std::string& name) {
    return std::ranges::contains(schema.names(), name);
  };
  for (const std::string& part : std::vector<std::string>(absl::StrSplit(field, '.'))) {
    const bool is_condition = !part.empty() && absl::ascii_isupper(part[0]) && has("conditions");
    if (has(part + ".*") || is_condition) return true;
    if (!has(part)) return has("*");
  }
  return true;
}

std::string NearestText(const std::string& name, const std::vector<std::string>& all) {
  const std::vector<std::string> nearest = base::NearestTo(name, all);
  return nearest.empty() ? "" : absl::StrCat("; the nearest are: ", absl::StrJoin(nearest, "; "));
}

Texts SelectorsFor(const std::vector<WriteTarget>& writes) {
  Texts names;
  for (const WriteTarget& write : writes) {
    if (write.title().creates()) names.insert(write.kind() + " is created");
    if (write.has_title() && write.verb() == "delete") names.insert(write.kind() + " is deleted");
    for (const FieldChange& change : write.title().changes())
      names.insert(absl::StrCat(write.kind(), " ", VerbOf(change), " ", change.field()));
  }
  return names;
}

// Lists the names that are nearest to a selector, or else the first ones.
std::string NamesNear(const std::string& selector, const Texts& names) {
  constexpr size_t kListedMax = 3;
  const std::vector<std::string> all(names.begin(), names.end());
  const std::string nearest = NearestText(selector, all);
  if (!nearest.empty() || all.empty()) return nearest;
  return "; there are, for example: " +
         absl::StrJoin(absl::MakeSpan(all).subspan(0, kListedMax), "; ");
}

}  // namespace

std::vector<WriteSelector> NamesInFocus(const config::Campaign& campaign) {
  std::vector<WriteSelector> selectors;
  for (const std::string& item : campaign.focus()) {
    if (const std::optional<WriteSelector> selector = ParseSelector(item))
      selectors.push_back(*selector);
  }
  return selectors;
}

void PrepareSelectors(protocol::OpenRequest& request) {
  for (const auto& [setting, selector] : AllSelectorsIn(request.campaign()))
    request.add_described_kinds(selector.kind);
  for (std::string& item : *request.mutable_campaign()->mutable_focus()) {
    if (ParseSelector(item)) item = "false";
  }
}

void ApplyFocus(const std::vector<WriteSelector>& selectors, RunRecord& run,
                SnapshotStore& snapshots) {
  for (size_t at = 0; at < run.writes.size(); ++at) {
    WriteRecord& write = run.writes[at];
    if (!write.out_of_focus() || write.by() != WriteRecord::CONTROLLER) continue;
    WriteTarget target = TargetOf(write, snapshots);
    *target.mutable_title() = NameOf(run, at, snapshots);
    write.set_out_of_focus(
        std::ranges::none_of(selectors, [&](const auto& one) { return Selects(one, target); }));
  }
}

absl::Status CheckSelectors(const config::Campaign& campaign, const protocol::Opened& opened,
                            const std::vector<WriteTarget>& writes) {
  for (const auto& [setting, selector] : AllSelectorsIn(campaign)) {
    if (SelectsAny(selector, writes)) continue;
    const auto schema = opened.kinds().find(selector.kind);
    const std::string start = absl::StrCat(setting, " \"", selector.text, "\": ");
    const std::string near = NamesNear(selector.text, SelectorsFor(writes));
    if (schema == opened.kinds().end())
      return base::UsageError(start, "there is no kind ", selector.kind, near);
    if (!selector.field.empty() && !IsDeclared(selector.field, schema->second))
      return base::UsageError(start, selector.kind, " has no field ", selector.field, near);
  }
  return absl::OkStatus();
}

void FocusUse::Add(const config::Campaign& campaign, const std::vector<WriteTarget>& writes) {
  is_complete_ &= !writes.empty();
  names_.merge(SelectorsFor(writes));
  for (const std::string& item : campaign.focus()) {
    const std::optional<WriteSelector> selector = ParseSelector(item);
    if (selector && !SelectsAny(*selector, writes)) {
      unused_.push_back(item);
    } else {
      used_.insert(item);
    }
  }
}

absl::Status FocusUse::Check(bool omits_workloads, const config::Campaign& flags) const {
  for (const std::string& item : unused_) {
    const bool may_select_elsewhere =
        omits_workloads && !used_.empty() && !std::ranges::contains(flags.focus(), item);
    if (!is_complete_ || used_.contains(item) || may_select_elsewhere) continue;
    return base::UsageError("focus \"", item, "\" selects no write of a run without faults",
                            NamesNear(item, names_));
  }
  return absl::OkStatus();
}

}  // namespace try_

#include "reports/tables/coverage.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "model/catalog/rules.h"
#include "model/catalog/writes.h"
#include "reports/result.h"

namespace reports {
namespace {

constexpr const char* kFamilies[] = {"schema", "migration"};

struct Reached {
  uint64_t times = 0;
  uint64_t stops_before = 0;
  uint64_t stops_after = 0;
  uint64_t compared = 0;
};
// By name and family.
using ReachedNames = std::map<std::pair<std::string, std::string>, Reached>;

ReachedNames WritesReached(const GateReport& report) {
  ReachedNames reached;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const WriteReport& write : scenario.writes()) {
      Reached& total = reached[{write.name(), write.family()}];
      total.times += write.stored();
      total.stops_before += write.stops_before();
      total.stops_after += write.stops_after();
      total.compared += write.compared();
    }
  }
  return reached;
}

ReachedNames RulesReached(const GateReport& report) {
  ReachedNames reached;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const RuleReport& rule : scenario.rules()) {
      reached[{rule.name(), rule.family()}].times += rule.times();
    }
  }
  return reached;
}

// Returns the total count of the sub-rules of `rule`, for rules that are not journaled directly.
uint64_t SubRuleCount(const ReachedNames& reached, const std::string& rule,
                      const std::string& family) {
  uint64_t times = 0;
  for (const auto& [which, one] : reached) {
    if (which.second == family && model::IsPartOf(which.first, rule)) times += one.times;
  }
  return times;
}

CoverageItem ItemOf(const model::Named& named, const char* family, const ReachedNames& reached) {
  const std::string name(named.name);
  CoverageItem item;
  item.set_name(name);
  item.set_family(family);
  const auto found = reached.find({name, family});
  if (found != reached.end()) {
    item.set_reached(found->second.times);
    item.set_stops_before(found->second.stops_before);
    item.set_stops_after(found->second.stops_after);
  }
  item.set_exempt(std::string(named.exempt));
  return item;
}

void AddProblem(const CoverageItem& item, absl::string_view what, CoverageReport& coverage) {
  coverage.add_problems(absl::StrCat(item.name(), " of a ", item.family(), " ", what));
}

void AddWrite(const CoverageItem& item, const ReachedNames& reached, CoverageReport& coverage) {
  if (item.exempt().empty()) {
    if (item.reached() == 0) {
      AddProblem(item, "was never stored", coverage);
    } else if (item.stops_before() == 0) {
      AddProblem(item, "was never stopped before", coverage);
    } else if (item.stops_after() == 0) {
      AddProblem(item, "was never stopped after", coverage);
    } else if (reached.at({item.name(), item.family()}).compared == 0) {
      AddProblem(item, "was never checked for a lost write", coverage);
    }
  }
  if (item.reached() > 0) coverage.set_writes_reached(coverage.writes_reached() + 1);
  *coverage.add_writes() = item;
}

void AddRule(const CoverageItem& item, CoverageReport& coverage) {
  if (item.exempt().empty() && item.reached() == 0) {
    AddProblem(item, "was never followed", coverage);
  }
  if (item.reached() > 0) coverage.set_rules_reached(coverage.rules_reached() + 1);
  *coverage.add_rules() = item;
}

// Reports reached rules or writes that are not defined for the family that reached them.
void AddUndefinedNames(const ReachedNames& reached, const std::vector<model::Named>& known,
                       const char* what, CoverageReport& coverage) {
  for (const auto& one : reached) {
    const std::string& name = one.first.first;
    const std::string& family = one.first.second;
    // every-write-is-listed reports it.
    if (model::WriteByName(name) == model::Write::kUndeclared) continue;
    const bool is_known = std::any_of(known.begin(), known.end(), [&](const model::Named& named) {
      return named.name == name && named.IsFor(family);
    });
    if (is_known) continue;
    coverage.add_problems(absl::StrCat(name, " was ", what, " by a ", family, ", which has none"));
  }
}

// Returns the length of the longest name.
int WidthOf(const google::protobuf::RepeatedPtrField<CoverageItem>& items) {
  size_t width = 0;
  for (const CoverageItem& item : items) width = std::max(width, item.name().size());
  return static_cast<int>(width);
}

std::string ItemText(const CoverageItem& item, bool write, int width) {
  std::string text =
      absl::StrFormat("%-9s  %-*s  %10d", item.family(), width, item.name(), item.reached());
  if (write) {
    absl::StrAppendFormat(&text, "  %10d  %10d  %s", item.stops_before(), item.stops_after(),
                          model::InfoOf(*model::WriteByName(item.name())).title);
  }
  if (!item.exempt().empty()) absl::StrAppend(&text, "  exempt: ", item.exempt());
  return absl::StrCat(text, "\n");
}

}  // namespace

CoverageReport CoverageOf(const GateReport& report) {
  CoverageReport coverage;
  const ReachedNames writes = WritesReached(report);
  const ReachedNames rules = RulesReached(report);
  for (const char* family : kFamilies) {
    for (const model::Named& write : model::Writes()) {
      if (!write.IsFor(family)) continue;
      AddWrite(ItemOf(write, family, writes), writes, coverage);
    }
  }
  for (const char* family : kFamilies) {
    for (const model::Named& rule : model::Rules()) {
      if (!rule.IsFor(family)) continue;
      CoverageItem item = ItemOf(rule, family, rules);
      if (item.reached() == 0) item.set_reached(SubRuleCount(rules, item.name(), family));
      AddRule(item, coverage);
    }
  }
  AddUndefinedNames(writes, model::Writes(), "stored", coverage);
  AddUndefinedNames(rules, model::Rules(), "followed", coverage);
  return coverage;
}

std::string CoverageText(const CoverageReport& coverage) {
  int width = WidthOf(coverage.writes());
  std::string text = absl::StrFormat("%-9s  %-*s  %10s  %10s  %10s\n", "family", width, "write",
                                     "reached", "stop before", "stop after");
  for (const CoverageItem& item : coverage.writes()) {
    absl::StrAppend(&text, ItemText(item, true, width));
  }
  width = WidthOf(coverage.rules());
  absl::StrAppendFormat(&text, "\n%-9s  %-*s  %10s\n", "family", width, "rule", "reached");
  for (const CoverageItem& item : coverage.rules()) {
    absl::StrAppend(&text, ItemText(item, false, width));
  }
  absl::StrAppend(&text, "\n");
  return absl::StrCat(text, "reached: ", CoverageSummary(coverage), "\n");
}

}  // namespace reports

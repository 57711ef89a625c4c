#include "reports/gate/summarize.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "engine/schedule.h"
#include "model/catalog/assumptions.h"
#include "model/catalog/declared_writes.h"
#include "model/catalog/safety_records.h"
#include "model/catalog/writes.h"
#include "model/judge/properties.h"
#include "model/passes/windows.h"
#include "model/search/coverage.h"

namespace reports {
namespace {

// Appends the counts, ordered by text.
void AddCounted(const std::map<std::string, uint64_t>& counts,
                google::protobuf::RepeatedPtrField<Counted>& into) {
  for (const auto& [text, states] : counts) {
    Counted* counted = into.Add();
    counted->set_text(text);
    counted->set_states(states);
  }
}

void AddExcused(const model::ExcuseCounts& counts, ScenarioReport& report) {
  for (size_t at = 0; at < counts.size(); ++at) {
    if (counts[at] == 0) continue;
    ExcuseReport& excuse = *report.add_excused();
    excuse.set_assumption(std::string(model::InfoOf(model::Excuses()[at].assumption).name));
    excuse.set_property(std::string(model::InfoOf(model::Excuses()[at].property).name));
    excuse.set_cases(counts[at]);
  }
}

void AddProperty(model::Property property, uint64_t premises, uint64_t violations,
                 google::protobuf::RepeatedPtrField<PropertyReport>& into) {
  const model::PropertyInfo& info = model::InfoOf(property);
  PropertyReport* report = into.Add();
  report->set_name(std::string(info.name));
  report->set_kind(std::string(model::PropertyKindName(info.kind)));
  report->set_level(std::string(model::LevelName(info.level)));
  report->set_premises(premises);
  report->set_violations(violations);
}

void AddViolation(const model::Violation& violation, ScenarioReport& report) {
  const model::PropertyInfo& info = model::InfoOf(violation.property);
  ViolationReport* added = report.add_violations();
  added->set_property(std::string(info.name));
  added->set_text(violation.text);
  added->set_faults(violation.faults);
  added->set_steps(static_cast<uint32_t>(violation.schedule.path.entries.size()));
  *added->mutable_timeline() = violation.timeline;
  added->set_schedule(engine::FormatSchedule(violation.schedule));
}

KnownWindowReport ReportOf(model::KnownWindow window) {
  KnownWindowReport report;
  report.set_name(std::string(model::InfoOf(window).name));
  report.set_text(std::string(model::InfoOf(window).text));
  report.set_harm(std::string(model::InfoOf(window).harm));
  report.set_guarantee(std::string(model::guarantees::GuaranteeBrokenBy(window)));
  return report;
}

void AddKnownWindow(const model::FoundWindow& found, ScenarioReport& report) {
  KnownWindowReport& added =
      *(model::InfoOf(found.window).is_hole ? report.add_holes() : report.add_admitted());
  added = ReportOf(found.window);
  added.set_faults(found.faults);
  added.set_steps(static_cast<uint32_t>(found.schedule.path.entries.size()));
  added.set_schedule(engine::FormatSchedule(found.schedule));
}

using KnownWindows = google::protobuf::RepeatedPtrField<KnownWindowReport>;

// Returns the simplest of each name, sorted by name.
KnownWindows SimplestOf(const KnownWindows& all) {
  const auto rank = [](const KnownWindowReport& one) {
    return std::pair(one.faults(), one.steps());
  };
  std::map<std::string, KnownWindowReport> simplest;
  for (const KnownWindowReport& found : all) {
    KnownWindowReport& best = simplest[found.name()];
    const uint32_t seen = best.scenarios();
    if (seen == 0 || rank(found) < rank(best)) best = found;
    best.set_scenarios(seen + 1);
  }
  KnownWindows sorted;
  for (auto& [name, best] : simplest) *sorted.Add() = std::move(best);
  return sorted;
}

void TotalKnownWindows(GateReport& report) {
  KnownWindows admitted, holes;
  for (const ScenarioReport& scenario : report.scenarios()) {
    admitted.MergeFrom(scenario.admitted());
    holes.MergeFrom(scenario.holes());
    for (uint32_t number = 0; number < model::kKnownWindowCount; ++number) {
      const auto window = static_cast<model::KnownWindow>(number);
      if (absl::c_linear_search(scenario.walks().holes(), model::InfoOf(window).name))
        *holes.Add() = ReportOf(window);
    }
  }
  *report.mutable_admitted() = SimplestOf(admitted);
  *report.mutable_holes() = SimplestOf(holes);
}

// Counts the distinct durable writes reached by either family.
uint32_t CountOfWrites(const model::CheckResult& result) {
  std::set<model::Write> writes;
  for (const auto& [which, row] : result.writes) writes.insert(which.write);
  return static_cast<uint32_t>(writes.size());
}

void AddRules(const model::CheckResult& result, ScenarioReport& report) {
  for (const auto& [which, times] : result.rules) {
    RuleReport* rule = report.add_rules();
    rule->set_family(std::string(model::FamilyName(which.first)));
    rule->set_name(which.second);
    rule->set_times(times);
  }
}

void AddWindows(const model::CheckResult& result, ScenarioReport& report) {
  for (const auto& [which, row] : result.windows) {
    WindowReport* window = report.add_windows();
    window->set_write(std::string(model::InfoOf(which.write).name));
    window->set_family(std::string(model::FamilyName(which.family)));
    window->set_claim(std::string(model::ClaimKindName(which.claim)));
    window->set_after(which.after);
    window->set_stops(row.stops);
    if (row.next.empty()) continue;
    window->set_faults(row.next.begin()->first);
    AddCounted(row.next.begin()->second, *window->mutable_next());
    std::map<std::string, uint64_t> all;
    for (const auto& [faults, next] : row.next) {
      for (const auto& [text, stops] : next) all[text] += stops;
    }
    AddCounted(all, *window->mutable_next_of_all());
  }
}

void AddRecords(const model::CheckResult& result, ScenarioReport& report) {
  for (const auto& [write, times] : result.records) {
    RecordReport* record = report.add_records();
    record->set_record(std::string(model::SafetyRecords()[write.record].path));
    record->set_of(std::string(model::FamilyName(write.of)));
    record->set_by(std::string(model::FamilyName(write.by)));
    record->set_times(times);
  }
}

std::string BoundText(const model::CheckResult& result) {
  if (result.combine == model::Scenario::NOWHERE) return "up to 1 fault";
  const uint32_t faults = result.faults_max.value_or(0);
  return absl::StrCat(
      "up to ", faults, faults == 1 ? " fault" : " faults", result.extra_crash ? " + 1 crash" : "",
      result.combine == model::Scenario::OUTSIDE_READINGS ? " (1 in readings)" : "");
}

uint32_t FaultsCovered(const model::CheckResult& result) {
  if (result.combine == model::Scenario::NOWHERE) return 1;
  return result.faults_max.value_or(0) + (result.extra_crash ? 1 : 0);
}

const char* VerdictOf(const model::CheckResult& result) {
  if (!result.violations.empty()) return kUnreadable;
  // An unreached goal may lie beyond the limit.
  if (!engine::IsComplete(result.ended)) return kUndecided;
  if (!result.script_errors.empty()) return kUnreached;
  const bool is_sampled = result.ended == engine::Ended::kBudget;
  if (!result.unreached.empty() && !is_sampled) return kUnreached;
  const auto is_hole = [](const auto& found) { return model::InfoOf(found.window).is_hole; };
  return absl::c_any_of(result.known_windows, is_hole) ? kHoles : kReadable;
}

// Adds up the premises of each hook of a property, because one live hook would hide a dead one.
void TotalHooks(int number, GateReport& report) {
  const model::PropertyInfo& info = model::InfoOf(static_cast<model::Property>(number));
  const std::vector<std::string> names = model::HookNamesOf(info);
  PropertyReport& total = *report.mutable_properties(number);
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (number >= scenario.properties_size()) continue;
    const auto& counts = scenario.properties(number).hook_premises();
    if (counts.empty() || counts.size() != std::ssize(names)) continue;
    total.mutable_hook_premises()->Resize(counts.size(), 0);
    for (int at = 0; at < counts.size(); ++at)
      total.set_hook_premises(at, total.hook_premises(at) + counts[at]);
  }
  for (int at = 0; total.premises() > 0 && at < total.hook_premises_size(); ++at) {
    if (total.hook_premises(at) == 0)
      report.add_vacuous(absl::StrCat("the hook ", names[at], " of ", info.name));
  }
}

NewWriteReport ToProto(const model::NewWrite& write) {
  NewWriteReport proto;
  proto.mutable_sources()->Add(write.sources.begin(), write.sources.end());
  proto.mutable_kinds()->Add(write.kinds.begin(), write.kinds.end());
  proto.set_creates(write.verb == model::Verb::kCreate);
  proto.set_deletes(write.verb == model::Verb::kDelete);
  proto.mutable_fields()->Add(write.fields.begin(), write.fields.end());
  proto.set_schema(write.schema);
  proto.set_migration(write.migration);
  return proto;
}

model::NewWrite FromProto(const NewWriteReport& proto) {
  return {.sources = {proto.sources().begin(), proto.sources().end()},
          .kinds = {proto.kinds().begin(), proto.kinds().end()},
          .verb = proto.creates()   ? model::Verb::kCreate
                  : proto.deletes() ? model::Verb::kDelete
                                    : model::Verb::kUpdate,
          .fields = {proto.fields().begin(), proto.fields().end()},
          .schema = proto.schema(),
          .migration = proto.migration()};
}

// Adds one change for each new write, with the fields and families of all scenarios. Returns the
// source lines of those writes.
std::set<std::string> TotalNewWrites(GateReport& report) {
  std::vector<model::NewWrite> writes;
  std::map<std::string, std::string> first_seen_in;  // By source line.
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const NewWriteReport& write : scenario.new_writes()) {
      model::AddNewWrite(FromProto(write), writes);
      for (const std::string& source : write.sources())
        first_seen_in.emplace(source, scenario.scenario());
    }
  }
  std::set<std::string> sources;
  for (const model::NewWrite& write : writes) {
    const model::Property property = model::PropertyNamed(model::kEveryWriteIsListed);
    ChangeReport& change = *report.add_changes() =
        ChangesOf({{property, model::DeviationOf(write)}})[0];
    change.set_seen_in(first_seen_in.at(*write.sources.begin()));
    sources.insert(write.sources.begin(), write.sources.end());
  }
  return sources;
}

void TotalChanges(GateReport& report) {
  report.clear_changes();
  // The source line of each new write so far, and the place to edit for each other change.
  std::set<std::string> places = TotalNewWrites(report);
  const auto add = [&](const auto& changes, const std::string& seen_in) {
    for (const ChangeReport& change : changes) {
      const std::string& place = change.sources().empty() ? change.edit() : change.sources(0);
      if (places.insert(place).second) (*report.add_changes() = change).set_seen_in(seen_in);
    }
  };
  for (const ScenarioReport& one : report.scenarios()) add(one.changes(), one.scenario());
  for (const RegressionReport& one : report.regressions()) add(one.changes(), one.file());
}

}  // namespace

std::string CoverageText(const model::CheckResult& result) {
  switch (result.ended) {
    case engine::Ended::kExhaustive:
      return kAnyNumberOfFaults;
    case engine::Ended::kFaultBound:
      return BoundText(result);
    case engine::Ended::kBudget:
      return "some of the faults";
    case engine::Ended::kStates:
      return kStateLimitReached;
    case engine::Ended::kMemory:
      return "memory limit reached";
    case engine::Ended::kInterrupted:
      return kTimedOut;
    case engine::Ended::kFirstViolation:
      return "stopped at the first violation";
  }
  return "";
}

std::vector<std::string> AssumptionsOf(model::Property property) {
  std::vector<std::string> names;
  for (const model::AssumptionInfo& info : model::Assumptions()) {
    const std::set<absl::string_view> protects = absl::StrSplit(info.protects, ' ');
    if (protects.contains(model::InfoOf(property).name) ||
        absl::c_linear_search(model::Excuses(), model::Excuse{info.assumption, property})) {
      names.emplace_back(info.name);
    }
  }
  return names;
}

google::protobuf::RepeatedPtrField<ChangeReport> ChangesOf(const model::Deviations& deviations) {
  google::protobuf::RepeatedPtrField<ChangeReport> changes;
  for (const auto& [property, deviation] : deviations) {
    ChangeReport& change = *changes.Add();
    change.set_property(std::string(model::InfoOf(property).name));
    change.set_subject(deviation.subject);
    change.set_was(deviation.was.empty() ? "none" : deviation.was);
    change.set_now(deviation.now.empty() ? "none" : deviation.now);
    change.set_edit(deviation.edit);
    change.mutable_sources()->Add(deviation.sources.begin(), deviation.sources.end());
    change.set_declaration(deviation.declaration);
    change.set_rule(deviation.rule);
  }
  return changes;
}

ScenarioReport Summarize(const model::CheckResult& result) {
  ScenarioReport report;
  report.set_scenario(result.scenario);
  report.set_path(result.path);
  report.set_family(result.family);
  report.set_design(result.design);
  for (const std::string& name : result.dropped_assumptions) report.add_dropped_assumptions(name);
  report.set_verdict(VerdictOf(result));
  report.set_covers(CoverageText(result));
  report.set_durable_writes(CountOfWrites(result));
  report.set_stops(result.statistics.crash_points);
  report.set_write_faults(result.statistics.write_faults);
  report.set_states(result.statistics.states);
  report.set_edges(result.statistics.edges);
  report.set_passes(result.statistics.passes);
  report.set_replannings_followed(result.statistics.sampled_states);
  report.set_runs_cut(result.statistics.cut_states);
  report.set_steps_skipped(result.statistics.beyond_budget);
  if (result.ended == engine::Ended::kFaultBound) report.set_faults_max(FaultsCovered(result));
  for (const uint64_t states : result.statistics.states_by_faults)
    report.add_states_by_faults(states);
  report.set_longest_recovery_steps(result.longest_recovery_steps);
  report.set_longest_recovery_passes(result.longest_recovery_passes);
  for (uint32_t number = 0; number < result.properties.size(); ++number) {
    AddProperty(static_cast<model::Property>(number), result.properties[number].premises,
                result.properties[number].violations, *report.mutable_properties());
    const std::vector<uint64_t>& hooks = result.properties[number].hook_premises;
    if (hooks.size() > 1) {
      report.mutable_properties()->rbegin()->mutable_hook_premises()->Add(hooks.begin(),
                                                                          hooks.end());
    }
  }
  for (const model::Violation& violation : result.violations) {
    AddViolation(violation, report);
  }
  for (const model::FoundWindow& found : result.known_windows) AddKnownWindow(found, report);
  AddExcused(result.excused, report);
  report.mutable_script_errors()->Add(result.script_errors.begin(), result.script_errors.end());
  report.set_ends_not_compared(result.ends_not_compared);
  report.set_scripts_skipped(result.scripts_skipped);
  *report.mutable_changes() = ChangesOf(result.deviations);
  for (const model::Deviation& script : result.failed_scripts) {
    report.mutable_changes()->MergeFrom(
        ChangesOf({{model::PropertyNamed(model::kEditedStatesFollowTheRules), script}}));
  }
  for (const model::NewWrite& write : result.new_writes) *report.add_new_writes() = ToProto(write);
  if (result.ended == engine::Ended::kBudget) {
    for (const std::string& goal : result.unreached) report.add_goals_skipped(goal);
  } else if (result.ended != engine::Ended::kFirstViolation) {
    for (const std::string& goal : result.unreached) report.add_unreached(goal);
  }
  for (const auto& [which, row] : result.writes) {
    WriteReport* write = report.add_writes();
    write->set_name(std::string(model::InfoOf(which.write).name));
    write->set_family(std::string(model::FamilyName(which.family)));
    write->set_stored(row.stored);
    write->set_stops_before(row.stops_before);
    write->set_stops_after(row.stops_after);
    write->set_compared(row.compared);
    for (const auto& [fault, passes] : row.faults) {
      FaultReport* counted = write->add_faults();
      counted->set_name(std::string(model::WriteFaultName(fault)));
      counted->set_passes(passes);
    }
  }
  AddWindows(result, report);
  AddCounted(result.verdicts, *report.mutable_verdicts());
  report.set_merge_checks(result.merge_checks);
  AddRules(result, report);
  AddRecords(result, report);
  return report;
}

void Total(GateReport& report) {
  TotalKnownWindows(report);
  TotalChanges(report);
  std::vector<std::pair<uint64_t, uint64_t>> totals(model::Properties().size());
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (int number = 0; number < scenario.properties_size(); ++number) {
      totals[static_cast<size_t>(number)].first += scenario.properties(number).premises();
      totals[static_cast<size_t>(number)].second += scenario.properties(number).violations();
    }
  }
  for (const RegressionReport& regression : report.regressions()) {
    for (const ViolationReport& violation : regression.failure().violations()) {
      const std::optional<model::Property> property = model::PropertyByName(violation.property());
      if (property) ++totals[static_cast<size_t>(*property)].second;
    }
  }
  report.clear_properties();
  report.clear_vacuous();
  for (uint32_t number = 0; number < model::Properties().size(); ++number) {
    const auto& [premises, violations] = totals[number];
    AddProperty(static_cast<model::Property>(number), premises, violations,
                *report.mutable_properties());
    const model::PropertyInfo& info = model::InfoOf(static_cast<model::Property>(number));
    // Properties checked by unit tests have no premise during exploration.
    if (premises == 0 && info.kind != model::PropertyKind::kTest) {
      report.add_vacuous(std::string(info.name));
    }
    TotalHooks(static_cast<int>(number), report);
  }
}

bool HasThisBuildsProperties(const GateReport& report) {
  return std::all_of(
      report.scenarios().begin(), report.scenarios().end(), [](const ScenarioReport& scenario) {
        // A scenario that failed to run lists no properties.
        if (!scenario.error().empty()) return scenario.properties().empty();
        if (scenario.properties_size() != static_cast<int>(model::Properties().size()))
          return false;
        for (uint32_t number = 0; number < model::Properties().size(); ++number) {
          const std::string& name = scenario.properties(static_cast<int>(number)).name();
          if (name != model::InfoOf(static_cast<model::Property>(number)).name) return false;
        }
        return true;
      });
}

bool IsIncomplete(const ScenarioReport& scenario, const GateReport& report) {
  const bool is_too_large = scenario.error().empty() && scenario.covers() != kTimedOut;
  const bool is_tolerated = report.exhaustive() && is_too_large;
  return scenario.verdict() == kUndecided && !is_tolerated;
}

}  // namespace reports

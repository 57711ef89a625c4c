#include "reports/gate/result.h"

#include <algorithm>
#include <map>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "model/catalog/assumptions.h"
#include "model/guarantees/spec.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"

namespace reports {
namespace {

constexpr char kGateGroup[] = "gate";

Check& AddCheck(const std::string& group, const std::string& name, Check::Status status,
                Result& into) {
  Check* check = into.add_checks();
  check->set_group(group);
  check->set_name(name);
  check->set_status(status);
  return *check;
}

void AddScenario(const ScenarioReport& scenario, const GateReport& report, Result& result) {
  if (!scenario.error().empty()) {
    AddCheck(scenario.family(), scenario.scenario(), Check::incomplete, result)
        .set_message(scenario.error());
    result.add_incomplete(absl::StrCat(scenario.scenario(), ": ", scenario.error()));
    return;
  }
  const bool failed = scenario.verdict() == kUnreadable || scenario.verdict() == kUnreached ||
                      !scenario.holes().empty();
  Check& check = AddCheck(scenario.family(), scenario.scenario(),
                          failed ? Check::failed : Check::passed, result);
  std::vector<std::string> messages;
  for (const ViolationReport& violation : scenario.violations()) {
    if (std::find(check.cause().begin(), check.cause().end(), violation.cause()) ==
        check.cause().end()) {
      check.add_cause(violation.cause());
    }
    messages.push_back(absl::StrCat(violation.property(), ": ", violation.text()));
  }
  for (const KnownWindowReport& hole : scenario.holes())
    messages.push_back("known hole " + hole.name());
  for (const std::string& goal : scenario.unreached()) {
    messages.push_back(absl::StrCat("\"", goal, "\" is a goal but was never reached"));
    // A scenario with a violation is already reported as a cause.
    if (scenario.violations().empty()) {
      result.add_problems(absl::StrCat(scenario.scenario(), ": ", messages.back()));
    }
  }
  for (const std::string& error : scenario.script_errors()) {
    messages.push_back(error);
    result.add_problems(error);
  }
  check.set_message(failed ? absl::StrJoin(messages, "\n") : scenario.covers());
  if (IsIncomplete(scenario, report)) {
    check.set_status(Check::incomplete);
    check.set_message(absl::StrCat("only partly checked: ", scenario.covers()));
    result.add_incomplete(absl::StrCat(scenario.scenario(), ": ", scenario.covers()));
  }
}

// Adds a gate-wide check that fails if `problems` is not empty.
template <class Problems>
void AddProblems(const std::string& name, const Problems& problems, Result& result) {
  Check& check =
      AddCheck(kGateGroup, name, problems.empty() ? Check::passed : Check::failed, result);
  check.set_message(absl::StrJoin(problems, "\n"));
  for (const std::string& problem : problems) {
    result.add_problems(absl::StrCat(name, ": ", problem));
  }
}

void AddAssumptions(const GateReport& report, Result& result) {
  for (const model::AssumptionInfo& info : model::Assumptions()) {
    AssumptionReport& assumption = *result.add_assumptions();
    assumption.set_name(std::string(info.name));
    assumption.set_statement(std::string(info.statement));
    for (const ScenarioReport& scenario : report.scenarios()) {
      if (absl::c_linear_search(scenario.dropped_assumptions(), info.name))
        assumption.set_dropped(true);
    }
  }
}

void SumExcuses(GateReport& report) {
  std::map<std::pair<std::string, std::string>, uint64_t> sums;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const ExcuseReport& one : scenario.excused())
      sums[{one.assumption(), one.property()}] += one.cases();
  }
  report.clear_excused();
  for (const auto& [names, cases] : sums) {
    ExcuseReport& sum = *report.add_excused();
    sum.set_assumption(names.first);
    sum.set_property(names.second);
    sum.set_cases(cases);
  }
}

GuaranteeReport::Status StatusOf(const PropertyReport& guarantee, const GateReport& report) {
  if (guarantee.violations() > 0) return GuaranteeReport::violated;
  for (const KnownWindowReport& hole : report.holes()) {
    if (hole.guarantee() == guarantee.name()) return GuaranteeReport::hole;
  }
  for (const KnownWindowReport& window : report.admitted()) {
    if (window.guarantee() == guarantee.name()) return GuaranteeReport::admitted;
  }
  const bool is_incomplete = absl::c_any_of(
      report.scenarios(), [&](const ScenarioReport& one) { return IsIncomplete(one, report); });
  const bool lacks_a_regression = CountRegressions(report, kUndecided) > 0;
  // A violation can end a search, and an uncaught canary discredits it.
  if (is_incomplete || lacks_a_regression || report.verdict() == kUnreadable)
    return GuaranteeReport::undecided;
  return guarantee.premises() > 0 ? GuaranteeReport::holds : GuaranteeReport::untested;
}

void AddGuarantees(GateReport& report) {
  report.clear_guarantees();
  for (const model::guarantees::Guarantee& specified : model::guarantees::Guarantees()) {
    for (const PropertyReport& counted : report.properties()) {
      if (counted.name() != specified.name) continue;
      GuaranteeReport& guarantee = *report.add_guarantees();
      guarantee.set_name(counted.name());
      guarantee.set_promise(std::string(specified.headline));
      guarantee.set_status(StatusOf(counted, report));
      for (std::string& name : AssumptionsOf(model::PropertyNamed(counted.name())))
        guarantee.add_depends_on(std::move(name));
    }
  }
}

// Adds the check of the regression schedules. A violated one is reported as a cause.
void AddRegressions(const GateReport& report, Result& result) {
  if (report.regressions().empty()) return;
  Check& check = AddCheck(kGateGroup, "regression schedules pass", Check::passed, result);
  std::vector<std::string> messages;
  for (const RegressionReport& one : report.regressions()) {
    if (one.verdict() == kHolds) continue;
    messages.push_back(absl::StrCat(one.file(), ": ", one.text()));
    if (one.verdict() == kUndecided) {
      if (check.status() == Check::passed) check.set_status(Check::incomplete);
      result.add_incomplete(messages.back());
      continue;
    }
    check.set_status(Check::failed);
    if (!one.has_failure()) result.add_problems(messages.back());
    for (const ViolationReport& violation : one.failure().violations()) {
      if (!absl::c_linear_search(check.cause(), violation.cause()))
        check.add_cause(violation.cause());
    }
  }
  check.set_message(absl::StrJoin(messages, "\n"));
}

std::string HeadlineOf(const GateReport& report) {
  if (!report.causes().empty()) {
    return absl::StrCat(Plural(report.causes_size(), "violation"), ": ", report.causes(0).title());
  }
  if (report.verdict() == kHoles) {
    return absl::StrCat("The design has ", Plural(report.holes_size(), "known hole"),
                        ", and no other violation was found.");
  }
  if (report.verdict() == kReadable && !report.admitted().empty()) {
    return absl::StrCat("Passed: every crash window is readable, except for ",
                        report.admitted_size(), " that the design admits.");
  }
  if (report.verdict() == kReadable) return "Passed: every crash window is readable.";
  if (report.verdict() == kChanged) return "Nothing is violated, but the behavior has changed.";
  if (report.verdict() == kStale) {
    return "Every window is readable, but a checked-in file is out of date.";
  }
  if (report.verdict() == kUndecided)
    return "No violation was found, but the search is incomplete.";
  if (report.verdict() == kUnreached) {
    return "No violation was found, but a goal or coverage target was not reached.";
  }
  return "A record, table or canary check failed.";
}

}  // namespace

Result ResultOf(const GateReport& report) {
  Result result = NewResult(kGateCommand);
  result.set_verdict(report.verdict());
  constexpr char kQuick[] =
      "This was a quick search, with only some of the faults and no regressions.";
  result.set_headline(report.quick() ? absl::StrCat(HeadlineOf(report), " ", kQuick)
                                     : HeadlineOf(report));
  if (report.quick()) result.add_notes(kQuick);
  AddAssumptions(report, result);
  uint64_t stops = 0, write_faults = 0, states = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    AddScenario(scenario, report, result);
    stops += scenario.stops();
    write_faults += scenario.write_faults();
    states += scenario.states();
  }
  for (const KnownWindowReport& window : report.admitted()) {
    result.add_notes(absl::StrCat("admitted window ", window.name(), ": ", window.text()));
  }
  for (const KnownWindowReport& hole : report.holes()) {
    const std::string text = absl::StrCat(hole.text(), " ", hole.harm());
    AddCheck("known holes", hole.name(), Check::failed, result).set_message(text);
    result.add_problems(absl::StrCat("known hole ", hole.name(), ": ", text));
  }
  AddFigure("scenarios", static_cast<uint64_t>(report.scenarios_size()), result);
  AddFigure("crashes injected", stops, result);
  AddFigure("write faults", write_faults, result);
  AddFigure("states", states, result);
  if (report.has_canary()) {
    const CanaryReport& canary = report.canary();
    Check& check = AddCheck(kGateGroup, "the canary is caught",
                            canary.caught() ? Check::passed : Check::failed, result);
    check.set_message(absl::StrCat(canary.mutant(), " in ", canary.scenario()));
    if (!canary.caught()) result.add_problems("the canary (a deliberate bug) was not caught");
  }
  if (report.whole()) {
    AddProblems("every property is exercised", report.vacuous(), result);
    // A violation usually changes coverage and documents too, so report those in one line.
    Result secondary;
    Result& target = report.causes().empty() ? result : secondary;
    AddProblems("every rule and write is reached", report.coverage().problems(), target);
    AddProblems("each family writes its own records", report.record_problems(), target);
    AddProblems("the table is true of every stop", report.table_problems(), target);
    AddProblems("documents are up to date", report.stale(), target);
    if (!secondary.problems().empty()) {
      for (Check& check : *secondary.mutable_checks()) *result.add_checks() = std::move(check);
      result.add_problems(
          absl::StrCat(secondary.problems_size(),
                       " coverage or document checks also fail; fix the violations first"));
    }
  }
  AddRegressions(report, result);
  if (report.interrupted() && result.incomplete().empty()) {
    const std::string message = "the run was interrupted before its last checks";
    AddCheck(kGateGroup, "the run is complete", Check::incomplete, result).set_message(message);
    result.add_incomplete(message);
  }
  for (const ChangeReport& change : report.changes())
    AddCheck("conventions", change.subject(), Check::changed, result)
        .set_message(ChangeLine(change));
  *result.mutable_gate() = report;
  SumExcuses(*result.mutable_gate());
  AddGuarantees(*result.mutable_gate());
  result.mutable_causes()->Swap(result.mutable_gate()->mutable_causes());
  return result;
}

}  // namespace reports

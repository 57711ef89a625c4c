#include "reports/result.h"

#include <algorithm>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/tables/coverage.h"
#include "reports/summarize.h"
#include "reports/render/terminal.h"

namespace reports {
namespace {

constexpr char kItself[] = "the gate itself";

Check& AddCheck(const std::string& group, const std::string& name, const char* outcome,
                Outcome& into) {
  Check* check = into.add_checks();
  check->set_group(group);
  check->set_name(name);
  check->set_outcome(outcome);
  return *check;
}

void AddScenario(const ScenarioReport& scenario, const GateReport& report, Outcome& outcome) {
  if (!scenario.error().empty()) {
    AddCheck(scenario.family(), scenario.scenario(), "skipped", outcome)
        .set_message(scenario.error());
    outcome.add_missing(absl::StrCat(scenario.scenario(), ": ", scenario.error()));
    return;
  }
  const bool wrong = scenario.verdict() == kUnreadable;
  Check& check =
      AddCheck(scenario.family(), scenario.scenario(), wrong ? "failed" : "passed", outcome);
  std::vector<std::string> said;
  for (const ViolationReport& violation : scenario.violations()) {
    if (std::find(check.cause().begin(), check.cause().end(), violation.cause()) ==
        check.cause().end()) {
      check.add_cause(violation.cause());
    }
    said.push_back(absl::StrCat(violation.property(), ": ", violation.text()));
  }
  for (const std::string& goal : scenario.unreached()) {
    said.push_back(absl::StrCat("\"", goal, "\" was to be reached and never was"));
    // One that breaks something is told as a cause.
    if (scenario.violations().empty()) {
      outcome.add_problems(absl::StrCat(scenario.scenario(), ": ", said.back()));
    }
  }
  check.set_message(wrong ? absl::StrJoin(said, "\n") : scenario.covers());
  const bool may_be_cut = MayBeCut(report);
  if (scenario.verdict() == kUndecided && !may_be_cut) {
    check.set_outcome("skipped");
    check.set_message(absl::StrCat("nothing is claimed about the rest: ", scenario.covers()));
    outcome.add_missing(absl::StrCat(scenario.scenario(), ": ", scenario.covers()));
  }
}

// One check for a list of problems.
template <class Problems>
void AddProblems(const std::string& name, const Problems& problems, Outcome& outcome) {
  Check& check = AddCheck(kItself, name, problems.empty() ? "passed" : "failed", outcome);
  check.set_message(absl::StrJoin(problems, "\n"));
  for (const std::string& problem : problems) {
    outcome.add_problems(absl::StrCat(name, ": ", problem));
  }
}

void AddFigure(const std::string& name, uint64_t value, Outcome& outcome) {
  Figure* figure = outcome.add_figures();
  figure->set_name(name);
  figure->set_value(absl::StrCat(value));
}

std::string HeadlineOf(const GateReport& report) {
  if (!report.causes().empty()) {
    return absl::StrCat(report.causes_size(),
                        report.causes_size() == 1 ? " thing is wrong: " : " things are wrong: ",
                        report.causes(0).title());
  }
  if (report.verdict() == kReadable) return "Every window is readable.";
  if (report.verdict() == kStale) {
    return "Every window is readable, and a document says something else than was seen.";
  }
  if (report.verdict() == kUndecided) return "Nothing wrong was found, and not all was looked at.";
  return "The gate does not reach what it has to.";
}

}  // namespace

Outcome OutcomeOf(const GateReport& report) {
  Outcome outcome;
  outcome.set_command("stopgap gate");
  outcome.set_verdict(report.verdict());
  outcome.set_headline(HeadlineOf(report));
  uint64_t stops = 0, write_faults = 0, states = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    AddScenario(scenario, report, outcome);
    stops += scenario.stops();
    write_faults += scenario.write_faults();
    states += scenario.states();
  }
  for (const std::string& part : report.missing_parts()) {
    const std::string name = absl::StrCat("part ", part, " of the gate");
    AddCheck(kItself, name, "skipped", outcome).set_message("nobody has handed it in");
    outcome.add_missing(name);
  }
  AddFigure("scenarios", static_cast<uint64_t>(report.scenarios_size()), outcome);
  AddFigure("stops tried", stops, outcome);
  AddFigure("answers harmed", write_faults, outcome);
  AddFigure("states", states, outcome);
  if (report.has_canary()) {
    const CanaryReport& canary = report.canary();
    Check& check = AddCheck(kItself, "the planted mistake is caught",
                            canary.caught() ? "passed" : "failed", outcome);
    check.set_message(absl::StrCat(canary.mutant(), " in ", canary.scenario()));
    if (!canary.caught()) outcome.add_problems("the mistake that the gate plants was not caught");
  }
  if (report.whole()) {
    AddProblems("every property has something to check", report.vacuous(), outcome);
    // What is wrong changes what is reached and seen as well: that is no mistake of its own.
    Outcome aside;
    Outcome& told = report.causes().empty() ? outcome : aside;
    AddProblems("everything is reached", report.coverage().problems(), told);
    AddProblems("each family writes its own records", report.record_problems(), told);
    AddProblems("documents say what was seen", report.stale(), told);
    if (!aside.problems().empty()) {
      for (Check& check : *aside.mutable_checks()) *outcome.add_checks() = std::move(check);
      outcome.add_problems(absl::StrCat(aside.problems_size(),
                                        " lines of what is to be reached and of the documents do "
                                        "not hold either; look at them again after the mend"));
    }
  }
  std::vector<std::string> kept;
  for (const KeptReport& one : report.kept()) {
    if (one.verdict() != "holds") kept.push_back(absl::StrCat(one.file(), ": ", one.text()));
  }
  if (!report.kept().empty()) AddProblems("what was mended stays so", kept, outcome);
  for (const CauseReport& cause : report.causes()) *outcome.add_causes() = cause;
  return outcome;
}

PlaceReport FirstPlaceOf(const CauseReport& cause) {
  const PlaceReport& parted = cause.last_good().both();
  // Where this build parts from the last good one, or the write just after, which breaks it.
  const bool is_there = !cause.where().empty() && !cause.where(0).source().empty() &&
                        cause.where(0).function() == parted.function();
  if (!parted.source().empty() && !is_there) return parted;
  for (const PlaceReport& place : cause.where()) {
    if (!place.source().empty()) return place;
  }
  return {};
}

}  // namespace reports

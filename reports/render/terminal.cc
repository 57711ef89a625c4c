#include "reports/render/terminal.h"

#include <map>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "reports/render/details.h"
#include "reports/render/timeline.h"
#include "reports/result.h"

namespace reports {
namespace {

// Returns "label: text", wrapped with a hanging indent.
std::string Labelled(const std::string& label, const std::string& text) {
  constexpr size_t kLabelledColumns = 90;
  std::string lines;
  for (const std::string& line : Wrapped(text, kLabelledColumns)) {
    absl::StrAppend(&lines, lines.empty() ? label + ": " : std::string(label.size() + 2, ' '), line,
                    "\n");
  }
  return lines;
}

// Returns a cause's title, preceded by `tag`, and its details in two columns.
std::string CauseText(const std::string& tag, const CauseReport& cause) {
  constexpr size_t kTextColumns = 106;
  std::string text = absl::StrCat("\n", tag, "  ", cause.title(), "\n");
  std::string previous;
  for (const Detail& detail : DetailsOf(cause)) {
    for (const std::string& line :
         Wrapped(detail.text, detail.is_command ? detail.text.size() : kTextColumns)) {
      absl::StrAppendFormat(&text, "  %-12s%s\n", detail.label == previous ? "" : detail.label,
                            line);
      previous = detail.label;
    }
  }
  if (cause.replay().empty() && !cause.schedule().empty()) {
    absl::StrAppend(&text, "\nThe schedule could not be saved:\n", cause.schedule());
  }
  return text;
}

// Lists every cause of a gate in a few lines each.
std::string CauseIndex(const Result& result) {
  if (result.causes().empty()) return "";
  std::string text = absl::StrCat("\n", Plural(result.causes_size(), "violation"), ":\n");
  for (const CauseReport& cause : result.causes()) {
    absl::StrAppendFormat(&text, "%4d  %s\n", cause.number(), cause.title());
    absl::StrAppend(&text, "      violates ", cause.property(), "\n");
    if (!cause.where().empty() && !cause.where(0).source().empty()) {
      absl::StrAppend(&text, "      ", PlaceText(cause.where(0)), "\n");
    }
    absl::StrAppend(&text, "      ", Plural(cause.faults(), "fault"), ", ",
                    Plural(cause.steps(), "step"), ", in ", cause.seen_in_size(), " of ",
                    Plural(result.gate().scenarios_size(), "scenario"));
    if (!cause.replay().empty()) absl::StrAppend(&text, "  ", cause.replay());
    text += "\n";
  }
  return text + "\n";
}

std::string AdmittedIndex(const GateReport& report) {
  if (report.admitted().empty()) return "";
  std::string text = absl::StrCat("\n", Plural(report.admitted_size(), "admitted window"), ":\n");
  for (const AdmittedWindowReport& window : report.admitted()) {
    absl::StrAppend(&text, "  ", window.name(), "\n      ", Plural(window.faults(), "fault"), ", ",
                    Plural(window.steps(), "step"), ", in ", window.scenarios(), " of ",
                    Plural(report.scenarios_size(), "scenario"), "  ", window.replay(), "\n");
  }
  return text;
}

bool IsSwarm(const GateReport& report) {
  return !report.scenarios().empty() && report.scenarios(0).has_walks();
}

WalksReport WalksOf(const GateReport& report) {
  WalksReport sum;
  for (const ScenarioReport& part : report.scenarios()) AddWalks(part.walks(), sum);
  return sum;
}

std::string SwarmSize(const GateReport& report) {
  const WalksReport sum = WalksOf(report);
  const uint64_t settled = sum.walks() - sum.waiting() - sum.failures_size();
  return absl::StrCat("\n", Plural(sum.walks(), "walk"), ": ", sum.steps(), " steps, ",
                      sum.faults(), " faults, of which ", sum.stops(), " stops\n",
                      "end states: ", settled, " in sync or gone, ", sum.waiting(),
                      " asking for a person, ", sum.failures_size(), " failed\n");
}

std::string SwarmVerdict(const GateReport& report) {
  const WalksReport sum = WalksOf(report);
  std::string line = report.verdict();
  if (!sum.failures().empty())
    absl::StrAppend(&line, " in ", sum.failures_size(), " of ", Plural(sum.walks(), "walk"));
  if (sum.walks() < sum.planned())
    absl::StrAppend(&line, "; only ", sum.walks(), " of ", sum.planned(), " walks were made");
  for (const ScenarioReport& part : report.scenarios()) {
    if (!part.error().empty()) absl::StrAppend(&line, "; ", part.error());
  }
  return line;
}

// Returns the verdict and everything it does not cover, because many users read only this line.
std::string GateVerdict(const GateReport& report) {
  if (IsSwarm(report)) return SwarmVerdict(report);
  int unreadable = 0, unreached = 0, failed = 0, limited = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (!scenario.error().empty()) {
      ++failed;
    } else {
      unreadable += scenario.verdict() == kUnreadable ? 1 : 0;
      unreached += scenario.verdict() == kUnreached ? 1 : 0;
      limited += scenario.verdict() == kUndecided ? 1 : 0;
    }
  }
  const std::string of_all = " of " + Plural(report.scenarios_size(), "scenario");
  std::string line = report.verdict();
  if (report.verdict() == kStale) {
    line += ": every window is readable, but a checked-in file is out of date";
  }
  if (unreadable > 0) absl::StrAppend(&line, " in ", unreadable, of_all);
  if (!report.admitted().empty()) {
    absl::StrAppend(&line, ", apart from ", Plural(report.admitted_size(), "admitted window"));
  }
  if (unreached > 0) absl::StrAppend(&line, "; ", unreached, of_all, " missed a goal");
  if (failed > 0) {
    absl::StrAppend(&line, "; ", failed, of_all,
                    report.interrupted() ? " not explored because the run was interrupted"
                                         : " could not be run");
  }
  if (limited > 0) {
    absl::StrAppend(&line, "; ", limited, of_all, " only partly checked because of a limit");
  }
  if (report.skipped() > 0)
    absl::StrAppend(&line, "; --fail-fast skipped ", report.skipped(), " more");
  return line;
}

// Counts the scenarios by the number of faults that they cover.
std::string BoundsText(const GateReport& report) {
  std::map<std::string, int> counts;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.error().empty()) ++counts[scenario.covers()];
  }
  std::vector<std::string> parts;
  for (const auto& [covers, count] : counts) parts.push_back(absl::StrCat(covers, ": ", count));
  return Labelled("bounds", absl::StrJoin(parts, "; "));
}

// Counts the runs that reach the end of their scenario before their end state.
std::string CutText(const GateReport& report) {
  uint64_t followed = 0, cut = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    followed += scenario.replannings_followed();
    cut += scenario.runs_cut();
  }
  if (cut == 0) return "";
  return absl::StrCat("cut: ", Plural(cut, "run"), " left unfinished at a scenario's end; ",
                      followed, " followed through a replanning\n");
}

// Counts the fully explored scenarios and names the part of the state that grows in the others.
std::string ExhaustiveSummary(const GateReport& report) {
  int exhausted = 0;
  std::string unfinished;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.verdict() != kUndecided) {
      exhausted += scenario.verdict() == kReadable ? 1 : 0;
    } else if (scenario.error().empty()) {
      absl::StrAppend(&unfinished, "  ", scenario.scenario(), " is still growing at ",
                      scenario.states(), " states: ", scenario.grows(), "\n");
    }
  }
  return absl::StrCat("exhaustive: ", exhausted, " of ", report.scenarios_size(),
                      " hold for any number of faults\n", unfinished);
}

std::string UnreachedGoals(const ScenarioReport& scenario) {
  std::string text;
  for (const std::string& goal : scenario.unreached()) {
    absl::StrAppend(&text, "UNREACHED ", scenario.scenario(), ": \"", goal, "\"",
                    scenario.verdict() == kUndecided ? " was not reached before the limit\n"
                                                     : " is a goal but was never reached\n");
  }
  return text;
}

std::string SearchSize(const GateReport& report) {
  uint64_t stops = 0, states = 0, passes = 0, write_faults = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    stops += scenario.stops();
    states += scenario.states();
    passes += scenario.passes();
    write_faults += scenario.write_faults();
  }
  return absl::StrCat("\n", report.scenarios_size(),
                      report.scenarios_size() == 1 ? " scenario: " : " scenarios: ", stops,
                      " stops, ", write_faults, " write faults, ", states, " states, ", passes,
                      " passes\n", BoundsText(report), CutText(report));
}

std::string GateTotals(const GateReport& report) {
  std::string text = IsSwarm(report) ? SwarmSize(report) : SearchSize(report);
  int held = 0;
  for (const PropertyReport& property : report.properties())
    held += property.premises() > 0 ? 1 : 0;
  absl::StrAppend(&text, "properties: ", held, " of ", report.properties_size(), " exercised\n");
  if (report.has_coverage()) {
    absl::StrAppend(&text, "reached: ", CoverageSummary(report.coverage()), "\n");
    for (const std::string& problem : report.coverage().problems()) {
      absl::StrAppend(&text, "UNREACHED: ", problem, "\n");
    }
  }
  for (const std::string& problem : report.record_problems()) {
    absl::StrAppend(&text, "RECORD: ", problem, "\n");
  }
  for (const std::string& problem : report.table_problems()) {
    absl::StrAppend(&text, "TABLE: ", problem, "\n");
  }
  if (report.vacuous_size() > 0) {
    absl::StrAppend(&text, "VACUOUS: no scenario exercised ", absl::StrJoin(report.vacuous(), ", "),
                    "\n");
  }
  if (report.has_canary()) {
    const CanaryReport& canary = report.canary();
    const char* status = canary.caught() ? " was caught by " : " was NOT caught by ";
    if (canary.absent()) status = " was NOT run (scenario missing); it should violate ";
    absl::StrAppend(&text, "canary: ", canary.mutant(), " in ", canary.scenario(), status,
                    canary.property(), "\n");
  }
  int hold = 0;
  for (const RegressionReport& regression : report.regressions()) {
    hold += regression.verdict() == kHolds ? 1 : 0;
    if (regression.verdict() == kHolds) continue;
    absl::StrAppend(&text, regression.verdict() == kViolated ? "REGRESSION: " : "STALE: ",
                    regression.file(), ": ", regression.text(), "\n");
  }
  if (!report.regressions().empty()) {
    absl::StrAppend(&text, "regressions: ", hold, " of ", report.regressions_size(),
                    " saved schedules pass\n");
  }
  for (const std::string& stale : report.stale()) absl::StrAppend(&text, "STALE: ", stale, "\n");
  if (report.exhaustive()) absl::StrAppend(&text, ExhaustiveSummary(report));
  text += AdmittedIndex(report);

  return text;
}

// Names the assumptions in force, and states those that were dropped.
std::string AssumptionsText(const Result& result) {
  std::vector<std::string> names;
  std::string dropped;
  for (const AssumptionReport& one : result.assumptions()) {
    if (one.dropped()) {
      absl::StrAppend(&dropped, "dropped: ", one.name(), ": ", one.statement(), "\n");
    } else {
      names.push_back(one.name());
    }
  }
  if (names.empty()) return dropped;
  return Labelled("assumes",
                  absl::StrJoin(names, ", ") + " (see `explain NAME` and --drop-assumption)") +
         dropped;
}

}  // namespace

std::string TerminalHeading() {
  return absl::StrFormat("%-9s  %-35s  %6s  %8s  %8s  %9s  %8s  %s\n", "family", "scenario",
                         "writes", "stops", "states", "passes", "recovery", "verdict");
}

std::string TerminalLine(const ScenarioReport& scenario) {
  if (!scenario.error().empty()) {
    return absl::StrFormat("%-9s  %-35s  could not be run: %s\n", scenario.family(),
                           scenario.scenario(), scenario.error());
  }
  return absl::StrFormat("%-9s  %-35s  %6d  %8d  %8d  %9d  %8d  %s, %s\n", scenario.family(),
                         scenario.scenario(), scenario.durable_writes(), scenario.stops(),
                         scenario.states(), scenario.passes(), scenario.longest_recovery_steps(),
                         scenario.verdict(), scenario.covers());
}

std::string MissingEvidenceText(const Result& result) {
  std::string text;
  for (const std::string& line : result.inconclusive()) absl::StrAppend(&text, "  ", line, "\n");
  const std::string& page = result.campaign().reference_file();
  return absl::StrCat(text, "  If that is success, run `stopgap check --confirm`. Otherwise ",
                      page.empty() ? "run `stopgap check`" : "see " + page, ".\n");
}

std::string RenderTerminal(const Result& result) {
  std::string text;
  if (!result.campaign().writes().empty()) {
    const CampaignReport& campaign = result.campaign();
    absl::StrAppend(&text, "Reference run: ", Plural(campaign.writes_size(), "write"),
                    ".\nFaults injected: ",
                    campaign.faults().empty() ? "none" : FiguresText(campaign.faults()), ".\n");
  }
  for (const ScenarioReport& scenario : result.gate().scenarios()) text += UnreachedGoals(scenario);
  for (const std::string& notice : NoticesOf(result, {.warnings = false, .assumptions = false}))
    absl::StrAppend(&text, notice, "\n");
  for (const CauseReport& cause : result.warnings()) {
    text += CauseText(absl::StrCat("WARNING ", cause.number()), cause);
  }
  for (const CauseReport& cause : result.causes()) {
    constexpr uint32_t kTimelinesMax = 3;  // Further violations appear in the index only.
    if (!result.has_gate()) {
      text += CauseText(absl::StrCat("BUG ", cause.number()), cause);
    } else if (cause.number() <= kTimelinesMax) {
      absl::StrAppend(&text, CauseText(absl::StrCat("VIOLATION ", cause.number()), cause), "\n",
                      TimelineText(cause.timeline()));
    }
  }
  if (result.campaign().lacks_evidence())
    return absl::StrCat(text, "\nverdict: ", result.headline(), ".\n", MissingEvidenceText(result));
  for (const std::string& reason : result.inconclusive()) {
    absl::StrAppend(&text, "\nINCONCLUSIVE  ", reason, "\n");
  }
  if (!result.has_gate()) return absl::StrCat(text, "\nverdict: ", result.headline(), "\n");
  return absl::StrCat(text, GateTotals(result.gate()), AssumptionsText(result), CauseIndex(result),
                      "verdict: ", GateVerdict(result.gate()), "\n");
}

}  // namespace reports

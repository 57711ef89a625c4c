#include "reports/render/gate_text.h"

#include <algorithm>
#include <map>
#include <set>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "reports/render/details.h"
#include "reports/render/terminal.h"
#include "reports/render/terms.h"
#include "reports/render/timeline.h"
#include "reports/result.h"

namespace reports {
namespace {

// Returns "label:  text", wrapped to 100 columns with a hanging indent.
std::string SummaryLine(const std::string& label, const std::string& text) {
  constexpr size_t kLabelColumns = 13, kLabelledColumns = 87;
  std::string lines;
  for (const std::string& line : Wrapped(text, kLabelledColumns))
    absl::StrAppendFormat(&lines, "%-*s%s\n", kLabelColumns, lines.empty() ? label + ":" : "",
                          line);
  return lines;
}

// Returns the first few of `items`, each with `prefix` on a line of its own, and counts the others.
template <class Items>
std::string ShortList(const std::string& prefix, const Items& items, GateTextOptions options) {
  constexpr size_t kItemsShown = 3;
  std::string text;
  size_t count = 0;
  for (const absl::string_view item : items) {
    if (++count <= kItemsShown || options.verbose) absl::StrAppend(&text, prefix, item, "\n");
  }
  if (count > kItemsShown && !options.verbose)
    absl::StrAppend(&text, prefix, "and ", count - kItemsShown, " more; --verbose lists them\n");
  return text;
}

uint64_t SumOver(const GateReport& report, uint64_t (ScenarioReport::*count)() const) {
  uint64_t sum = 0;
  for (const ScenarioReport& scenario : report.scenarios()) sum += (scenario.*count)();
  return sum;
}

bool IsFollowed(const CoverageItem& rule) { return rule.reached() > 0; }
bool IsStoppedAt(const CoverageItem& write) {
  return write.stops_before() > 0 && write.stops_after() > 0;
}

bool IsSwarm(const GateReport& report) {
  return !report.scenarios().empty() && report.scenarios(0).has_walks();
}

WalksReport WalksOf(const GateReport& report) {
  WalksReport sum;
  for (const ScenarioReport& part : report.scenarios()) AddWalks(part.walks(), sum);
  return sum;
}

std::string HolesClause(const GateReport& report) {
  return absl::StrCat("the design has ", Plural(report.holes_size(), "known hole"),
                      " and no other violation");
}

// Returns what the verdict must add if the run has swapped two steps of the design.
std::string ExchangeClause(const GateReport& report) {
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (absl::StartsWith(scenario.design(), "exchange "))
      return absl::StrCat("; the design was altered by --", scenario.design());
  }
  return "";
}

// Returns the first words of the verdict.
std::string OpeningOf(const GateReport& report) {
  if (report.verdict() == kReadable) return "passed: every crash window is readable";
  return "verdict: " + report.verdict();
}

std::string SwarmVerdict(const GateReport& report) {
  const WalksReport sum = WalksOf(report);
  std::string line = OpeningOf(report);
  if (report.verdict() == kReadable)
    absl::StrAppend(&line, " in ", Plural(sum.walks(), "random walk"));
  if (report.verdict() == kHoles) absl::StrAppend(&line, "; ", HolesClause(report));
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
  int unreadable = 0, unreached = 0, failed = 0, limited = 0, not_started = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.error() == kNotStartedInTime) {
      ++not_started;
    } else if (!scenario.error().empty()) {
      ++failed;
    } else {
      unreadable += scenario.verdict() == kUnreadable ? 1 : 0;
      unreached += scenario.verdict() == kUnreached ? 1 : 0;
      limited += scenario.verdict() == kUndecided ? 1 : 0;
    }
  }
  const std::string of_all = " of " + Plural(report.scenarios_size(), "scenario");
  std::string line = OpeningOf(report);
  if (report.verdict() == kStale) {
    line += ": every window is readable, but a checked-in file is out of date";
  }
  if (report.verdict() == kHoles) absl::StrAppend(&line, "; ", HolesClause(report));
  if (report.verdict() == kChanged)
    line += "; nothing is violated, but the gate exits with 4 until the edit is made";
  if (unreadable > 0) absl::StrAppend(&line, " in ", unreadable, of_all);
  if (const size_t violated = CountRegressions(report, kViolated); violated > 0) {
    absl::StrAppend(&line, unreadable > 0 ? " and " : " in ", violated, " of ",
                    Plural(report.regressions_size(), "regression"));
  }
  if (report.verdict() != kHoles && !report.holes().empty())
    absl::StrAppend(&line, ", besides ", Plural(report.holes_size(), "known hole"));
  if (!report.admitted().empty()) {
    absl::StrAppend(&line, ", apart from ", Plural(report.admitted_size(), "admitted window"));
  }
  if (unreached > 0) absl::StrAppend(&line, "; ", unreached, of_all, " missed a goal");
  if (failed > 0) {
    absl::StrAppend(&line, "; ", failed, of_all,
                    report.interrupted() ? " not explored because the run was interrupted"
                                         : " could not be run");
  } else if (report.interrupted()) {
    line += "; the run was interrupted before its last checks";
  }
  if (limited > 0) {
    absl::StrAppend(&line, "; ", limited, of_all, " only partly checked because of a limit");
  }
  if (not_started > 0) absl::StrAppend(&line, "; ", not_started, of_all, " ", kNotStartedInTime);
  if (const size_t missing = CountRegressions(report, kUndecided); missing > 0)
    absl::StrAppend(&line, "; ", Plural(missing, "regression"), " not replayed");
  if (report.skipped() > 0)
    absl::StrAppend(&line, "; --fail-fast skipped ", Plural(report.skipped(), "scenario"));
  uint32_t scripts = 0;
  for (const ScenarioReport& scenario : report.scenarios()) scripts += scenario.scripts_skipped();
  if (scripts > 0)
    absl::StrAppend(&line, "; skipped ", Plural(scripts, "what-if script"), " for other designs");
  if (report.quick()) line += " (quick: only some of the faults; run `gate` for more)";
  return line;
}

// Counts the properties of this level whose `count` is not 0.
size_t CountOfLevel(const GateReport& report, const char* level,
                    uint64_t (PropertyReport::*count)() const) {
  return absl::c_count_if(report.properties(), [&](const PropertyReport& property) {
    return property.level() == level && (property.*count)() > 0;
  });
}

// Beside a violation, a changed convention is usually one of its effects. A what-if script is an
// example that someone has written down, so its change is listed then too, but briefly. So is a
// new write, whose missing declaration may be the violation.
std::string ChangesText(const Result& result, GateTextOptions options) {
  const bool is_brief = !result.causes().empty() && !options.verbose;
  std::vector<std::string> items;
  for (const ChangeReport& change : result.gate().changes()) {
    if (!is_brief || !change.declaration().empty()) {
      items.push_back(ChangeText(change));
    } else if (!change.rule().empty()) {
      items.push_back(absl::StrCat("CHANGED  ", change.subject(), "\n  expected    ", change.was(),
                                   "\n  actual      ", change.now()));
    }
  }
  return ShortList("", items, options) + (is_brief && !items.empty() ? "\n" : "");
}

// Lists the causes whose trace is not shown, in a few lines each.
std::string OtherViolations(const Result& result, GateTextOptions options) {
  if (options.verbose) return "";
  std::vector<std::string> items;
  for (const CauseReport& cause : result.causes()) {
    if (cause.number() == 1) continue;
    std::string item = absl::StrCat("VIOLATION ", cause.number(), "  ", cause.title());
    if (!cause.where().empty() && !cause.where(0).source().empty())
      absl::StrAppend(&item, "\n  where       ", PlaceText(cause.where(0)));
    if (!cause.replay().empty()) absl::StrAppend(&item, "\n  replay      ", cause.replay());
    items.push_back(std::move(item));
  }
  return items.empty() ? "" : ShortList("", items, options) + "\n";
}

// Defines the first few terms of a violation's story, and names the others.
std::string TermsText(const std::string& story) {
  constexpr size_t kDefinedMax = 4;
  const std::vector<Term> terms = TermsIn(story);
  std::string text;
  std::vector<absl::string_view> others;
  for (size_t at = 0; at < terms.size(); ++at) {
    if (at >= kDefinedMax) {
      others.push_back(terms[at].name);
      continue;
    }
    absl::StrAppendFormat(&text, "%7s  %s: %s\n", at == 0 ? "terms" : "", terms[at].name,
                          terms[at].meaning);
  }
  if (others.empty()) return text;
  return absl::StrFormat("%s%9s`stopgap explain TERM` defines %s\n", text, "",
                         absl::StrJoin(others, ", "));
}

std::string TagOf(const CauseReport& cause) { return absl::StrCat("VIOLATION ", cause.number()); }

std::string ViolationsText(const Result& result, GateTextOptions options) {
  std::string text;
  for (const CauseReport& cause : result.causes()) {
    if (options.verbose) {
      absl::StrAppend(&text, CauseText(TagOf(cause), cause, DetailsOf(cause)), "\n",
                      TimelineText(cause.timeline()));
    } else if (cause.number() == 1) {
      text += StoryText(cause);
    }
  }
  return text.empty() ? ""
                      : absl::StrCat(absl::StripLeadingAsciiWhitespace(text), "\n",
                                     OtherViolations(result, options));
}

// Beside another violation, the holes are only counted, unless the output is verbose.
std::string HolesText(const Result& result, GateTextOptions options) {
  constexpr size_t kColumns = 86;
  if (!result.causes().empty() && !options.verbose) return "";
  std::string text;
  for (const KnownWindowReport& hole : result.gate().holes()) {
    const char* label = "KNOWN HOLE";
    for (const std::string& line : Wrapped(hole.text(), kColumns))
      absl::StrAppendFormat(&text, "%-14s%s\n", std::exchange(label, ""), line);
    absl::StrAppend(
        &text, "  harm        ", hole.harm(), "\n",
        hole.replay().empty() ? "  name        " + hole.name() : "  replay      " + hole.replay(),
        "\n");
  }
  return text.empty() ? "" : text + "\n";
}

// Likewise the admitted windows.
std::string AdmittedText(const Result& result, GateTextOptions options) {
  if (!result.causes().empty() && !options.verbose) return "";
  std::string text;
  for (const KnownWindowReport& window : result.gate().admitted()) {
    absl::StrAppend(&text, SummaryLine("admitted", window.text()));
    absl::StrAppendFormat(&text, "%13s%s\n", "",
                          window.replay().empty() ? window.name() : window.replay());
  }
  return text;
}

std::string CanaryText(const CanaryReport& canary) {
  const char* status = canary.caught() ? " was caught by " : " was NOT caught by ";
  if (canary.absent()) status = " was NOT run (scenario missing); it should violate ";
  return SummaryLine("canary", absl::StrCat(canary.mutant(), " in ", canary.scenario(), status,
                                            canary.property()));
}

// Lists the failed checks of coverage and of checked-in files.
std::string CoverageProblems(const GateReport& report, GateTextOptions options) {
  std::vector<std::string> invalid, unreached, vacuous;
  for (const std::string& property : report.vacuous())
    vacuous.push_back("no scenario exercised " + property);
  for (const ScenarioReport& scenario : report.scenarios()) {
    absl::c_copy(scenario.script_errors(), std::back_inserter(invalid));
    if (scenario.verdict() == kUndecided) continue;  // The goal may lie beyond the limit.
    for (const std::string& goal : scenario.unreached())
      unreached.push_back(
          absl::StrCat(scenario.scenario(), " never reaches its goal \"", goal, "\""));
  }
  absl::c_copy(report.coverage().problems(), std::back_inserter(unreached));
  std::vector<std::string> stale(report.stale().begin(), report.stale().end());
  for (const RegressionReport& one : report.regressions()) {
    if (one.verdict() == kDiverged) stale.push_back(absl::StrCat(one.file(), ": ", one.text()));
  }
  return absl::StrCat(
      ShortList("SCRIPT: ", invalid, options), ShortList("UNREACHED: ", unreached, options),
      ShortList("VACUOUS: ", vacuous, options),
      ShortList("RECORD: ", report.record_problems(), options),
      ShortList("TABLE: ", report.table_problems(), options), ShortList("STALE: ", stale, options));
}

// Lists everything but violations that keeps the gate from passing.
std::string ProblemsText(const Result& result, GateTextOptions options) {
  const GateReport& report = result.gate();
  std::string text = CoverageProblems(report, options);
  // A violation usually changes coverage and documents too.
  if (!text.empty() && !result.causes().empty() && !options.verbose)
    text = "Checks of coverage or of checked-in files also fail; --verbose lists them.\n";
  if (report.has_canary() && !report.canary().caught()) text += CanaryText(report.canary());
  const bool verdict_says_why = report.interrupted() || IsSwarm(report);
  return verdict_says_why ? text : text + ShortList("INCOMPLETE: ", result.incomplete(), options);
}

// Returns the scenarios' fault bounds: "1 to 4 faults in a run, any number in 30 scenarios".
std::string DepthText(const GateReport& report) {
  std::set<uint32_t> bounds;
  int unbounded = 0;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.has_faults_max()) bounds.insert(scenario.faults_max());
    unbounded += scenario.covers() == kAnyNumberOfFaults ? 1 : 0;
  }
  if (unbounded == report.scenarios_size()) return absl::StrCat(kAnyNumberOfFaults, " in a run");
  if (report.quick()) {
    const auto writes = absl::c_count_if(report.coverage().writes(), IsStoppedAt);
    return absl::StrCat("a crash at ", Plural(writes, "kind"), " of write");
  }
  if (bounds.empty()) return "the search ended early";
  const std::string least = bounds.size() > 1 ? absl::StrCat(*bounds.begin()) : "up";
  return absl::StrCat(
      least, " to ", Plural(*bounds.rbegin(), "fault"), " in a run",
      unbounded > 0 ? absl::StrCat(", any number in ", Plural(unbounded, "scenario")) : "");
}

std::string SearchedText(const GateReport& report) {
  if (IsSwarm(report)) {
    const WalksReport sum = WalksOf(report);
    const uint64_t settled = sum.walks() - sum.waiting() - sum.failures_size();
    return SummaryLine("searched",
                       absl::StrCat(Plural(sum.walks(), "walk"), ": ", sum.steps(), " steps, ",
                                    sum.faults(), " faults, of which ", sum.stops(), " crashes")) +
           SummaryLine("end states",
                       absl::StrCat(settled, " in sync or gone, ", sum.waiting(),
                                    " asking for a person, ", sum.failures_size(), " failed"));
  }
  const size_t explored = absl::c_count_if(
      report.scenarios(), [](const ScenarioReport& one) { return one.error().empty(); });
  if (explored == 0) return "";
  return SummaryLine("searched", absl::StrCat(Plural(explored, "scenario"), ", ",
                                              SumOver(report, &ScenarioReport::stops), " crashes, ",
                                              SumOver(report, &ScenarioReport::states), " states; ",
                                              DepthText(report)));
}

// Returns the properties whose premise no run met, except those that unit tests check.
std::vector<std::string> UnreachedProperties(const GateReport& report) {
  std::vector<std::string> names;
  for (const PropertyReport& property : report.properties()) {
    if (property.premises() == 0 && property.kind() != "test") names.push_back(property.name());
  }
  return names;
}

std::vector<std::string> SkippedGoals(const GateReport& report) {
  std::vector<std::string> goals;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const std::string& goal : scenario.goals_skipped())
      goals.push_back(absl::StrCat(goal, " (", scenario.scenario(), ")"));
  }
  return goals;
}

std::vector<std::string> UnreachedItems(
    const google::protobuf::RepeatedPtrField<CoverageItem>& items,
    bool is_reached(const CoverageItem&)) {
  std::vector<std::string> names;
  for (const CoverageItem& item : items) {
    if (is_reached(item)) continue;
    names.push_back(absl::StrCat(item.name(), " (", item.family(), ")",
                                 item.exempt().empty() ? "" : ": ", item.exempt()));
  }
  return names;
}

// Returns the counts of what no run has reached: "2 of 120 writes".
std::vector<std::string> UnreachedCounts(const GateReport& report) {
  std::vector<std::string> unreached;
  const auto add = [&](size_t count, int all, const char* what) {
    if (count > 0) unreached.push_back(absl::StrCat(count, " of ", all, " ", what));
  };
  const CoverageReport& coverage = report.coverage();
  add(UnreachedItems(coverage.writes(), IsStoppedAt).size(), coverage.writes_size(), "writes");
  add(coverage.rules_size() - coverage.rules_reached(), coverage.rules_size(), "lifecycle rules");
  add(UnreachedProperties(report).size(), report.properties_size(), "checks");
  if (const size_t goals = SkippedGoals(report).size(); goals > 0)
    unreached.push_back(Plural(goals, "scenario goal"));
  return unreached;
}

// What no search checks, and what the lifecycle does not repair. See: docs/gate/limits.md.
constexpr const char* kLimitsOfEverySearch[] = {
    "only simulated faults are injected; for example, the database keeps every commit",
    "some uses have no scenario, such as three resources, or suspending a release that fails",
    "a lost write is not seen if it stores only a time or a condition's reason",
    "a lost write is not seen in a Job with a TTL, in a paused pass or after a scenario's end",
    "a lost update of a generated name is seen only if another field holds that name",
    "a schema whose Apply fails without a readable error applies again without a pause",
    "a schema that waits for a new approval no longer shows the error of its last Apply",
    "a schema whose applied artifact cannot be parsed keeps its Lease until a user acts",
};

// Says where the search has not looked for lost writes. Empty if it has looked everywhere.
std::string UncomparedText(const GateReport& report) {
  const uint64_t runs = SumOver(report, &ScenarioReport::ends_not_compared);
  if (runs == 0) return "";
  return "checking for lost writes in " + Plural(runs, "run") + " that cannot be compared";
}

bool IsBounded(const GateReport& report) {
  return absl::c_any_of(report.scenarios(),
                        [](const ScenarioReport& one) { return one.has_faults_max(); });
}

// Lists what this search has left out, beyond kLimitsOfEverySearch.
std::vector<std::string> GapsOfSearch(const GateReport& report) {
  std::vector<std::string> parts;
  if (IsSwarm(report)) {
    parts.push_back("every run that no walk took");
  } else if (report.quick()) {
    parts.push_back("most combinations of faults");
  } else if (IsBounded(report)) {
    parts.push_back("runs with more faults");
  }
  if (const uint64_t cut = SumOver(report, &ScenarioReport::runs_cut); cut > 0)
    parts.push_back("the end of " + Plural(cut, "long run"));
  if (const std::string uncompared = UncomparedText(report); !uncompared.empty())
    parts.push_back(uncompared);
  if (!report.checks_left_out().empty())
    parts.push_back("checking " + absl::StrJoin(report.checks_left_out(), ", "));
  if (const std::vector<std::string> counts = UnreachedCounts(report); !counts.empty())
    parts.push_back(absl::StrJoin(counts, ", ") + ", which no run reached");
  return parts;
}

// Says in a few words what a pass does not cover. NotesOnLimits has the details.
std::string LimitsText(const GateReport& report) {
  std::string text;
  if (IsSwarm(report)) {
    text = "Only these random runs were tried. ";
  } else if (report.quick()) {
    text = "Most combinations of faults were not tried. ";
  } else if (IsBounded(report)) {
    text = "Runs with more faults were not tried. ";
  }
  std::vector<std::string> checks(report.checks_left_out().begin(), report.checks_left_out().end());
  if (!checks.empty()) {
    const std::string last = std::move(checks.back());
    checks.pop_back();
    absl::StrAppend(&text, "The gate did not check ", absl::StrJoin(checks, ", "),
                    checks.empty() ? "" : " or ", last, ". ");
  }
  return SummaryLine("limits", text + "See docs/gate/limits.md, and --verbose for the details.");
}

// Counts the scenarios by the number of faults that they cover.
std::string BoundsText(const GateReport& report) {
  std::map<std::string, int> counts;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.error().empty()) ++counts[scenario.covers()];
  }
  std::vector<std::string> parts;
  for (const auto& [covers, count] : counts) parts.push_back(absl::StrCat(covers, ": ", count));
  return SummaryLine("bounds", absl::StrJoin(parts, "; "));
}

// Counts what --quick has skipped.
std::string SkippedText(const GateReport& report) {
  std::string skipped =
      "the faults at " + Plural(SumOver(report, &ScenarioReport::steps_skipped), "step");
  if (!report.filtered()) {
    absl::StrAppend(&skipped, "; ", Plural(report.regressions_skipped(), "regression"));
  }
  return SummaryLine("skipped", skipped);
}

// Returns the lines that only --verbose prints.
std::string SearchDetails(const GateReport& report) {
  constexpr GateTextOptions kAll = {.verbose = true};
  std::vector<std::string> excused;
  for (const ExcuseReport& excuse : report.excused()) excused.push_back(ExcuseText(excuse));
  return absl::StrCat(
      "\n",
      ShortList("unreached write: ", UnreachedItems(report.coverage().writes(), IsStoppedAt), kAll),
      ShortList("unreached rule: ", UnreachedItems(report.coverage().rules(), IsFollowed), kAll),
      ShortList("unreached property: ", UnreachedProperties(report), kAll),
      ShortList("unreached goal: ", SkippedGoals(report), kAll),
      ShortList("excused: ", excused, kAll), ShortList("", NotesOnLimits(report), kAll),
      report.quick() ? SkippedText(report) : "", BoundsText(report),
      SummaryLine(
          "executed",
          absl::StrCat(SumOver(report, &ScenarioReport::passes), " passes, ",
                       SumOver(report, &ScenarioReport::write_faults), " write faults, ",
                       SumOver(report, &ScenarioReport::replannings_followed), " replannings")),
      report.canary().caught() ? CanaryText(report.canary()) : "", "\n");
}

// Counts the fully explored scenarios and names the others.
std::string ExhaustiveSummary(const GateReport& report) {
  int exhausted = 0;
  std::string unfinished;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.verdict() != kUndecided) {
      exhausted += scenario.verdict() == kReadable ? 1 : 0;
    } else if (scenario.error().empty()) {
      absl::StrAppend(&unfinished, "  ", scenario.scenario(), " is still growing at ",
                      scenario.states(), " states\n");
    }
  }
  return absl::StrCat("exhaustive: ", exhausted, " of ", report.scenarios_size(),
                      " hold for any number of faults\n", unfinished);
}

// Says that the guarantees are conditional. Only --verbose names the assumptions.
std::string AssumptionsText(const Result& result, GateTextOptions options) {
  std::vector<std::string> names;
  for (const AssumptionReport& one : result.assumptions()) {
    if (!one.dropped()) names.push_back(one.name());
  }
  if (options.verbose) return SummaryLine("assumes", absl::StrJoin(names, ", "));
  // The example is deletion-is-not-forced, which may be the dropped one.
  const bool has_all = std::ssize(names) == result.assumptions_size();
  return SummaryLine(
      "assumes",
      absl::StrCat("the guarantees depend on ", Plural(names.size(), "assumption"),
                   has_all ? ", such as that nobody removes a finalizer to force a deletion" : "",
                   "; `stopgap explain assumptions` lists them"));
}

// Returns the assumptions of a guarantee, each with the violations that it has excused.
std::string DependenciesText(const GuaranteeReport& guarantee, const GateReport& report) {
  constexpr size_t kIndent = 15, kColumns = 85;
  std::vector<std::string> names;
  for (const std::string& assumption : guarantee.depends_on()) {
    names.push_back(assumption);
    for (const ExcuseReport& excuse : report.excused()) {
      if (excuse.assumption() == assumption && excuse.property() == guarantee.name())
        absl::StrAppend(&names.back(), " (", excuse.cases(), " excused)");
    }
  }
  std::string text;
  for (const std::string& line : Wrapped("depends on " + absl::StrJoin(names, ", "), kColumns))
    absl::StrAppend(&text, std::string(kIndent, ' '), line, "\n");
  return names.empty() ? "" : text;
}

std::string DroppedText(const Result& result) {
  std::string text;
  for (const AssumptionReport& one : result.assumptions()) {
    if (one.dropped())
      text += SummaryLine("dropped", absl::StrCat(one.name(), ": ", one.statement()));
  }
  return text;
}

// Returns one line for each guarantee about which the search says something. With `verbose`, the
// assumptions that it depends on follow each.
std::string GuaranteesText(const GateReport& report, GateTextOptions options) {
  std::string text;
  bool is_decided = true;
  for (const GuaranteeReport& guarantee : report.guarantees()) {
    const bool is_violated = guarantee.status() == GuaranteeReport::violated;
    is_decided &= guarantee.status() != GuaranteeReport::undecided && !is_violated;
    if (guarantee.status() == GuaranteeReport::undecided) continue;
    const std::string& status = GuaranteeReport::Status_Name(guarantee.status());
    const bool fails = is_violated || guarantee.status() == GuaranteeReport::hole;
    absl::StrAppendFormat(&text, "  %-11s%s\n", fails ? absl::AsciiStrToUpper(status) : status,
                          guarantee.promise());
    if (options.verbose) text += DependenciesText(guarantee, report);
  }
  if (const size_t violated = CountOfLevel(report, "invariant", &PropertyReport::violations);
      violated > 0) {
    const bool has_harm = CountOfLevel(report, "guarantee", &PropertyReport::violations) > 0;
    absl::StrAppendFormat(&text, "  %-11s%s%s\n", "VIOLATED", Plural(violated, "invariant"),
                          has_harm ? "" : "; no harm was found within the search");
  }
  if (!report.changes().empty())
    absl::StrAppendFormat(
        &text, "  %-11s%s\n", "changed",
        Plural(report.changes_size(), "expectation") + " of a convention or a what-if script");
  if (!is_decided) return text;
  absl::StrAppendFormat(&text, "  %-11s%d internal invariants", "hold",
                        CountOfLevel(report, "invariant", &PropertyReport::premises));
  if (report.changes().empty()) {
    const size_t conventions = CountOfLevel(report, "convention", &PropertyReport::premises);
    absl::StrAppend(&text, ", ", Plural(conventions, "convention"), " (such as delays)");
  }
  if (!report.admitted().empty()) text += ", outside the admitted windows";
  if (!report.regressions().empty())
    absl::StrAppend(&text, " and ", Plural(CountRegressions(report, kHolds), "regression test"));
  return text + "\n";
}

}  // namespace

std::vector<std::string> NotesOnLimits(const GateReport& report) {
  std::vector<std::string> notes;
  for (const std::string& gap : GapsOfSearch(report)) notes.push_back("left out: " + gap);
  for (const char* limit : kLimitsOfEverySearch) notes.push_back(absl::StrCat("limit: ", limit));
  return notes;
}

std::string ChangeText(const ChangeReport& change) {
  std::string declaration;
  for (const absl::string_view line : absl::StrSplit(change.declaration(), '\n', absl::SkipEmpty()))
    absl::StrAppend(&declaration, "      ", line, "\n");
  std::string values =
      absl::StrCat("  was         ", change.was(), "\n", "  now         ", change.now(), "\n");
  if (!change.rule().empty()) {
    constexpr size_t kRuleColumns = 86;
    values = absl::StrCat("  rule        ",
                          absl::StrJoin(Wrapped(change.rule(), kRuleColumns), "\n              "),
                          "\n  expected    ", change.was(), "\n  actual      ", change.now(), "\n");
  }
  return absl::StrCat("CHANGED  ", change.subject(), " (", change.property(), ")\n", values,
                      change.seen_in().empty() ? "" : "  seen in     " + change.seen_in() + "\n",
                      "  if intended edit ", change.edit(), "\n", declaration);
}

std::string ScenarioHeading() {
  return absl::StrFormat("%-9s  %-35s  %6s  %8s  %8s  %9s  %8s  %s\n", "family", "scenario",
                         "writes", "crashes", "states", "passes", "recovery", "verdict");
}

std::string ScenarioLine(const ScenarioReport& scenario) {
  if (!scenario.error().empty()) {
    return absl::StrFormat("%-9s  %-35s  could not be run: %s\n", scenario.family(),
                           scenario.scenario(), scenario.error());
  }
  return absl::StrFormat("%-9s  %-35s  %6d  %8d  %8d  %9d  %8d  %s, %s\n", scenario.family(),
                         scenario.scenario(), scenario.durable_writes(), scenario.stops(),
                         scenario.states(), scenario.passes(), scenario.longest_recovery_steps(),
                         scenario.verdict(), scenario.covers());
}

std::string StoryText(const CauseReport& cause) {
  const std::string story = absl::StrCat(CauseText(TagOf(cause), cause, MainDetailsOf(cause)), "\n",
                                         ShortTimelineText(cause.timeline()));
  return absl::StrCat(absl::StripLeadingAsciiWhitespace(story), TermsText(story));
}

std::string VerdictText(const Result& result, GateTextOptions options) {
  const GateReport& report = result.gate();
  std::string text;
  absl::StrAppend(&text, GateVerdict(report), ExchangeClause(report),
                  result.has_shard() ? "; this is only one shard\n" : "\n",
                  GuaranteesText(report, options), ProblemsText(result, options),
                  AdmittedText(result, options), SearchedText(report), DroppedText(result));
  if (report.exhaustive()) text += ExhaustiveSummary(report);
  // Gaps and assumptions qualify a guarantee that holds, and would only distract from a failure.
  const bool has_failed = report.verdict() == kUnreadable || report.verdict() == kUndecided;
  if (!has_failed || options.verbose)
    absl::StrAppend(&text, LimitsText(report), AssumptionsText(result, options));
  return text;
}

std::string GateText(const Result& result, GateTextOptions options) {
  return absl::StrCat(options.verbose ? SearchDetails(result.gate()) : "",
                      ViolationsText(result, options), HolesText(result, options),
                      ChangesText(result, options), VerdictText(result, options));
}

}  // namespace reports

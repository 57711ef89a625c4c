#include "reports/tables/revisions.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/gate/causes.h"
#include "reports/gate/summarize.h"
#include "reports/result.h"

namespace reports {
namespace {

// Maps a window (family, write, claim, side) to the next pass's verdicts at the fewest faults.
using WindowName = std::tuple<std::string, std::string, std::string, bool>;
using Readings = std::map<WindowName, std::set<std::string>>;

Readings ReadingsIn(const GateReport& report) {
  std::map<WindowName, std::map<uint32_t, std::set<std::string>>> by_faults;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const WindowReport& window : scenario.windows()) {
      auto& readings = by_faults[{window.family(), window.write(), window.claim(), window.after()}];
      for (const Counted& one : window.next()) readings[window.faults()].insert(one.text());
    }
  }
  Readings readings;
  for (const auto& [name, faults] : by_faults) {
    if (!faults.empty()) readings[name] = faults.begin()->second;
  }
  return readings;
}

std::string TextOf(const WindowName& name) {
  const auto& [family, write, claim, after] = name;
  return absl::StrCat("a stop ", after ? "after" : "before", " `", write, "` of a ", family, " (",
                      claim, ")");
}

// Identifies a cause across revisions by property and function.
std::string NameOf(const CauseReport& cause) {
  return absl::StrCat(cause.property(), "@", FirstPlaceOf(cause).function());
}

std::map<std::string, const CauseReport*> CausesIn(const GateReport& report) {
  std::map<std::string, const CauseReport*> causes;
  for (const CauseReport& cause : report.causes()) causes.emplace(NameOf(cause), &cause);
  return causes;
}

class ChangeList {
 public:
  void Section(const char* heading, const std::vector<std::string>& lines) {
    if (lines.empty()) return;
    changes_.is_changed = true;
    absl::StrAppend(&changes_.text, "\n**", heading, "**\n\n");
    for (const std::string& line : lines) absl::StrAppend(&changes_.text, "- ", line, "\n");
  }
  void Worse() { changes_.is_worse = true; }
  Revisions Take(const std::string& beginning) {
    changes_.text = beginning + (changes_.is_changed ? changes_.text : "\nNo window changed.\n");
    return std::move(changes_);
  }

 private:
  Revisions changes_;
};

std::vector<std::string> OnlyIn(const std::map<std::string, const CauseReport*>& one,
                                const std::map<std::string, const CauseReport*>& other) {
  std::vector<std::string> lines;
  for (const auto& [name, cause] : one) {
    if (other.count(name) > 0) continue;
    const PlaceReport place = FirstPlaceOf(*cause);
    std::string line = cause->title();
    if (!place.source().empty()) {
      absl::StrAppend(&line, " The window is where it ", place.what(), " (`", place.source(),
                      "`).");
    }
    if (!cause->risk().empty()) absl::StrAppend(&line, " Risk: ", cause->risk(), ".");
    absl::StrAppend(&line, " Seen in ", cause->seen_in_size(),
                    cause->seen_in_size() == 1 ? " scenario." : " scenarios.");
    lines.push_back(std::move(line));
  }
  return lines;
}

std::string JoinVerdicts(const std::set<std::string>& readings) {
  return absl::StrJoin(readings, ", ");
}

void AddVerdictChanges(const Readings& old, const Readings& now, ChangeList& changes) {
  std::vector<std::string> changed, fresh, gone;
  for (const auto& [name, readings] : now) {
    const auto was = old.find(name);
    if (was == old.end()) {
      fresh.push_back(
          absl::StrCat(TextOf(name), ": the next pass concludes ", JoinVerdicts(readings)));
      continue;
    }
    if (was->second == readings) continue;
    const bool worse = std::any_of(readings.begin(), readings.end(), [&](const auto& reading) {
      return (reading == "unaccounted" || reading == "partial") && was->second.count(reading) == 0;
    });
    if (worse) changes.Worse();
    changed.push_back(absl::StrCat(TextOf(name), ": was ", JoinVerdicts(was->second), "; is ",
                                   JoinVerdicts(readings), worse ? " (**worse**)" : ""));
  }
  for (const auto& [name, readings] : old) {
    if (now.count(name) == 0) gone.push_back(TextOf(name));
  }
  changes.Section("Changed verdicts", changed);
  changes.Section("New windows", fresh);
  changes.Section("Removed windows", gone);
}

uint64_t StopsIn(const GateReport& report) {
  uint64_t stops = 0;
  for (const ScenarioReport& scenario : report.scenarios()) stops += scenario.stops();
  return stops;
}

std::vector<std::string> ScenariosOnlyIn(const GateReport& one, const GateReport& other) {
  std::set<std::string> names;
  for (const ScenarioReport& scenario : other.scenarios()) names.insert(scenario.scenario());
  std::vector<std::string> only;
  for (const ScenarioReport& scenario : one.scenarios()) {
    if (names.count(scenario.scenario()) == 0) only.push_back(scenario.scenario());
  }
  return only;
}

}  // namespace

Revisions CompareRevisions(const GateReport& old, const GateReport& now) {
  ChangeList changes;
  const bool fails = now.verdict() == kUnreadable || now.verdict() == kUnreached;
  if (fails && old.verdict() != now.verdict() && old.verdict() != kUnreadable) changes.Worse();
  const auto were = CausesIn(old), are = CausesIn(now);
  const std::vector<std::string> opened = OnlyIn(are, were);
  if (!opened.empty()) changes.Worse();
  changes.Section("New violations", opened);
  changes.Section("Fixed violations", OnlyIn(were, are));
  AddVerdictChanges(ReadingsIn(old), ReadingsIn(now), changes);
  changes.Section("New scenarios", ScenariosOnlyIn(now, old));
  changes.Section("Removed scenarios", ScenariosOnlyIn(old, now));
  return changes.Take(absl::StrCat("### Gate verdict: ", old.verdict(), " before, ", now.verdict(),
                                   " now\n\n", StopsIn(old), " stops in ", old.scenarios_size(),
                                   " scenarios before, ", StopsIn(now), " in ",
                                   now.scenarios_size(), " now.\n"));
}

}  // namespace reports

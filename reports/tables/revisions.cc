#include "reports/tables/revisions.h"

#include <algorithm>
#include <map>
#include <set>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "reports/result.h"
#include "reports/summarize.h"
#include "reports/render/terminal.h"

namespace reports {
namespace {

// A window by family, write, claim and side; and what a stop alone there leads the next pass to.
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

// A cause is the same one in another revision when the same property breaks in the same function.
std::string NameOf(const CauseReport& cause) {
  return absl::StrCat(cause.property(), "@", FirstPlaceOf(cause).function());
}

std::map<std::string, const CauseReport*> CausesIn(const GateReport& report) {
  std::map<std::string, const CauseReport*> causes;
  for (const CauseReport& cause : report.causes()) causes.emplace(NameOf(cause), &cause);
  return causes;
}

class Telling {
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

std::string Words(const std::set<std::string>& readings) { return absl::StrJoin(readings, ", "); }

void TellReadings(const Readings& old, const Readings& now, Telling& telling) {
  std::vector<std::string> otherwise, fresh, gone;
  for (const auto& [name, readings] : now) {
    const auto was = old.find(name);
    if (was == old.end()) {
      fresh.push_back(absl::StrCat(TextOf(name), ": the next pass concludes ", Words(readings)));
      continue;
    }
    if (was->second == readings) continue;
    const bool worse = std::any_of(readings.begin(), readings.end(), [&](const auto& reading) {
      return (reading == "unaccounted" || reading == "partial") && was->second.count(reading) == 0;
    });
    if (worse) telling.Worse();
    otherwise.push_back(absl::StrCat(TextOf(name), ": was ", Words(was->second), "; is ",
                                     Words(readings), worse ? " (**worse**)" : ""));
  }
  for (const auto& [name, readings] : old) {
    if (now.count(name) == 0) gone.push_back(TextOf(name));
  }
  telling.Section("Read otherwise", otherwise);
  telling.Section("New places to stop at", fresh);
  telling.Section("No longer there", gone);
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
  Telling telling;
  if (now.verdict() == kUnreadable && old.verdict() != kUnreadable) telling.Worse();
  const auto were = CausesIn(old), are = CausesIn(now);
  const std::vector<std::string> opened = OnlyIn(are, were);
  if (!opened.empty()) telling.Worse();
  telling.Section("Opened: unreadable now, and was not", opened);
  telling.Section("Closed: was unreadable, and is not now", OnlyIn(were, are));
  TellReadings(ReadingsIn(old), ReadingsIn(now), telling);
  telling.Section("New scenarios", ScenariosOnlyIn(now, old));
  telling.Section("Scenarios that are gone", ScenariosOnlyIn(old, now));
  return telling.Take(absl::StrCat("### Windows: ", old.verdict(), " before, ", now.verdict(),
                                   " now\n\n", StopsIn(old), " stops in ", old.scenarios_size(),
                                   " scenarios before, ", StopsIn(now), " in ",
                                   now.scenarios_size(), " now.\n"));
}

}  // namespace reports

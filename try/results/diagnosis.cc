#include "try/results/diagnosis.h"

#include <algorithm>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "reports/result.h"
#include "try/oracles/json.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// An object that is created again with the same name counts once.
std::string CreationsText(const RunRecord& run) {
  std::map<std::string, std::set<std::string>> names_by_kind;
  bool has_pods = false;
  for (const WriteRecord& write : run.writes) {
    if (!IsCreation(write) || write.election()) continue;
    has_pods |= KindOf(write) == "/Pod";
    if (write.by() == WriteRecord::CONTROLLER)
      names_by_kind[write.kind()].insert(JoinPath({write.namespace_(), write.name()}));
  }
  const bool changes_application = absl::c_any_of(run.writes, [](const WriteRecord& write) {
    return write.changed() && (write.verb() == "change" || write.group() == kCallGroup);
  });
  if (names_by_kind.empty() && changes_application)
    return "the controller created no object, but the state outside the cluster has changed";
  if (names_by_kind.empty())
    return "warning: the controller created nothing; if it should have, faults will test little";
  std::vector<std::string> counts;
  for (const auto& [kind, names] : names_by_kind)
    counts.push_back(absl::StrCat(kind, " (", names.size(), ")"));
  return absl::StrCat("the controller created ", absl::StrJoin(counts, ", "),
                      has_pods ? "" : "; no Pod was created");
}

std::vector<std::string> WarningEventsOf(const RunRecord& run, const SnapshotStore& snapshots) {
  std::vector<std::string> lines;
  for (const std::string& text : snapshots.EventsOf(run)) {
    const Json event = ParseJson(text).value_or(Json::object());
    if (StringField(event, "type") != "Warning") continue;
    const Json object = event.value("involvedObject", Json::object());
    const std::string line =
        absl::StrCat(StringField(object, "kind"), " ", StringField(object, "name"), ": ",
                     StringField(event, "reason"), ": ", StringField(event, "message"));
    if (!absl::c_linear_search(lines, line)) lines.push_back(line);
  }
  return lines;
}

// Returns the most frequent errors first. Conflicts are left out, because most controllers have
// some.
std::vector<std::string> LoggedErrorsOf(const RunRecord& run) {
  std::map<std::string, int64_t> counts;
  std::vector<std::string> lines;
  for (const protocol::LoggedError& error : run.observations.logged_errors()) {
    const protocol::ErrorLine& first = error.first();
    if (first.topic() == protocol::ErrorLine::CONFLICT) continue;
    const std::string& line = first.cause().empty() ? first.text() : first.cause();
    if (counts.emplace(line, 0).second) lines.push_back(line);
    for (const protocol::Streak& streak : error.streaks()) counts[line] += streak.count();
  }
  std::ranges::stable_sort(lines, {}, [&](const std::string& line) { return -counts[line]; });
  return lines;
}

}  // namespace

void PrintDiagnosis(const Reference& reference, const SnapshotStore& snapshots,
                    const Output& output, bool has_worked) {
  const RunRecord* run = reference.run;
  if (run == nullptr || run->end == RunRecord::End::kError) return;
  output.Warn(CreationsText(*run));
  if (has_worked) return;
  output.WarnOfEach("Warning Event", WarningEventsOf(*run, snapshots));
  std::vector<std::string> errors = LoggedErrorsOf(*run);
  std::erase_if(errors, [&](const std::string& error) {
    return absl::c_any_of(reference.health.problems, [&](const Problem& problem) {
      return problem.line == error || problem.text.ends_with(error);
    });
  });
  output.WarnOfEach("logged error", errors);
}

}  // namespace try_

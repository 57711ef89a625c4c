#include "gate/table_examples.h"

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "engine/schedule.h"
#include "gate/explore.h"
#include "model/search/replay.h"
#include "reports/render/timeline.h"

namespace gate {
namespace {

// Whether the run has stored a write of the first column before its last stop, and since then none
// of the second.
bool StopsInWindow(const model::WriteTable::Row& row, const engine::Path& path,
                   const engine::Timeline& timeline) {
  bool is_open = false, was_open = false;
  for (size_t at = 0; at < path.entries.size(); ++at) {
    for (const engine::Event& event : timeline.steps(static_cast<int>(at)).events()) {
      const auto stores = [&](const auto& names) {
        return absl::c_find_first_of(event.writes(), names) != event.writes().end();
      };
      is_open = stores(row.writes()) || (is_open && !stores(row.next_writes()));
    }
    if (path.entries[at].crash_point.ordinal != 0) was_open = is_open;
  }
  return was_open;
}

}  // namespace

absl::StatusOr<std::vector<std::string>> ReplayExamples(model::WriteTable::Row& row) {
  std::vector<std::string> problems;
  for (model::WriteTable::Sentence& sentence : *row.mutable_if_stopped()) {
    bool is_in_window = true;
    for (model::WriteTable::Example& example : *sentence.mutable_examples()) {
      ASSIGN_OR_RETURN(const auto file, engine::ParseSchedule(example.schedule(), row.id()));
      ASSIGN_OR_RETURN(const model::LoadedScenario scenario, ScenarioOf(file));
      ASSIGN_OR_RETURN(const model::ReplayResult result, model::ReplaySchedule(scenario, file, {}));
      if (result.divergence || !result.warnings.empty())
        return absl::InternalError(absl::StrCat("an example of ", row.id(), " does not replay"));
      example.set_timeline(reports::TimelineText(result.timeline));
      is_in_window &= StopsInWindow(row, file.schedule.path, result.timeline);
    }
    if (is_in_window) continue;
    problems.push_back(absl::StrCat(
        "row ", row.id(), " says \"", sentence.text(), "\", but its example does not stop between ",
        absl::StrJoin(row.writes(), " or "), " and ", absl::StrJoin(row.next_writes(), " or ")));
  }
  return problems;
}

}  // namespace gate

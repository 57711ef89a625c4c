#include "reports/tables/safety_state.h"

#include <map>
#include <tuple>

#include "absl/strings/str_cat.h"
#include "model/catalog/safety_records.h"

namespace reports {
namespace {

const char* YesOrNo(bool yes) { return yes ? "yes" : "no"; }

// Write counts keyed by (record, family that owns it, family of the writing pass).
using WriteCounts = std::map<std::tuple<std::string, std::string, std::string>, uint64_t>;

WriteCounts CountWrites(const GateReport& report) {
  WriteCounts written;
  for (const ScenarioReport& scenario : report.scenarios()) {
    for (const RecordReport& record : scenario.records()) {
      written[{record.record(), record.of(), record.by()}] += record.times();
    }
  }
  return written;
}

void AddUnwritten(const std::string& record, bool has_record, const std::string& family,
                  const WriteCounts& written, std::vector<std::string>& problems) {
  if (!has_record || written.count({record, family, family}) > 0) return;
  problems.push_back(
      absl::StrCat(record, " of a ", family, " was written by no pass of a ", family));
}

}  // namespace

std::string SafetyStateTable() {
  std::string text =
      "| Record | PtahSchema | PtahMigration | Purpose |\n| --- | --- | --- | --- |\n";
  for (size_t record = 0; record < model::kSafetyRecordCount; ++record) {
    const model::SafetyRecord& info = model::SafetyRecords()[record];
    const model::RecordKeepers keepers = model::KeepersOf(record);
    absl::StrAppend(&text, "| `", info.path, "` | ", YesOrNo(keepers.schema), " | ",
                    YesOrNo(keepers.migration), " | ", info.purpose, " |\n");
  }
  return text;
}

std::vector<std::string> SafetyStateProblems(const GateReport& report,
                                             const SafetyStateOptions& options) {
  std::vector<std::string> problems;
  const WriteCounts written = CountWrites(report);
  for (size_t record = 0; record < model::kSafetyRecordCount; ++record) {
    const std::string path(model::SafetyRecords()[record].path);
    if (!options.whole) break;
    const model::RecordKeepers keepers = model::KeepersOf(record);
    AddUnwritten(path, keepers.schema, "schema", written, problems);
    AddUnwritten(path, keepers.migration, "migration", written, problems);
  }
  for (const auto& [which, times] : written) {
    const auto& [record, of, by] = which;
    if (of == by) continue;
    problems.push_back(absl::StrCat(record, " of a ", of, " was written by a pass of a ", by));
  }
  return problems;
}

}  // namespace reports

#include "gate/table.h"

#include <cstdio>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"
#include "base/files.h"
#include "base/nearest.h"
#include "base/status_macros.h"
#include "gate/documents.h"
#include "gate/explore.h"
#include "model/table/table.h"
#include "reports/render/colour.h"
#include "reports/render/json.h"
#include "reports/render/schedule_directory.h"
#include "reports/render/timeline.h"
#include "reports/tables/durable_writes.h"

namespace gate {
namespace {

using model::WriteTable;

constexpr char kApplyPage[] = "gate/durable-writes.md";
constexpr char kFurtherPage[] = "gate/all-writes.md";

model::TableRequest RequestForTable() {
  return {.scenario_directory = absl::StrCat(base::Root(), "/scenarios")};
}

std::vector<std::string> StaleRowsOf(const std::string& page, const std::string& now) {
  const std::string drift = DriftFrom(page, now, "table");
  if (drift.empty()) return {};
  std::vector<std::string> messages = {drift};
  for (std::string& line : reports::ChangedLines(base::ReadFile(DocPath(page)).value_or(""), now))
    messages.push_back(std::move(line));
  return messages;
}

absl::StatusOr<int> CheckOrWritePages(const TableOptions& options, const WriteTable& table) {
  bool stale = false;
  for (const auto& [page, text] :
       {std::pair{kApplyPage, reports::ApplyTableMarkdown(table)},
        {kFurtherPage, reports::FurtherTablesMarkdown(table, {.counts = false})}}) {
    if (options.write) RETURN_IF_ERROR(base::WriteFile(DocPath(page), text));
    for (const std::string& message : StaleRowsOf(page, text)) {
      std::printf("STALE: %s\n", message.c_str());
      stale = true;
    }
  }
  return stale ? base::kExitStale : base::kExitOk;
}

// Replays each example from its text, as `stopgap replay` would, to obtain its timeline.
absl::Status AddTimelines(WriteTable::Row& row) {
  for (WriteTable::Sentence& sentence : *row.mutable_if_stopped()) {
    for (WriteTable::Example& example : *sentence.mutable_examples()) {
      ASSIGN_OR_RETURN(const auto file, engine::ParseSchedule(example.schedule(), row.id()));
      ASSIGN_OR_RETURN(const model::LoadedScenario scenario, ScenarioOf(file));
      ASSIGN_OR_RETURN(const model::ReplayResult result, model::ReplaySchedule(scenario, file, {}));
      if (result.divergence || !result.warnings.empty())
        return absl::InternalError(absl::StrCat("an example of ", row.id(), " does not replay"));
      example.set_timeline(reports::TimelineText(result.timeline));
    }
  }
  return absl::OkStatus();
}

absl::Status ShowExamples(const TableOptions& options, const WriteTable& table) {
  std::vector<std::string> ids;
  for (const WriteTable::Section& section : table.sections()) {
    for (const WriteTable::Row& row : section.rows()) {
      ids.push_back(row.id());
      if (row.id() != options.example) continue;
      reports::ScheduleDirectory directory(options.schedule_dir);
      int number = 0;
      std::printf("%s\n", row.write().c_str());
      for (const WriteTable::Sentence& sentence : row.if_stopped()) {
        std::printf("\n%s\n", sentence.text().c_str());
        for (const WriteTable::Example& example : sentence.examples()) {
          const std::string name =
              absl::StrCat(absl::StrReplaceAll(row.id(), {{"/", "-"}}), "-", ++number, ".schedule");
          reports::Print(absl::StrCat("\n", example.timeline(), "  replay  ",
                                      base::ReplayCommand(directory.Save(name, example.schedule())),
                                      "\n"));
        }
      }
      return absl::OkStatus();
    }
  }
  return base::UsageError("--example: the table has no row \"", options.example, "\"",
                          base::DidYouMean(options.example, ids));
}

}  // namespace

absl::StatusOr<int> RunTable(const TableOptions& options) {
  model::TableRequest request = RequestForTable();
  ASSIGN_OR_RETURN(request.options.design, model::DesignByName(options.design));
  if (!options.example.empty()) RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  // Only the rows of --all have a slash in their ids.
  request.all =
      options.all || options.write || options.check || absl::StrContains(options.example, '/');
  request.wants_examples = [&](absl::string_view id) {
    return options.format != "markdown" || id == options.example;
  };
  absl::StatusOr<WriteTable> derived = model::DeriveTable(request);
  if (absl::IsResourceExhausted(derived.status())) {
    base::Warn(derived.status().message());
    return base::kExitIncomplete;
  }
  ASSIGN_OR_RETURN(WriteTable table, std::move(derived));
  for (WriteTable::Section& section : *table.mutable_sections()) {
    for (WriteTable::Row& row : *section.mutable_rows()) RETURN_IF_ERROR(AddTimelines(row));
  }
  int code = base::kExitOk;
  if (options.write || options.check) {
    ASSIGN_OR_RETURN(code, CheckOrWritePages(options, table));
  } else if (!options.example.empty()) {
    RETURN_IF_ERROR(ShowExamples(options, table));
  } else if (options.format != "markdown") {
    const bool html = options.format == "html";
    std::fputs((html ? reports::TableHtml(table) : reports::ToJson(table)).c_str(), stdout);
  } else {
    std::fputs(reports::ApplyTableMarkdown(table).c_str(), stdout);
    if (options.all) std::printf("\n%s", reports::FurtherTablesMarkdown(table, {}).c_str());
  }
  if (table.violated().empty()) return code;
  base::Warn("a property is violated; run `stopgap gate` for details");
  return base::kExitFailed;
}

uint32_t SentencesOfTable() {
  return reports::CountSentences(base::ReadFile(DocPath(kApplyPage)).value_or(""));
}

void CheckTable(reports::GateReport& report) {
  model::TableRequest request = RequestForTable();
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    if (!request.observed.emplace_back().ParseFromString(scenario.table_observations()))
      report.add_table_problems(
          absl::StrCat("the observations of ", scenario.scenario(), " cannot be read"));
  }
  const absl::StatusOr<WriteTable> table = model::DeriveTable(request);
  if (!table.ok()) return report.add_stale(std::string(table.status().message()));
  for (const std::string& message : table->counterexamples()) report.add_table_problems(message);
  for (std::string& stale : StaleRowsOf(kApplyPage, reports::ApplyTableMarkdown(*table)))
    report.add_stale(std::move(stale));
}

}  // namespace gate

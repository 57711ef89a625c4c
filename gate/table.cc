#include "gate/table.h"

#include <cstdio>
#include <map>
#include <optional>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "gate/documents.h"
#include "gate/explore.h"
#include "gate/order.h"
#include "gate/table_examples.h"
#include "gate/workers.h"
#include "model/passes/prepare.h"
#include "model/table/graph_bytes.h"
#include "model/table/table.h"
#include "reports/render/colour.h"
#include "reports/render/json.h"
#include "reports/render/schedule_directory.h"
#include "reports/result.h"
#include "reports/tables/durable_writes.h"

namespace gate {
namespace {

using model::WriteTable;

constexpr char kApplyPage[] = "gate/durable-writes.md";

model::TableRequest RequestForTable() {
  return {.scenario_directory = absl::StrCat(base::Root(), "/scenarios")};
}

std::vector<std::string> StaleRowsOf(const std::string& page, const std::string& now) {
  const std::string drift = DriftFrom(page, now);
  if (drift.empty()) return {};
  std::vector<std::string> messages = {drift};
  for (std::string& line : reports::ChangedLines(base::ReadFile(DocPath(page)).value_or(""), now))
    messages.push_back(std::move(line));
  return messages;
}

absl::StatusOr<int> CheckOrWritePage(const TableOptions& options, const WriteTable& table) {
  const std::string text = reports::ApplyTableMarkdown(table);
  if (options.write) RETURN_IF_ERROR(base::WriteFile(DocPath(kApplyPage), text));
  const std::vector<std::string> stale = StaleRowsOf(kApplyPage, text);
  for (const std::string& message : stale) std::printf("STALE: %s\n", message.c_str());
  return stale.empty() ? base::kExitOk : base::kExitStale;
}

// Checks the argument of --example before the exploration, which is slow.
absl::Status CheckRowId(const std::string& id, model::TableRequest request) {
  const std::vector<std::string> ids = model::RowIdsOfTable(request);
  if (absl::c_linear_search(ids, id)) return absl::OkStatus();
  request.all = false;
  return base::UsageError("--example: the table has no row \"", id, "\"", "; its rows are ",
                          absl::StrJoin(model::RowIdsOfTable(request), ", "),
                          ", and `table --all` prints the others");
}

absl::Status ShowExamples(const TableOptions& options, const WriteTable& table) {
  for (const WriteTable::Section& section : table.sections()) {
    for (const WriteTable::Row& row : section.rows()) {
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
  return base::UsageError("--example: no explored run makes the write of the row ",
                          options.example);
}

absl::StatusOr<model::TableRequest> RequestForTable(const TableOptions& options) {
  model::TableRequest request = RequestForTable();
  ASSIGN_OR_RETURN(request.options.design, model::DesignByName(options.design));
  // Only the rows of --all have a slash in their ids.
  request.all = options.all || absl::StrContains(options.example, '/');
  request.wants_examples = [options](absl::string_view id) {
    return options.format != "markdown" || id == options.example;
  };
  return request;
}

absl::Status FillTableCheck(const model::TableGraphs& graphs, model::TableCheck& check) {
  model::TableRequest request = RequestForTable();
  request.wants_examples = [](absl::string_view) { return true; };
  ASSIGN_OR_RETURN(WriteTable table, model::DeriveTable(request, graphs, &check));
  for (WriteTable::Row& row : *table.mutable_sections(0)->mutable_rows()) {
    const absl::StatusOr<std::vector<std::string>> problems = ReplayExamples(row);
    for (const std::string& message : problems.value_or(std::vector{problems.status().ToString()}))
      check.add_problems(message);
  }
  for (const std::string& property : table.violated())
    check.add_problems(absl::StrCat("a run of the table violates ", property));
  check.set_markdown(reports::ApplyTableMarkdown(table));
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<int> RunTable(const TableOptions& options) {
  ASSIGN_OR_RETURN(const model::TableRequest request, RequestForTable(options));
  if (!options.example.empty()) {
    RETURN_IF_ERROR(CheckRowId(options.example, request));
    RETURN_IF_ERROR(base::CheckWritableDirectory(options.schedule_dir));
  }
  if (options.write) RETURN_IF_ERROR(WriteReferencePages());
  const absl::StatusOr<model::TableGraphs> graphs = ExploreInWorkers(
      request, model::ScenariosOfTable(request), options.parallel.value_or(DefaultWorkers()));
  const bool is_incomplete =
      absl::IsResourceExhausted(graphs.status()) || absl::IsInternal(graphs.status());
  if (is_incomplete) {
    base::Warn(graphs.status().message());
    return base::kExitIncomplete;
  }
  RETURN_IF_ERROR(graphs.status());
  return ShowTable(options, *graphs);
}

absl::StatusOr<model::TableGraphs> ExploreInWorkers(model::TableRequest request,
                                                    const std::set<std::string>& scenarios,
                                                    int parallel,
                                                    const std::function<bool()>& keep_going) {
  model::PrepareTypes();                         // Once, before forking.
  request.options.caches = model::MakeCaches();  // Each worker fills its copy.
  const std::vector<std::string> names(scenarios.begin(), scenarios.end());
  std::vector<Task> tasks;
  for (const std::string& name : names) {
    tasks.push_back(
        [&] { return model::table::GraphToBytes(model::ExploreForTable(request, name)); });
  }

  // Results are accepted in the order of the names, so that the error does not depend on timing.
  std::map<size_t, std::optional<std::string>> waiting;
  model::TableGraphs graphs;
  const auto accept_next = [&]() -> absl::Status {
    const std::string& name = names[graphs.size()];
    const std::optional<std::string> bytes = std::move(waiting.extract(graphs.size()).mapped());
    if (!bytes)
      return absl::InternalError(
          absl::StrCat(name, ": the table's worker process exited unexpectedly"));
    ASSIGN_OR_RETURN(graphs[name], model::table::GraphFromBytes(*bytes));
    return absl::OkStatus();
  };
  absl::Status status;
  const auto take = [&](size_t task, const std::optional<std::string>& bytes) {
    waiting[task] = bytes;
    while (status.ok() && waiting.contains(graphs.size())) status = accept_next();
    return status.ok();
  };
  RunTasks(tasks, parallel, take, keep_going, kWorkerBytes, BytesOf(names));
  if (keep_going && !keep_going()) return absl::CancelledError("the run was interrupted");
  RETURN_IF_ERROR(status);
  return graphs;
}

absl::StatusOr<int> ShowTable(const TableOptions& options, const model::TableGraphs& graphs) {
  ASSIGN_OR_RETURN(const model::TableRequest request, RequestForTable(options));
  ASSIGN_OR_RETURN(WriteTable table, model::DeriveTable(request, graphs));
  for (WriteTable::Section& section : *table.mutable_sections()) {
    for (WriteTable::Row& row : *section.mutable_rows())
      RETURN_IF_ERROR(ReplayExamples(row).status());
  }
  int code = base::kExitOk;
  if (options.write || options.check) {
    ASSIGN_OR_RETURN(code, CheckOrWritePage(options, table));
  } else if (!options.example.empty()) {
    RETURN_IF_ERROR(ShowExamples(options, table));
  } else if (options.format != "markdown") {
    const bool html = options.format == "html";
    std::fputs((html ? reports::TableHtml(table) : reports::ToJson(table)).c_str(), stdout);
  } else {
    std::fputs(reports::ApplyTableMarkdown(table).c_str(), stdout);
    if (options.all) std::printf("\n%s", reports::FurtherTablesMarkdown(table).c_str());
  }
  const auto holes = absl::c_count_if(table.sections(0).rows(),
                                      [](const WriteTable::Row& row) { return row.hole(); });
  if (table.violated().empty() && holes == 0) return code;
  if (holes > 0) base::Warn("the design has " + reports::Plural(holes, "known hole"));
  if (!table.violated().empty())
    base::Warn("a property is violated; run `stopgap gate` for details");
  return base::kExitFailed;
}

void PrepareTableCheck(int parallel, const std::function<bool()>& keep_going,
                       reports::GateReport& report) {
  const model::TableRequest request = RequestForTable();
  const absl::StatusOr<model::TableGraphs> graphs =
      ExploreInWorkers(request, model::ScenariosOfTable(request), parallel, keep_going);
  if (absl::IsCancelled(graphs.status())) return report.set_interrupted(true);
  model::TableCheck check;
  const absl::Status status = graphs.ok() ? FillTableCheck(*graphs, check) : graphs.status();
  // The code under test may have aborted, which must not look like an outdated page.
  if (absl::IsInternal(graphs.status())) {
    check.add_problems(std::string(status.message()));
  } else if (!status.ok()) {
    check.add_stale(std::string(status.message()));
  }
  report.set_table_check(check.SerializeAsString());
}

void CheckTable(reports::GateReport& report) {
  model::TableCheck check;
  if (!check.ParseFromString(report.table_check()))
    return report.add_table_problems("the table of the last shard cannot be read");
  std::vector<model::TableObservations> observed;
  for (const reports::ScenarioReport& scenario : report.scenarios()) {
    if (!observed.emplace_back().ParseFromString(scenario.table_observations()))
      report.add_table_problems(
          absl::StrCat("the observations of ", scenario.scenario(), " cannot be read"));
  }
  for (std::string& message : model::CounterexamplesOf(check, observed))
    report.add_table_problems(std::move(message));
  report.mutable_table_problems()->MergeFrom(check.problems());
  report.mutable_stale()->MergeFrom(check.stale());
  if (check.markdown().empty()) return;
  for (std::string& stale : StaleRowsOf(kApplyPage, check.markdown()))
    report.add_stale(std::move(stale));
}

}  // namespace gate

#include "gate/documents.h"

#include <utility>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "model/scenarios/rules.h"
#include "reports/tables/definitions.h"
#include "reports/tables/durable_writes.h"

namespace gate {

std::string DocPath(const std::string& name) { return absl::StrCat(base::Root(), "/docs/", name); }

std::string SourceOf(const std::string& file) {
  return base::ReadFile(absl::StrCat(base::Root(), "/", file)).value_or("");
}

void AddDefinitions(reports::Result& result) {
  for (const std::vector<model::Named>* all : {&model::Rules(), &model::Writes()}) {
    for (const model::Named& named : *all) {
      reports::Definition* definition = result.add_definitions();
      definition->set_name(std::string(named.name));
      definition->set_meaning(std::string(named.definition));
    }
  }
}

std::string DriftFrom(const std::string& name, const std::string& text,
                      const std::string& command) {
  if (SourceOf("docs/" + name) == text) return "";
  return absl::StrCat("docs/", name, " is out of date; run ./stopgap ", command, " --write");
}

std::vector<std::string> StaleReferencePages() {
  std::vector<std::string> stale;
  for (const auto& [name, text] : reports::ReferencePages()) {
    std::string drift = DriftFrom(name, text, "report reference");
    if (!drift.empty()) stale.push_back(std::move(drift));
  }
  return stale;
}

absl::StatusOr<reports::WritesPage> ReadWritesPage() {
  const std::string file = DocPath("gate/durable-writes.textproto");
  ASSIGN_OR_RETURN(const std::string text, base::ReadFile(file));
  absl::StatusOr<reports::WritesPage> page = reports::ParseWritesPage(text);
  if (page.ok()) return page;
  return base::UsageError(file, ": ", page.status().message());
}

std::vector<std::string> StaleWritesPage(const reports::GateReport& report) {
  const absl::StatusOr<reports::WritesPage> page = ReadWritesPage();
  if (!page.ok()) return {std::string(page.status().message())};
  std::vector<std::string> wrong = reports::CheckWritesPage(*page, report);
  if (!wrong.empty()) return wrong;
  const std::string now = reports::MarkdownOf(reports::Published(*page, report, ""));
  if (reports::WithoutCounts(SourceOf("docs/gate/durable-writes.md")) ==
      reports::WithoutCounts(now)) {
    return {};
  }
  return {"docs/gate/durable-writes.md is out of date; run ./stopgap table --write"};
}

}  // namespace gate

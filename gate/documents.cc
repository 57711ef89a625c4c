#include "gate/documents.h"

#include <filesystem>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "reports/gate/causes.h"
#include "reports/tables/durable_writes.h"

namespace gate {

std::string DocPath(const std::string& name) { return absl::StrCat(base::Root(), "/docs/", name); }

std::string SourceOf(const std::string& file) {
  return base::ReadFile(absl::StrCat(base::Root(), "/", file)).value_or("");
}

absl::StatusOr<reports::Exemptions> ReadExemptions() {
  ASSIGN_OR_RETURN(const std::string text, base::ReadFile(DocPath("internals/decisions.md")));
  return reports::ParseExemptions(text);
}

std::map<std::string, std::string> ReadDefinitions() {
  std::map<std::string, std::string> definitions;
  std::error_code error;
  for (std::filesystem::recursive_directory_iterator at(absl::StrCat(base::Root(), "/docs"), error),
       end;
       !error && at != end; at.increment(error)) {
    if (at->path().extension() != ".md") continue;
    definitions.merge(
        reports::ParseDefinitions(SourceOf(at->path().lexically_relative(base::Root()).string())));
  }
  return definitions;
}

void AddDefinitions(reports::Result& result) {
  for (const auto& [name, meaning] : ReadDefinitions()) {
    reports::Definition* definition = result.add_definitions();
    definition->set_name(name);
    definition->set_meaning(meaning);
  }
}

std::string DriftFrom(const std::string& name, const std::string& text,
                      const std::string& command) {
  if (SourceOf("docs/" + name) == text) return "";
  return absl::StrCat("docs/", name, " is out of date; run ./stopgap ", command, " --write");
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

#include "gate/documents.h"

#include <utility>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "model/catalog/rules.h"
#include "model/scenarios/failure_table.h"
#include "reports/tables/definitions.h"

namespace gate {
namespace {

std::string OutOfDate(const std::string& path) {
  return absl::StrCat(path, " is out of date; run ./stopgap table --write");
}

}  // namespace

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

std::string DriftFrom(const std::string& name, const std::string& text) {
  return SourceOf("docs/" + name) == text ? "" : OutOfDate("docs/" + name);
}

namespace {

// Returns the text of each generated file by its path in the repository.
std::map<std::string, std::string> GeneratedFiles() {
  std::map<std::string, std::string> files = model::FilesOfFailureTable();
  for (auto& [name, text] : reports::ReferencePages()) files["docs/" + name] = std::move(text);
  return files;
}

}  // namespace

std::vector<std::string> StaleReferencePages() {
  std::vector<std::string> stale;
  for (const auto& [path, text] : GeneratedFiles()) {
    if (SourceOf(path) != text) stale.push_back(OutOfDate(path));
  }
  return stale;
}

absl::Status WriteReferencePages() {
  for (const auto& [path, text] : GeneratedFiles())
    RETURN_IF_ERROR(base::WriteFile(absl::StrCat(base::Root(), "/", path), text));
  return absl::OkStatus();
}

}  // namespace gate

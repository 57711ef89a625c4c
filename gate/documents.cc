#include "gate/documents.h"

#include <utility>

#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "model/catalog/rules.h"
#include "reports/tables/definitions.h"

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

std::string DriftFrom(const std::string& name, const std::string& text) {
  if (SourceOf("docs/" + name) == text) return "";
  return absl::StrCat("docs/", name, " is out of date; run ./stopgap gate --quick --write");
}

std::vector<std::string> StaleReferencePages() {
  std::vector<std::string> stale;
  for (const auto& [name, text] : reports::ReferencePages()) {
    std::string drift = DriftFrom(name, text);
    if (!drift.empty()) stale.push_back(std::move(drift));
  }
  return stale;
}

absl::Status WriteReferencePages() {
  for (const auto& [name, text] : reports::ReferencePages())
    RETURN_IF_ERROR(base::WriteFile(DocPath(name), text));
  return absl::OkStatus();
}

}  // namespace gate

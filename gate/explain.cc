#include "gate/explain.h"

#include <cstdio>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "base/command.h"
#include "base/nearest.h"
#include "base/status_macros.h"
#include "model/catalog/assumptions.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"
#include "reports/render/terms.h"
#include "reports/render/timeline.h"
#include "reports/tables/definitions.h"

namespace gate {
namespace {

constexpr char kAllAssumptions[] = "assumptions";
constexpr size_t kExplanationColumns = 100;
constexpr size_t kLabelColumns = 12;
constexpr size_t kListedScenariosMax = 8;

std::string Formatted(const reports::DefinedName& one) {
  std::string text = absl::StrCat(one.name, ": ", one.kind, "\n\n");
  for (const std::string& line : reports::Wrapped(one.definition, kExplanationColumns - 2)) {
    absl::StrAppend(&text, "  ", line, "\n");
  }
  text += "\n";
  for (auto [label, detail] : one.details) {
    if (detail.empty()) continue;
    for (const std::string& line : reports::Wrapped(detail, kExplanationColumns - kLabelColumns)) {
      absl::StrAppendFormat(&text, "%-*s%s\n", kLabelColumns, label, line);
      label.clear();
    }
  }
  return text;
}

bool HasGoal(const model::Scenario& scenario, const std::string& name) {
  return absl::c_linear_search(scenario.rules(), name) ||
         absl::c_linear_search(scenario.writes(), name) ||
         absl::c_linear_search(scenario.reaches(), "conclusion " + name);
}

// Lists the scenarios that must reach `name`. Invalid scenarios are left to the gate to report.
std::string ScenariosWithGoal(const std::string& name, const std::string& directory,
                              const std::vector<std::string>& scenarios) {
  const auto all = model::LoadScenarios(directory, scenarios);
  if (!all.ok()) return "";
  std::vector<std::string> found;
  for (const model::LoadedScenario& one : *all) {
    if (HasGoal(*one.scenario, name)) found.push_back(one.name);
  }
  if (found.size() <= kListedScenariosMax) return absl::StrJoin(found, ", ");
  return absl::StrCat(absl::StrJoin(found.begin(), found.begin() + kListedScenariosMax, ", "),
                      " and ", found.size() - kListedScenariosMax, " more");
}

std::string ScenarioExplanation(const model::LoadedScenario& loaded) {
  const model::Scenario& scenario = *loaded.scenario;
  return Formatted({.name = loaded.name,
                    .kind = "a scenario",
                    .definition = scenario.about(),
                    .details = {{"rules", absl::StrJoin(scenario.rules(), ", ")},
                                {"writes", absl::StrJoin(scenario.writes(), ", ")},
                                {"run", absl::StrCat(base::Program(), " gate ", loaded.name)},
                                {"source", loaded.path}}});
}

std::string AssumptionsExplanation() {
  std::string text = "The gate's guarantees hold only while the environment meets these:\n\n";
  for (const model::AssumptionInfo& info : model::Assumptions()) {
    absl::StrAppend(&text, info.name, "\n");
    for (const std::string& line : reports::Wrapped(info.statement, kExplanationColumns - 2))
      absl::StrAppend(&text, "  ", line, "\n");
  }
  return absl::StrCat(text, "\n`", base::Program(),
                      " explain NAME` says what happens without one, and how to make it hold.\n");
}

}  // namespace

absl::StatusOr<std::string> Explanation(const std::string& name) {
  if (name == kAllAssumptions) return AssumptionsExplanation();
  const std::string directory = absl::StrCat(base::Root(), "/scenarios");
  // The other definitions are built in, and need no scenarios.
  std::vector<std::string> known =
      model::ScenarioNames(directory).value_or(std::vector<std::string>());
  if (absl::c_linear_search(known, name)) {
    ASSIGN_OR_RETURN(const model::LoadedScenario loaded, model::LoadNamedScenario(directory, name));
    return ScenarioExplanation(loaded);
  }
  std::vector<reports::DefinedName> defined = reports::DefinedNames();
  for (const reports::Term& term : reports::Terms()) {
    defined.push_back({.name = std::string(term.name),
                       .kind = "a term",
                       .definition = std::string(term.meaning),
                       .page = "glossary.md"});
  }
  // A term may also be the name of a field.
  std::vector<std::string> meanings;
  for (reports::DefinedName& one : defined) {
    if (one.name != name) continue;
    one.details.push_back({"scenarios", ScenariosWithGoal(name, directory, known)});
    if (!reports::IsCatalogue(one.page)) one.details.push_back({"docs", "docs/" + one.page});
    meanings.push_back(Formatted(one));
  }
  if (!meanings.empty()) return absl::StrJoin(meanings, "\n");
  for (const reports::DefinedName& one : defined) known.push_back(one.name);
  known.push_back(kAllAssumptions);
  const std::vector<std::string> nearest = base::NearestTo(name, known);
  return base::UsageError(
      "unknown name \"", name, "\"; ",
      nearest.empty() ? "see docs/README.md" : "similar names: ", absl::StrJoin(nearest, ", "));
}

absl::StatusOr<int> RunExplain(const ExplainOptions& options) {
  ASSIGN_OR_RETURN(const std::string text, Explanation(absl::StrJoin(options.words, " ")));
  std::fputs(text.c_str(), stdout);
  return base::kExitOk;
}

}  // namespace gate

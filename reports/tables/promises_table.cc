#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "reports/tables/promises.h"

namespace reports {
namespace {

// The results of one property in one family's scenarios.
struct PropertyResults {
  std::vector<std::string> held_in;
  std::vector<std::string> violated_in;
};

PropertyResults ResultsOf(absl::string_view property, absl::string_view family,
                          const GateReport& report) {
  PropertyResults results;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.family() != std::string(family)) continue;
    for (const PropertyReport& one : scenario.properties()) {
      if (one.name() != std::string(property) || one.premises() == 0) continue;
      (one.violations() > 0 ? results.violated_in : results.held_in).push_back(scenario.scenario());
    }
  }
  return results;
}

bool IsChecked(absl::string_view property, const GateReport& report) {
  for (const PropertyReport& one : report.properties()) {
    if (one.name() == std::string(property)) return true;
  }
  return false;
}

std::string NameOf(const Promise& promise) {
  return absl::StrCat("promise ", promise.number, " of a ", promise.family);
}

// Returns why `property` is no evidence for a promise of `family`, or "" if it is.
std::string WhyNoEvidence(const char* property, const char* family, const GateReport& report) {
  if (!IsChecked(property, report)) return "is not checked";
  const PropertyResults results = ResultsOf(property, family, report);
  if (!results.violated_in.empty())
    return "was violated in " + absl::StrJoin(results.violated_in, ", ");
  return results.held_in.empty() ? "never had anything to check" : "";
}

bool IsScripts(const NamedTest& test) { return absl::EndsWith(test.file, ".scripts"); }

std::string TestText(const NamedTest& test) {
  return absl::StrCat(IsScripts(test) ? "scripts of " : "", test.name, " in ", test.file);
}

bool IsDefined(const NamedTest& test, const std::string& source) {
  if (IsScripts(test)) return absl::StrContains(source, absl::StrCat("rule: \"", test.name, "\""));
  const std::pair<std::string, std::string> names = absl::StrSplit(test.name, '.');
  return HoldsTest(source, names.first, names.second);
}

}  // namespace

std::string PromisesTable() {
  std::string table =
      "| # | Promise | Family | Enforced in | Durable state | On failure | Evidence |\n"
      "| --- | --- | --- | --- | --- | --- | --- |\n";
  for (const Promise& promise : Promises()) {
    std::vector<std::string> proofs(promise.properties.begin(), promise.properties.end());
    for (const NamedTest& test : promise.tests) {
      proofs.push_back(TestText(test));
      if (test.upstream[0] != '\0') absl::StrAppend(&proofs.back(), " (for ", test.upstream, ")");
    }
    absl::StrAppend(&table, "| ", promise.number, " | ", promise.text, " | ", promise.family, " | ",
                    promise.enforced, " | ", promise.state, " | ", promise.failure, " | ",
                    absl::StrJoin(proofs, "<br>"), " |\n");
  }
  return table;
}

std::vector<std::string> UnprovedPromises(const GateReport& report, const ReadSource& read) {
  std::vector<std::string> problems;
  for (const Promise& promise : Promises()) {
    for (const char* property : promise.properties) {
      const std::string why = WhyNoEvidence(property, promise.family, report);
      if (!why.empty()) problems.push_back(absl::StrCat(NameOf(promise), ": ", property, " ", why));
    }
    for (const NamedTest& test : promise.tests) {
      if (!IsDefined(test, read(test.file)))
        problems.push_back(absl::StrCat(NameOf(promise), ": cannot find ", TestText(test)));
    }
  }
  return problems;
}

}  // namespace reports

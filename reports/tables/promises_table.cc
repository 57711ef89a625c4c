#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "reports/tables/promises.h"

namespace reports {
namespace {

// The results of one property in one family's scenarios.
struct PropertyResults {
  std::vector<std::string> held_in;
  std::vector<std::string> violated_in;
  size_t scenarios = 0;  // Total for the family.
};

PropertyResults ResultsOf(absl::string_view property, absl::string_view family,
                          const GateReport& report) {
  PropertyResults results;
  for (const ScenarioReport& scenario : report.scenarios()) {
    if (scenario.family() != std::string(family)) continue;
    ++results.scenarios;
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

// Returns the table text for `property`. Appends to `problems` if it was not checked, was violated
// or held only vacuously.
std::string PropertyText(const char* property, const Promise& promise, const GateReport& report,
                         std::vector<std::string>& problems) {
  const auto fail = [&](absl::string_view why) {
    problems.push_back(absl::StrCat(NameOf(promise), ": ", property, " ", why));
    return absl::StrCat(property, " ", why);
  };
  if (!IsChecked(property, report)) return fail("is not checked");
  const PropertyResults results = ResultsOf(property, promise.family, report);
  if (!results.violated_in.empty()) {
    return fail(absl::StrCat("was violated in ", absl::StrJoin(results.violated_in, ", ")));
  }
  if (results.held_in.empty()) return fail("never had anything to check");
  if (results.held_in.size() == results.scenarios) {
    return absl::StrCat(property, " in every scenario of the family");
  }
  return absl::StrCat(property, " in ", absl::StrJoin(results.held_in, ", "));
}

std::string TestText(const NamedTest& test, const Promise& promise, const ReadSource& read,
                     PromisesReport& result) {
  const std::string name = absl::StrCat(test.suite, ".", test.name);
  const std::string place = absl::StrCat(name, " in ", test.file);
  if (!HoldsTest(read(test.file), test.suite, test.name)) {
    result.problems.push_back(absl::StrCat(NameOf(promise), ": there is no test ", place));
    return absl::StrCat("MISSING: ", place);
  }
  return test.upstream[0] == '\0' ? place : absl::StrCat(place, " (for ", test.upstream, ")");
}

}  // namespace

PromisesReport PromisesOf(const GateReport& report, const ReadSource& read) {
  PromisesReport result;
  result.table =
      "| # | Promise | Family | Enforced in | Durable state | On failure | Evidence |\n"
      "| --- | --- | --- | --- | --- | --- | --- |\n";
  for (const Promise& promise : Promises()) {
    std::vector<std::string> proofs;
    for (const char* property : promise.properties) {
      proofs.push_back(PropertyText(property, promise, report, result.problems));
    }
    for (const NamedTest& test : promise.tests) {
      proofs.push_back(TestText(test, promise, read, result));
    }
    absl::StrAppend(&result.table, "| ", promise.number, " | ", promise.text, " | ", promise.family,
                    " | ", promise.enforced, " | ", promise.state, " | ", promise.failure, " | ",
                    absl::StrJoin(proofs, "<br>"), " |\n");
  }
  return result;
}

}  // namespace reports

#include "reports/tables/properties.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "model/judge/properties.h"

namespace reports {
namespace {

// The unit tests that check a property: a file, and names of the form "Suite.Name".
struct TestsNamed {
  std::string file;
  std::vector<std::string> tests;
};

TestsNamed TestsOf(const model::PropertyInfo& info) {
  TestsNamed proof;
  proof.tests = absl::StrSplit(info.test, ' ', absl::SkipEmpty());
  if (proof.tests.empty()) return proof;
  proof.file = proof.tests.front();
  proof.tests.erase(proof.tests.begin());
  return proof;
}

std::string ProvedBy(const PropertyReport& property) {
  const std::optional<model::Property> known = model::PropertyByName(property.name());
  if (!known) return "";
  const TestsNamed proof = TestsOf(model::InfoOf(*known));
  if (proof.tests.empty()) return "";
  return absl::StrCat("; proved by ", absl::StrJoin(proof.tests, ", "));
}

}  // namespace

std::string PropertiesText(const GateReport& report) {
  size_t longest = 0;
  for (const PropertyReport& property : report.properties()) {
    longest = std::max(longest, property.name().size());
  }
  const int width = static_cast<int>(longest);
  std::string text = absl::StrFormat("%-*s  %-10s  %12s  %6s  %s\n", width, "property", "kind",
                                     "premise true", "failed", "level");
  for (const PropertyReport& property : report.properties()) {
    absl::StrAppendFormat(&text, "%-*s  %-10s  %12d  %6d  %s%s\n", width, property.name(),
                          property.kind(), property.premises(), property.violations(),
                          property.level(), ProvedBy(property));
  }
  return text;
}

std::vector<std::string> UnprovedProperties(const ReadSource& read) {
  std::vector<std::string> problems;
  for (uint32_t number = 0; number < model::Properties().size(); ++number) {
    const model::PropertyInfo& info = model::InfoOf(static_cast<model::Property>(number));
    if (info.kind != model::PropertyKind::kTest) continue;
    const TestsNamed proof = TestsOf(info);
    if (proof.tests.empty()) problems.push_back(absl::StrCat(info.name, " (names no test)"));
    const std::string source = read(proof.file);
    for (const std::string& test : proof.tests) {
      const std::pair<std::string, std::string> names = absl::StrSplit(test, '.');
      if (HoldsTest(source, names.first, names.second)) continue;
      problems.push_back(absl::StrCat(info.name, " (no test ", test, " in ", proof.file, ")"));
    }
  }
  return problems;
}

}  // namespace reports

#include "try/oracles/difference.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/state/mask.h"
#include "try/state/text.h"

namespace try_ {

bool IsInStatus(const Difference& difference) { return IsWithin(difference.field, "status"); }

bool IsUnrecovered(const Difference& one) {
  using enum CheckKind;
  return absl::c_linear_search(
      std::array{kUnmetCondition, kUnmetExpectation, kTooFewReadyPods, kNoEndpoint,
                 kTooFewEndpoints, kTooManyEndpoints, kBrokenRevision, kLostWork},
      one.kind);
}

bool IsAboutEntry(const Difference& one) {
  using enum CheckKind;
  const bool is_about_existence = absl::c_linear_search(
      std::array{kExtra, kMissing, kDeleted, kRepeated, kOnlyAfterEdit, kOnlyIfDirect, kLeftover},
      one.kind);
  return one.object == ExternalState() && is_about_existence && !one.field.empty();
}

bool NamesEntry(const Difference& one) {
  const bool is_about_step =
      one.kind == CheckKind::kPathDependent || one.kind == CheckKind::kNeedsRestart;
  return IsAboutEntry(one) || (is_about_step && one.object == ExternalState());
}

bool HasError(const Differences& differences) {
  return absl::c_any_of(differences,
                        [](const Difference& one) { return one.severity == Severity::kError; });
}

void Append(const Differences& more, Differences& differences) {
  differences.insert(differences.end(), more.begin(), more.end());
}

const Difference* FindAlike(const Differences& differences, const Difference& wanted) {
  for (const Difference& one : differences) {
    if (one.kind == wanted.kind && one.object == wanted.object && one.field == wanted.field &&
        one.expectation == wanted.expectation && one.write == wanted.write)
      return &one;
  }
  return nullptr;
}

bool HoldsSecretValues(const std::string& kind, const std::string& field) {
  return kind == "Secret" &&
         (field.starts_with("data.") || field.ends_with("/last-applied-configuration"));
}

Difference Redacted(Difference difference) {
  for (std::string* text : {&difference.expected, &difference.found}) {
    if (difference.as_stored.contains(*text)) *text = difference.as_stored.at(*text);
  }
  difference.as_stored.clear();
  if (difference.kind != CheckKind::kField ||
      !HoldsSecretValues(difference.object.kind, difference.field))
    return difference;
  const auto is_value = [](const std::string& text) {
    return !IsOneOf(text, {"", "\"\"", "\"<random>\""});
  };
  const bool found_value = is_value(difference.found);
  if (found_value) difference.found = "<redacted>";
  if (is_value(difference.expected))
    difference.expected = found_value ? "<another redacted value>" : "<redacted>";
  return difference;
}

std::string Describe(const Difference& secret) {
  const Difference one = Redacted(secret);
  const std::string &found = one.found, &expected = one.expected;
  const bool is_repeated_entry = IsAboutEntry(one) && one.kind == CheckKind::kRepeated;
  return std::string(absl::StripLeadingAsciiWhitespace(absl::StrReplaceAll(
      is_repeated_entry ? "is created more than once$counts" : CheckOf(one.kind).title,
      {{"$field", NamesEntry(one) ? "" : one.field},
       {"$expected", expected},
       {"$aftermath", one.aftermath},
       {"$detail", found.empty() ? "" : ": " + found},
       {"$counts",
        found.empty() ? "" : absl::StrCat(" (count: ", found, "; expected: ", expected, ")")},
       {"$value", absl::StrCat(found.empty() ? "not set" : found, "; it should ",
                               expected.empty() ? "not be set" : "be ", expected)}})));
}

}  // namespace try_

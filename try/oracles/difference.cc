#include "try/oracles/difference.h"

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/oracles/text.h"

namespace try_ {

const Check& CheckOf(Difference::Kind kind) {
  static constexpr Check kChecks[] = {
      {"invariant", "invariant", "violates the invariant $field$detail"},
      {"repeated", "effects", "was run more than once$counts"},
      {"deleted", "effects", "is deleted needlessly$counts"},
      {"replaced", "effects", "$field loses its generated value"},
      {"deposed", "progress", "writes after losing its leader election lock$detail"},
      {"crash-loop", "progress", "is in a crash loop$detail"},
      {"rejected", "progress", "cannot $field$detail"},
      {"no-convergence", "progress", "never converges$detail"},
      {"terminating", "state", "is stuck in deletion$detail"},
      {"missing", "state", "is missing"},
      {"extra", "state", "is extra"},
      {"rolled", "effects", "has its Pods rolled needlessly$counts"},
      {"copy", "state", "$field does not match $expected"},
      {"kept", "effects", "$field is not replaced"},
      {"omitted", "effects", "was never run"},
      {"field", "state", "$field is $value"},
      {"order", "state", "$field is $value"},
      {"blocked", "progress", "cannot proceed$detail"},
      {"keeps-changing", "progress", "$field keeps changing"},
      {"stops-changing", "progress", "$field no longer changes periodically"},
      {"late", "progress", "heals late$detail"},
      {"unready", "", ""},
      {"error", "", ""},
  };
  static_assert(std::size(kChecks) == static_cast<size_t>(Difference::Kind::kError) + 1);
  return kChecks[static_cast<size_t>(kind)];
}

bool HasError(const Differences& differences) {
  return std::any_of(differences.begin(), differences.end(),
                     [](const Difference& one) { return one.severity == Severity::kError; });
}

void Append(const Differences& more, Differences& differences) {
  differences.insert(differences.end(), more.begin(), more.end());
}

const Difference* FindAlike(const Differences& differences, const Difference& wanted) {
  for (const Difference& one : differences) {
    if (one.kind == wanted.kind && one.object == wanted.object && one.field == wanted.field)
      return &one;
  }
  return nullptr;
}

std::string KindInTitle(const std::string& title) { return title.substr(0, title.find(' ')); }

bool HoldsSecretValues(const std::string& title, const std::string& field) {
  return KindInTitle(title) == "Secret" &&
         (field.starts_with("data.") || field.ends_with("/last-applied-configuration"));
}

Difference Redacted(Difference difference) {
  if (difference.kind != Difference::Kind::kField ||
      !HoldsSecretValues(difference.object, difference.field))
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
  return std::string(absl::StripLeadingAsciiWhitespace(absl::StrReplaceAll(
      CheckOf(one.kind).text,
      {{"$field", one.field},
       {"$expected", expected},
       {"$detail", found.empty() ? "" : ": " + found},
       {"$counts",
        found.empty() ? "" : absl::StrCat(" (count: ", found, "; expected: ", expected, ")")},
       {"$value", absl::StrCat(found.empty() ? "not set" : found, "; it should ",
                               expected.empty() ? "not be set" : "be ", expected)}})));
}

}  // namespace try_

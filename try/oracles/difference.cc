#include "try/oracles/difference.h"

#include <algorithm>

#include "absl/strings/str_cat.h"

namespace try_ {
namespace {

std::string DescribeField(const Difference& difference) {
  return absl::StrCat(difference.field, " is ",
                      difference.found.empty() ? "not set" : difference.found, "; it should ",
                      difference.expected.empty() ? "not be set" : "be ", difference.expected);
}

}  // namespace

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
  // Other texts describe a value, as "32 random bytes" does.
  const auto is_value = [](const std::string& text) {
    return (text.starts_with('"') || text.starts_with("...")) && text != "\"\"" &&
           text != "\"<random>\"";
  };
  const bool found_value = is_value(difference.found);
  if (found_value) difference.found = "<redacted>";
  if (is_value(difference.expected))
    difference.expected = found_value ? "<another redacted value>" : "<redacted>";
  return difference;
}

std::string Describe(const Difference& difference) {
  using enum Difference::Kind;
  const std::string& found = difference.found;
  const std::string field = difference.field.empty() ? "" : difference.field + " ";
  const std::string detail = found.empty() ? "" : ": " + found;
  const std::string counts =
      found.empty() ? ""
                    : absl::StrCat(" (count: ", found, "; expected: ", difference.expected, ")");
  switch (difference.kind) {
    case kDenied:
      return "is forbidden by RBAC to " + difference.field;
    case kExited:
      return "is in a crash loop" + detail;
    case kNeverIdle:
      return "never converges" + detail;
    case kDeposed:
      return "writes after losing its leader election lock" + detail;
    case kInvariant:
      return "violates the invariant " + difference.field + detail;
    case kDeleted:
      return "is deleted needlessly" + counts;
    case kRolled:
      return "has its Pods rolled needlessly" + counts;
    case kStuckDeleting:
      return "is stuck in deletion" + (found.empty() ? "" : "; finalizers" + detail);
    case kMissing:
      return "is missing";
    case kExtra:
      return "is extra";
    case kRunTwice:
      return "was run more than once" + counts;
    case kValueLost:
      return field + "loses its generated value";
    case kField:
      return DescribeField(Redacted(difference));
    case kValueMismatch:
      return field + "does not match " +
             (difference.expected.empty() ? "its copy" : difference.expected);
    case kValueKept:
      return field + "keeps a generated value that should be replaced";
    case kNotReplaced:
      return "is not deleted and recreated" + counts;
    case kNotRun:
      return "was never run";
    case kStepBlocked:
      return "cannot proceed" + detail;
    case kKeepsChanging:
      return "keeps changing" + detail;
    case kStopsChanging:
      return "no longer changes periodically" + detail;
    case kHealsLate:
      return "heals late" + detail;
  }
  return "";
}

Requirement RequirementOf(Difference::Kind kind) {
  using enum Difference::Kind;
  switch (kind) {
    case kDenied:
      return {"permitted", "The controller's RBAC rules permit its recovery."};
    case kExited:
    case kNeverIdle:
    case kStepBlocked:
    case kKeepsChanging:
    case kStopsChanging:
      return {"converges", "The system converges as it does in the reference run."};
    case kDeposed:
      return {"one-leader", "Only the holder of the leader election lock writes."};
    case kInvariant:
      return {"invariants-hold", "All invariants hold."};
    case kDeleted:
    case kRolled:
    case kNotReplaced:
      return {"same-identity", "Objects are replaced only if the reference run replaces them."};
    case kRunTwice:
    case kNotRun:
      return {"same-executions", "Jobs and commands run as often as in the reference run."};
    case kValueLost:
    case kValueMismatch:
    case kValueKept:
      return {"stable-values", "Generated values change and agree as in the reference run."};
    case kHealsLate:
      return {"recovers-promptly", "Recovery takes about as long as the reference run."};
    case kStuckDeleting:
    case kMissing:
    case kExtra:
    case kField:
      break;
  }
  return {"same-state", "The state at each convergence point matches the reference run."};
}

}  // namespace try_

#include "try/oracles/difference.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/state/mask.h"
#include "try/state/text.h"

namespace try_ {

const char* NameOf(Qualifier qualifier) {
  static constexpr const char* kNames[] = {
      "varies",      "longer-run",   "other-path",      "never-repaired", "unfinished",
      "duplicate",   "started-pods", "established",     "early-deletion", "stateless",
      "resurrected", "heartbeat",    "false-condition", "revision",       "cumulative",
      "reordered",   "failover",     "moved",           "fault-effect",   "unclear",
      "unrelated",   "names-pod",    "kept-data",       "no-copy",        "reported-failure"};
  static_assert(std::size(kNames) == static_cast<size_t>(Qualifier::kReportedFailure) + 1);
  return kNames[static_cast<size_t>(qualifier)];
}

const char* NameOf(OracleKind oracle) {
  static constexpr const char* kNames[] = {"invariant", "state",    "effects", "availability",
                                           "recovery",  "progress", "health"};
  static_assert(std::size(kNames) == static_cast<size_t>(OracleKind::kHealth) + 1);
  return kNames[static_cast<size_t>(oracle)];
}

const Check& CheckOf(Difference::Kind kind) {
  static constexpr Check kChecks[] = {
      {"verify", OracleKind::kInvariant, "fails `verify`$detail"},
      {"invariant", OracleKind::kInvariant, "violates the invariant $field$detail"},
      {"repeated", OracleKind::kEffects, "was run more than once$counts"},
      {"deleted", OracleKind::kEffects, "is deleted needlessly$counts"},
      {"replaced", OracleKind::kEffects, "$field is replaced needlessly"},
      {"outage", OracleKind::kAvailability, "has an outage$detail"},
      {"disruption-budget", OracleKind::kAvailability, "is exceeded$detail"},
      {"disruption", OracleKind::kAvailability,
       "loses a healthy Pod while another is unready$detail"},
      {"leaderless", OracleKind::kAvailability, "is left without a leader$detail"},
      {"deposed", OracleKind::kProgress, "writes after losing its leader election lock$detail"},
      {"crash-loop", OracleKind::kProgress, "is in a crash loop$detail"},
      {"rejected", OracleKind::kProgress, "cannot $field$detail"},
      {"hot-loop", OracleKind::kProgress, "is in a hot loop$detail"},
      {"no-convergence", OracleKind::kProgress, "never converges$detail"},
      {"terminating", OracleKind::kState, "is stuck in deletion$detail"},
      {"no-failover", OracleKind::kRecovery, "$field while a node is lost$detail"},
      {"stuck-rollout", OracleKind::kRecovery, "is not replaced while it is unready$detail"},
      {"unrecovered", OracleKind::kRecovery, "$field $expected$detail"},
      {"stale-address", OracleKind::kRecovery,
       "$field keeps the address of a Pod that is gone$detail"},
      {"early-success", OracleKind::kRecovery, "reports success while its Pods are unready$detail"},
      {"missing", OracleKind::kState, "is missing$detail"},
      {"extra", OracleKind::kState, "is extra$detail"},
      {"rolled", OracleKind::kEffects, "has its Pods rolled needlessly$counts"},
      {"copy", OracleKind::kState, "$field does not match $expected"},
      {"kept", OracleKind::kEffects, "$field is not replaced"},
      {"omitted", OracleKind::kEffects, "was never run"},
      {"field", OracleKind::kState, "$field is $value"},
      {"order", OracleKind::kState, "$field is $value"},
      {"blocked", OracleKind::kProgress, "cannot proceed$detail"},
      {"keeps-changing", OracleKind::kProgress, "$field keeps changing"},
      {"stops-changing", OracleKind::kProgress, "$field no longer changes periodically"},
      {"late", OracleKind::kProgress, "heals late$detail"},
      {"unready", OracleKind::kHealth, ""},
      {"error", OracleKind::kHealth, ""},
  };
  static_assert(std::size(kChecks) == static_cast<size_t>(Difference::Kind::kError) + 1);
  return kChecks[static_cast<size_t>(kind)];
}

bool IsInStatus(const Difference& difference) { return IsWithin(difference.field, "status"); }

bool IsAboutEntry(const Difference& one) {
  using enum Difference::Kind;
  const bool is_about_existence =
      absl::c_linear_search(std::array{kExtra, kMissing, kDeleted, kRepeated}, one.kind);
  return one.object == ExternalState() && is_about_existence && !one.field.empty();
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
        one.expectation == wanted.expectation)
      return &one;
  }
  return nullptr;
}

bool HoldsSecretValues(const std::string& kind, const std::string& field) {
  return kind == "Secret" &&
         (field.starts_with("data.") || field.ends_with("/last-applied-configuration"));
}

Difference Redacted(Difference difference) {
  if (difference.kind != Difference::Kind::kField ||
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
  const bool is_repeated_entry = IsAboutEntry(one) && one.kind == Difference::Kind::kRepeated;
  return std::string(absl::StripLeadingAsciiWhitespace(absl::StrReplaceAll(
      is_repeated_entry ? "is created more than once$counts" : CheckOf(one.kind).text,
      {{"$field", one.field},
       {"$expected", expected},
       {"$detail", found.empty() ? "" : ": " + found},
       {"$counts",
        found.empty() ? "" : absl::StrCat(" (count: ", found, "; expected: ", expected, ")")},
       {"$value", absl::StrCat(found.empty() ? "not set" : found, "; it should ",
                               expected.empty() ? "not be set" : "be ", expected)}})));
}

}  // namespace try_

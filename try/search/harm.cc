#include "try/search/harm.h"

#include <array>
#include <ranges>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "try/oracles/reference/readiness.h"
#include "try/state/entries.h"
#include "try/state/mask.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using enum CheckKind;

// What a run has observed.
struct HarmContext {
  Texts custom_kinds;
  Texts unmet;          // The expectations.
  Texts unmet_earlier;  // Those of the campaign that are false after any step but a deletion.
};

HarmContext HarmContextOf(const RunRecord& run) {
  HarmContext context;
  // What the controller lacks before its last start says nothing about the faults.
  const size_t points = run.starts.back().position().converged();
  const int first_view = points == 0 ? 0 : static_cast<int>(run.converged[points - 1].view()) + 1;
  for (const auto& [at, view] : std::views::enumerate(run.observations.views())) {
    for (const protocol::ObjectView& object : view.objects()) {
      if (object.is_custom()) context.custom_kinds.insert(object.kind());
    }
    if (at < first_view) continue;
    for (const protocol::InvariantResult& one : view.unmet()) context.unmet.insert(one.invariant());
    for (const protocol::InvariantResult& one : view.final_expectations()) {
      if (!one.holds() && !view.follows_deletion()) context.unmet_earlier.insert(one.invariant());
    }
  }
  return context;
}

// Returns whether the user's expression names the difference's kind and field.
bool IsNamedIn(const std::string& expression, const Difference& one) {
  const bool names_kind = WithWord(expression, KindNameOf(one.object), "") != expression;
  const bool has_no_path = one.field.empty() || one.object == ExternalState();
  if (!names_kind || has_no_path) return names_kind;
  // An expression finds an item by its key: status.conditions.exists(c, c.type == "Synced").
  const std::vector<std::string> parts = absl::StrSplit(one.field, absl::ByAnyChar("[]"));
  return absl::c_all_of(parts,
                        [&](const auto& part) { return absl::StrContains(expression, part); });
}

bool IsSuccessCondition(const std::string& field) {
  return absl::c_any_of(kSuccessTypes, [&](const char* type) {
    const std::string condition = absl::StrCat("status.conditions[", type, "]");
    return field == condition || field == condition + ".status";
  });
}

bool IsNamedInAny(const Texts& expressions, const Difference& one) {
  return absl::c_any_of(expressions, [&](const std::string& text) { return IsNamedIn(text, one); });
}

Harm HarmInStatus(const Difference& one, const HarmContext& context) {
  if (OracleOf(one) != OracleKind::kState) return Harm::kOtherStatus;
  const bool is_own = one.kind == kField && context.custom_kinds.contains(one.object.kind);
  const bool is_expected = IsNamedInAny(context.unmet, one);
  const bool is_condition = is_own && IsWithin(one.field, "status.conditions");
  if (is_condition && (is_expected || IsSuccessCondition(one.field))) return Harm::kUnmetCondition;
  if (is_expected) return Harm::kUnmetStatus;
  if (!is_own) return Harm::kOtherStatus;
  return IsNamedInAny(context.unmet_earlier, one) ? Harm::kUnmetEarlier : Harm::kOwnStatus;
}

Harm HarmOf(const Difference& one, const HarmContext& context) {
  const auto is_one_of = [&](std::initializer_list<CheckKind> kinds) {
    return absl::c_linear_search(kinds, one.kind);
  };
  if (IsIncidental(one)) return Harm::kIncidental;
  if (one.kind == kVerify) return Harm::kFailedVerification;
  if (is_one_of(
          {kInvariant, kRepeated, kDeleted, kAbandoned, kOutage, kDisruptionBudget, kDisruption}))
    return Harm::kIrreversible;
  if (is_one_of({kDeposed, kPanic, kCrashLoop, kRejected, kHotLoop, kNoConvergence, kTerminating,
                 kLeaderless}))
    return Harm::kStuck;
  if (is_one_of({kUnmetCondition, kUnmetExpectation})) return Harm::kUnmetEvidence;
  if (OracleOf(one) == OracleKind::kRecovery) return Harm::kStuck;
  if (IsInStatus(one) && one.object != ExternalState()) return HarmInStatus(one, context);
  if (one.kind == kReplaced) return Harm::kReplacedValue;
  if (OracleOf(one) != OracleKind::kState) return Harm::kOther;
  const bool is_expected = IsNamedInAny(context.unmet, one);
  if (is_one_of({kMissing, kExtra})) {
    if (is_expected) return Harm::kExpectedExistence;
    const bool is_resource = one.kind == kExtra && context.custom_kinds.contains(one.object.kind);
    return is_resource ? Harm::kExtraResource : Harm::kExistence;
  }
  if (is_expected) return Harm::kUnmetEvidence;
  return one.object == ExternalState() ? Harm::kExternalState : Harm::kOther;
}

// Returns whether `one` is the later deletion of an object that should never have existed.
bool RemovesSurplus(const Difference& one, const Differences& all) {
  return one.kind == kDeleted && absl::c_any_of(all, [&](const Difference& other) {
           return other.kind == kExtra && other.step < one.step &&
                  FamilyOf(other.object) == one.object;
         });
}

}  // namespace

bool IsIncidental(const Difference& one) {
  if (OracleOf(one) == OracleKind::kInvariant) return false;
  const auto is_time_or_unset = [](const std::string& value) {
    return IsOneOf(value, {"", kTime, absl::StrCat("\"", kTime, "\"")});
  };
  const bool is_time =
      one.kind == kField && is_time_or_unset(one.expected) && is_time_or_unset(one.found);
  return is_time || one.object.kind == "ControllerRevision";
}

bool LosesSuccess(const RunRecord& run, const Differences& differences) {
  const HarmContext context = HarmContextOf(run);
  return absl::c_any_of(differences, [&](const Difference& one) {
    const bool is_unmet =
        absl::c_linear_search(std::array{Harm::kExpectedExistence, Harm::kUnmetEvidence,
                                         Harm::kUnmetCondition, Harm::kUnmetStatus},
                              HarmOf(one, context));
    return one.severity == Severity::kError && (IsUnrecovered(one) || is_unmet);
  });
}

std::string HarmKeyOf(const Difference& one) {
  // The numbers in a path count members or items, but those in an expression are the user's.
  const std::string field =
      one.kind == kInvariant ? one.field : FamilyOfEntry(WithoutNumbers(GenericPath(one.field)));
  return absl::StrCat(CheckOf(one.kind).name, " ", KindNameOf(one.object), " ", field, " ",
                      one.expectation);
}

Lead LeadOf(const RunRecord& run, const Differences& differences) {
  if (!HasError(differences)) {
    const auto first = absl::c_find_if_not(differences, IsIncidental);
    return {.index =
                first == differences.end() ? 0 : static_cast<size_t>(first - differences.begin())};
  }
  const HarmContext context = HarmContextOf(run);
  Lead lead = {.harm = Harm::kIncidental};
  for (size_t at = 0; at < differences.size(); ++at) {
    if (differences[at].severity != Severity::kError) break;
    if (RemovesSurplus(differences[at], differences)) continue;
    const Harm harm = HarmOf(differences[at], context);
    if (harm < lead.harm) lead = {.index = at, .harm = harm};
  }
  return lead;
}

}  // namespace try_

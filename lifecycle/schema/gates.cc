#include "lifecycle/schema/gates.h"

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/census.h"
#include "lifecycle/rules/exclude_rule.h"
#include "lifecycle/rules/names_rule.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/decide.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/plan_object.h"

namespace lifecycle::schema {
namespace {

using dispatch::StepResult;

// Sets phase Blocked and clears ApprovalRequired, so that admission rejects new approvals.
void ShowBlocked(Pass& pass, absl::string_view reason, absl::string_view why,
                 api::PtahSchemaStatus& next) {
  next.set_phase(api::phase::kBlocked);
  next.set_observed_generation(pass.metadata().generation());
  pass.SetCondition(api::condition::kApprovalRequired, false, reason, why, next);
  pass.SetCondition(api::condition::kReady, false, reason, why, next);
}

bool ShowsUnsupportedEngine(const Pass& pass) {
  const auto& conditions = pass.status().conditions();
  return pass.status().phase() == api::phase::kBlocked &&
         pass.status().observed_generation() == pass.metadata().generation() &&
         std::any_of(conditions.begin(), conditions.end(), [&](const api::Condition& condition) {
           return condition.type() == api::condition::kEngineSupported &&
                  condition.status() == api::condition_status::kFalse &&
                  condition.observed_generation() == pass.metadata().generation();
         });
}

PassResult ShowUnsupportedEngine(Pass& pass) {
  constexpr const char* kReason = api::reason::kUnsupportedEngine;
  return NowOr(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    ShowBlocked(pass, kReason, pass.spec().target().engine(), next);
    next.clear_next_reconciliation_time_ms();
    pass.SetCondition(api::condition::kEngineSupported, false, kReason, "", next);
    pass.SetCondition(api::condition::kPlanReady, false, kReason, "", next);
  }));
}

const std::string* FirstInvalidExclusion(const Pass& pass) {
  for (const std::string& pattern : pass.spec().policy().exclude()) {
    if (!rules::IsExcludePattern(pattern)) return &pattern;
  }
  return nullptr;
}

}  // namespace

StepResult GateEngine(Pass& pass) {
  if (rules::IsSupportedEngine(pass.spec().target().engine())) return std::nullopt;
  pass.client().Journal("refuse-an-unsupported-engine");
  if (!ShowsUnsupportedEngine(pass)) return ShowUnsupportedEngine(pass);
  ASSIGN_OR_RETURN(const bool marked, MarkOneOfUnsupportedEngine(pass));
  if (marked) return PassResult::Now();
  RETURN_IF_ERROR(pass.WriteStatus([](api::PtahSchemaStatus& next) { next.clear_plan(); }));
  return PassResult::Done();
}

StepResult GateExclusions(Pass& pass) {
  const std::string* invalid = FirstInvalidExclusion(pass);
  if (invalid == nullptr) return std::nullopt;
  pass.client().Journal("refuse-an-invalid-exclude");
  return FailAndKeepClaim(pass,
                          absl::StrCat("policy.exclude contains an invalid pattern: ", *invalid));
}

StepResult GatePolicy(Pass& pass) {
  const api::SourceRecord& source = pass.status().source();
  if (!source.verified() || !HasSourceOfSpec(pass.schema())) return std::nullopt;
  ASSIGN_OR_RETURN(const std::optional<PolicyIdentity> policy, ReadPolicy(pass));
  const PolicyIdentity verified = {source.verification_policy_uid(),
                                   source.verification_policy_digest()};
  if (policy && *policy == verified) return std::nullopt;
  pass.client().Journal("notice-a-moved-policy");
  return DropChangedPolicy(pass);
}

StepResult GateCensus(Pass& pass) {
  ASSIGN_OR_RETURN(const std::optional<dispatch::CensusRefusal> refusal,
                   dispatch::TakeCensus(dispatch::ClaimantOf(pass), pass.context()));
  if (!refusal) return std::nullopt;
  pass.client().Journal("wait-in-a-refused-realm");
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    ShowBlocked(pass, refusal->reason, refusal->message, next);
    next.set_next_reconciliation_time_ms(refusal->recheck_at_ms);
  }));
  return WaitForRefresh(pass);
}

}  // namespace lifecycle::schema

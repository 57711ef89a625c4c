#include "lifecycle/schema/suspension.h"

#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/schema/discard.h"

namespace lifecycle::schema {
namespace {

using dispatch::StepResult;

constexpr char kSuspendedReason[] = "Suspended";

void ShowSuspended(Pass& pass, api::PtahSchemaStatus& next) {
  next.set_phase(api::phase::kSuspended);
  pass.SetCondition(api::condition::kSuspended, true, kSuspendedReason, "", next);
  pass.SetCondition(api::condition::kReady, false, kSuspendedReason, "", next);
}

}  // namespace

bool IsPausedBySuspension(const Pass& pass) {
  return pass.spec().suspend() && pass.proof() == nullptr;
}

StepResult SuspendIfIdle(Pass& pass) {
  if (!pass.spec().suspend()) return std::nullopt;
  pass.client().Journal("stay-idle-when-suspended");
  RETURN_IF_ERROR(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    next.set_observed_generation(pass.metadata().generation());
    ShowSuspended(pass, next);
  }));
  return PassResult::Done();
}

PassResult SuspendClaim(Pass& pass) {
  if (StepResult waiting = AwaitReaders(pass)) return *std::move(waiting);
  pass.client().Journal("suspend-a-schema");
  RETURN_IF_ERROR(pass.RetireClaim(rules::Disposition::kDiscard, [&](api::PtahSchemaStatus& next) {
    ShowSuspended(pass, next);
  }));
  return NowOr(pass.HandBack());
}

}  // namespace lifecycle::schema

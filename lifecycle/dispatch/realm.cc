#include "lifecycle/dispatch/realm.h"

#include <algorithm>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/dispatch/refusal.h"
#include "lifecycle/lease/target_lock.h"
#include "lifecycle/rules/lease_rule.h"
#include "lifecycle/rules/names_rule.h"

namespace lifecycle::dispatch {
namespace {

// A claim that is part of a proof uses the Apply's operation ID, because the Apply holds the realm
// until the proof is settled.
const std::string& HolderOperationId(const ClaimHolder& holder) {
  return holder.ServesProof() ? holder.proof()->apply_operation_id() : holder.claim().id();
}

rules::LeaseUse UseOf(const lease::Acquisition& acquisition, const ClaimHolder& holder) {
  const api::ActiveOperation& claim = holder.claim();
  const bool proof_epoch_differs = acquisition.acquired && holder.ServesProof() &&
                                   !holder.proof()->lease_epoch().empty() &&
                                   holder.proof()->lease_epoch() != acquisition.epoch;
  return rules::UseOfLease({.contended = !acquisition.acquired,
                            .epoch_equal = acquisition.epoch == claim.lease_epoch(),
                            .continuity_lost = acquisition.continuity_lost,
                            .recorded_empty = claim.lease_epoch().empty(),
                            .may_have_dispatched = MayHaveDispatched(claim),
                            .proof_epoch_differs = proof_epoch_differs});
}

absl::StatusOr<bool> IsStillRecorded(const api::Key& resource, const std::string& operation_id,
                                     api::Client& client) {
  if (resource.kind == api::Kind::kPtahMigration) {
    ASSIGN_OR_RETURN(const auto migration,
                     client.Get<api::PtahMigration>(resource.namespace_, resource.name));
    return migration->status().active_operation().id() == operation_id;
  }
  ASSIGN_OR_RETURN(const auto schema,
                   client.Get<api::PtahSchema>(resource.namespace_, resource.name));
  return schema->status().active_operation().id() == operation_id ||
         schema->status().pending_observation().apply_operation_id() == operation_id;
}

// report-a-wait-for-the-lease.
absl::Status ShowContention(const lease::Acquisition& acquisition, ClaimHolder& holder,
                            const Context& context) {
  if (acquisition.acquired) return holder.ShowLeaseWait(false);
  // Nothing may be stored after a failed Lease write, so the next poll reports that wait.
  if (acquisition.after_conflict) return absl::OkStatus();
  context.client.Journal("report-a-wait-for-the-lease");
  return holder.ShowLeaseWait(true);
}

}  // namespace

StepResult TakeRealm(ClaimHolder& holder, const Context& context) {
  context.client.Journal(holder.ServesProof() ? "renew-the-proofs-realm" : "take-the-claims-realm");
  const api::ActiveOperation& claim = holder.claim();
  ASSIGN_OR_RETURN(
      const lease::Acquisition acquisition,
      lease::Acquire(
          context.client, context.memory, context.configuration.coordination_namespace,
          {.coordination_digest = claim.coordination_digest(),
           .resource_uid = holder.metadata().uid(),
           .operation_id = HolderOperationId(holder),
           .duration_seconds = claim.lease_duration_seconds(),
           .expected_epoch = claim.lease_epoch(),
           .confirm = ConfirmationOf(holder.ResourceKey(), HolderOperationId(holder), context)}));
  // A dispatched run ends before the Lease can expire even without renewal, so a rejected renewal
  // must not block recording its outcome.
  if (!acquisition.refused.ok()) {
    if (!holder.operation().mutating || !MayHaveDispatched(claim)) {
      return api::PassResult::Error(acquisition.refused);
    }
    ReportRefusal(acquisition.refused, api::event::kRequestRefused, holder.ResourceKey(),
                  context.client);
  }
  const rules::LeaseUse use = UseOf(acquisition, holder);
  if (use.write_epoch) {
    RETURN_IF_ERROR(holder.WriteLeaseEpoch(acquisition.epoch, use));
  }
  RETURN_IF_ERROR(ShowContention(acquisition, holder, context));
  switch (use.pass) {
    case rules::LeasePass::kProceeds:
      return std::nullopt;
    case rules::LeasePass::kEndsRequeueNow:
      return api::PassResult::Now();
    case rules::LeasePass::kEndsRequeueLater:
      break;
  }
  return api::PassResult::After(ContentionWaitMs(acquisition.wait_ms, context.timing));
}

std::function<absl::Status()> ConfirmationOf(const api::Key& resource,
                                             const std::string& operation_id,
                                             const Context& context) {
  if (!context.design.policy.fences_lease) return nullptr;
  return [resource, operation_id, &client = context.client]() -> absl::Status {
    ASSIGN_OR_RETURN(const bool is_recorded, IsStillRecorded(resource, operation_id, client));
    if (is_recorded) return absl::OkStatus();
    return absl::AbortedError("the operation was retired before it took the Lease");
  };
}

void SetLeaseWait(const LeaseWait& wait, Conditions& conditions) {
  if (!wait.waiting) return RemoveCondition(api::condition::kWaitingForLease, conditions);
  const std::string message =
      absl::StrCat("another operation holds the Lease ", rules::LeaseName(wait.coordination_digest),
                   "; this resource continues when it is released or expires");
  SetCondition({.type = api::condition::kWaitingForLease,
                .status = true,
                .reason = "LeaseHeld",
                .message = message,
                .generation = wait.generation,
                .now_ms = wait.now_ms},
               conditions);
}

int64_t ContentionWaitMs(int64_t wait_ms, const api::Timing& timing) {
  return std::clamp(wait_ms, timing.contention_min_ms, timing.contention_max_ms);
}

}  // namespace lifecycle::dispatch

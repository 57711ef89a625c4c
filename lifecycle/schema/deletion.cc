#include "lifecycle/schema/deletion.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/unknown_claim.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/deletion_rule.h"
#include "lifecycle/rules/job_claim.h"
#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/continuity.h"
#include "lifecycle/schema/outcome.h"
#include "lifecycle/schema/proof.h"

namespace lifecycle::schema {
namespace {

using dispatch::StepResult;
using StoredJob = api::Stored<api::Job>;

constexpr char kWhy[] = "the schema is being deleted";

// An Apply's Job without its owner counts as missing, and the proof then waits for the executor.
bool BelongsToClaim(const ClaimWork& work, const api::Job& job) {
  constexpr rules::Family kFamily = rules::Family::kSchema;
  const bool counts_as_missing =
      work.operation().mutating && !rules::OwnedExactly(kFamily, work.metadata(), job);
  return !counts_as_missing && work.MayHaveCreated(job);
}

// Records an unknown outcome for an Apply whose Job is missing, once the realm is acquired.
PassResult LoseAccountOfDeleted(Pass& pass, ClaimWork& work) {
  if (StepResult ended = dispatch::TakeRealm(work, pass.context())) return *std::move(ended);
  pass.client().Journal("unknown-if-deleted");
  return RecordUnknownOutcome(pass, {.why = kWhy});
}

PassResult RenewAndWait(Pass& pass, ClaimWork& work) {
  if (StepResult ended = dispatch::TakeRealm(work, pass.context())) return *std::move(ended);
  return PassResult::After(pass.timing().supervision_poll_ms);
}

// Records an unknown outcome without reading the result. The Job needs no TTL because it is deleted
// with its owner.
PassResult Account(Pass& pass, const StoredJob& job) {
  ASSIGN_OR_RETURN(const std::optional<dispatch::PodEvidence> evidence, ApplyEvidence(pass, &job));
  pass.client().Journal("unknown-if-deleted");
  return RecordUnknownOutcome(pass, {.evidence = evidence ? &*evidence : nullptr, .why = kWhy});
}

// schema-claim-ended-by-deletion. Any proof keeps its realm and is handled by the next pass.
PassResult Discard(Pass& pass) {
  RETURN_IF_ERROR(pass.RetireClaim(rules::Disposition::kDiscard, [](api::PtahSchemaStatus&) {}));
  return NowOr(pass.PerformRelease());
}

// delete-a-schema
PassResult EndClaim(Pass& pass) {
  ClaimWork work(pass);
  RETURN_IF_ERROR(dispatch::RefuseUnknownRun(work, pass.client()));
  const absl::StatusOr<StoredJob> read =
      pass.client().Get<api::Job>(pass.metadata().namespace_(), work.claim().job_name());
  if (!read.ok() && !api::IsNotFound(read.status())) return PassResult::Error(read.status());
  const bool exists = read.ok() && BelongsToClaim(work, **read);
  absl::StatusOr<bool> ended = exists && dispatch::EndOf(**read).terminal;
  if (exists && !*ended) {
    ended = dispatch::WillNotEnd(pass.client(), work.claim(), **read, pass.timing(), pass.NowMs());
    RETURN_IF_ERROR(ended.status());
  }
  switch (rules::DecideDeletedClaim(
      {.continuity_lost = work.claim().lease_continuity_lost() && work.HoldsRealm(),
       .mutating = work.operation().mutating,
       .may_have_dispatched = dispatch::MayHaveDispatched(work.claim()),
       .holds_realm = work.HoldsRealm(),
       .job_exists = exists,
       .job_terminal = *ended})) {
    case rules::DeletedClaimAction::kSettleContinuity:
      pass.client().Journal("delete-after-a-lost-lease");
      return SettleLostContinuity(pass, work);
    case rules::DeletedClaimAction::kRecordUnknownOutcome:
      pass.client().Journal("delete-without-the-job");
      return LoseAccountOfDeleted(pass, work);
    case rules::DeletedClaimAction::kRenewAndWait:
      pass.client().Journal("wait-for-a-deleted-schemas-job");
      return RenewAndWait(pass, work);
    case rules::DeletedClaimAction::kAccount:
      pass.client().Journal("record-a-deleted-schemas-run");
      return Account(pass, *read);
    case rules::DeletedClaimAction::kDiscard:
      break;
  }
  // Pods can outlive a deleted or failed Job.
  if (work.HoldsRealm()) {
    ASSIGN_OR_RETURN(const bool reads, work.MayStillRead(exists ? &**read : nullptr));
    if (reads) {
      pass.client().Journal("wait-for-a-deleted-schemas-job");
      return RenewAndWait(pass, work);
    }
  }
  pass.client().Journal("drop-a-deleted-schemas-claim");
  return Discard(pass);
}

// abandon-the-proof: waits for the executor, then drops the proof without verifying the Apply.
// Returns nullopt once the realm is released.
StepResult EndProof(Pass& pass) {
  pass.client().Journal("abandon-the-proof");
  if (StepResult ended = RenewProof(pass)) return ended;
  ASSIGN_OR_RETURN(const bool active, ApplyPodMayRun(pass));
  RETURN_IF_ERROR(ShowLingeringPods(pass, active));
  const int64_t poll_ms = pass.timing().supervision_poll_ms;
  if (active) return PassResult::After(poll_ms);
  const int64_t left_ms = pass.proof()->observe_after_ms() - pass.NowMs();
  if (left_ms > 0) return PassResult::After(std::min(left_ms, poll_ms));
  RETURN_IF_ERROR(pass.AbandonProof());
  RETURN_IF_ERROR(pass.PerformRelease());
  return std::nullopt;
}

}  // namespace

PassResult WorkOnDeletion(Pass& pass) {
  pass.client().Journal("delete-a-schema");
  // A claim or a proof holds the Lease even if a user has removed the finalizer.
  if (pass.claim() != nullptr) return EndClaim(pass);
  if (pass.proof() != nullptr) {
    if (StepResult ended = EndProof(pass)) return *std::move(ended);
  }
  if (!pass.HasFinalizer()) return PassResult::Done();
  pass.client().Journal("finish-deleting-a-schema");
  const absl::Status removed = pass.RemoveFinalizer();
  return removed.ok() || api::IsNotFound(removed) ? PassResult::Done() : PassResult::Error(removed);
}

}  // namespace lifecycle::schema

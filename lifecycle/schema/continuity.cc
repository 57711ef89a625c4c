#include "lifecycle/schema/continuity.h"

#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/job_match.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/job_claim.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/outcome.h"

namespace lifecycle::schema {
namespace {

using StoredJob = api::Stored<api::Job>;

bool MayBelongToClaim(const ClaimWork& work, const api::Job& job) {
  if (!work.operation().mutating) return work.MayHaveCreated(job);
  return rules::MayBeClaimedJob(rules::Family::kSchema, work.metadata(), work.claim().job_uid(),
                                job);
}

// Only a Job that matches the claim's envelope gets a TTL. Otherwise the webhook would refuse the
// patch and every pass would fail.
bool MayGetTtl(const Pass& pass, const ClaimWork& work, const api::Job& job) {
  return !work.claim().job_uid().empty() && MayBelongToClaim(work, job) &&
         pass.metadata().deletion_timestamp_ms() == 0 &&
         dispatch::MatchJobEnvelope(rules::JobMatchCaller::kInputsMoved,
                                    {.family = rules::Family::kSchema,
                                     .owner = work.metadata(),
                                     .claim = work.claim(),
                                     .binding = work.binding(),
                                     .plan = work.plan_record()},
                                    job)
             .ok();
}

PassResult DiscardLostReading(Pass& pass, ClaimWork& work, StoredJob* job) {
  const api::Job* own = job != nullptr && MayBelongToClaim(work, **job) ? &**job : nullptr;
  // Pods can outlive a deleted or failed Job.
  ASSIGN_OR_RETURN(const bool reads, work.MayStillRead(own));
  if (reads) return PassResult::After(pass.timing().supervision_poll_ms);
  if (own != nullptr) {
    if (!dispatch::EndOf(**job).terminal) {
      ASSIGN_OR_RETURN(const bool over,
                       dispatch::ReadingIsOver(pass.client(), **job, pass.timing(), pass.NowMs()));
      if (!over) return PassResult::After(pass.timing().supervision_poll_ms);
    } else if (MayGetTtl(pass, work, **job)) {
      RETURN_IF_ERROR(SetCleanupTtl(pass, *job));
    }
  }
  const bool proving = work.ServesProof();
  RETURN_IF_ERROR(pass.RetireClaim(rules::Disposition::kDiscard, [&](api::PtahSchemaStatus& next) {
    next.clear_plan();
    next.set_phase(proving ? api::phase::kVerifyingConvergence : api::phase::kObserving);
    if (!proving) return;
    next.mutable_pending_observation()->set_outcome(api::proof_outcome::kOutcomeUnknown);
    next.mutable_pending_observation()->clear_plan_required();
  }));
  return NowOr(pass.HandBack());
}

}  // namespace

PassResult SettleLostContinuity(Pass& pass, ClaimWork& work) {
  pass.client().Journal("account-for-a-lost-lease");
  if (dispatch::StepResult ended = dispatch::TakeRealm(work, pass.context())) {
    return *std::move(ended);
  }
  absl::StatusOr<StoredJob> read =
      pass.client().Get<api::Job>(pass.metadata().namespace_(), work.claim().job_name());
  if (!read.ok() && !api::IsNotFound(read.status())) return PassResult::Error(read.status());
  StoredJob* job = read.ok() ? &*read : nullptr;
  if (!work.operation().mutating) return DiscardLostReading(pass, work, job);
  pass.client().Journal("unknown-if-lease-was-lost");
  const bool passes_job = job != nullptr && MayGetTtl(pass, work, **job);
  return RecordUnknownOutcome(pass, {.job = passes_job ? job : nullptr,
                                     .why = "the realm's Lease was lost during the run"});
}

}  // namespace lifecycle::schema

#include "lifecycle/schema/active.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/absent_job.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/dispatch/driver.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/job_match.h"
#include "lifecycle/dispatch/pod_trouble.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/job_verdict.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/continuity.h"
#include "lifecycle/schema/discard.h"
#include "lifecycle/schema/harvest.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/outcome.h"
#include "lifecycle/schema/proof.h"
#include "lifecycle/schema/rotation.h"
#include "lifecycle/schema/settlement.h"
#include "lifecycle/schema/suspension.h"

namespace lifecycle::schema {
namespace {

using dispatch::StepResult;
using StoredJob = api::Stored<api::Job>;

// wait-for-a-running-job: sets or clears the condition about the Job's Pod.
absl::Status ReportPodTrouble(Pass& pass, const api::Job& job) {
  const std::optional<dispatch::PodTrouble> trouble =
      dispatch::PodTroubleToShow(pass.client(), *pass.claim(), job, pass.status().conditions());
  if (!trouble) return absl::OkStatus();
  return pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    pass.SetCondition(api::condition::kReconciliationFailed, !trouble->message.empty(),
                      trouble->reason, trouble->message, next);
  });
}

// keep-the-proofs-realm: renews the Lease and checks the Apply's Pods before any work on a proof
// claim.
StepResult GuardProof(Pass& pass, ClaimWork& work) {
  pass.client().Journal("keep-the-proofs-realm");
  if (StepResult ended = dispatch::TakeRealm(work, pass.context())) return ended;
  ASSIGN_OR_RETURN(const bool active, ApplyPodMayRun(pass));
  if (active) return PassResult::After(pass.timing().supervision_poll_ms);
  return std::nullopt;
}

// pause-after-a-failure: waits for the retry deadline, polling during a proof to renew its Lease.
// An Apply that is no longer authorized is dropped without waiting.
StepResult WaitForRetry(Pass& pass, ClaimWork& work) {
  if (IsPausedBySuspension(pass) || pass.status().phase() != api::phase::kFailed)
    return std::nullopt;
  const int64_t left_ms = pass.status().next_reconciliation_time_ms() - pass.NowMs();
  if (left_ms <= 0) return std::nullopt;
  // A manager with a faster clock has already started the retry.
  if (!work.claim().job_uid().empty()) return std::nullopt;
  if (work.operation().mutating && !dispatch::MayHaveDispatched(work.claim())) {
    if (StepResult ended = work.Authorize()) return ended;
  }
  pass.client().Journal("pause-after-a-failure");
  return PassResult::After(
      pass.proof() == nullptr ? left_ms : std::min(left_ms, pass.timing().supervision_poll_ms));
}

// account-for-a-run-without-its-job, hold-the-job-to-its-claim: records an unknown outcome for an
// Apply without a matching Job. Records nothing while the realm has another holder.
PassResult LoseAccount(Pass& pass, ClaimWork& work, absl::string_view why) {
  pass.client().Journal("account-for-a-run-without-its-job");
  if (StepResult ended = dispatch::TakeRealm(work, pass.context())) return *std::move(ended);
  return RecordUnknownOutcome(pass, {.why = why});
}

// retry-the-reading for a Job that does not match its claim. Retrying a Plan outside a proof
// releases the realm, so this first waits until the Job can no longer read.
PassResult GiveUpReading(Pass& pass, ClaimWork& work, const api::Job& job, absl::string_view why) {
  const std::string& recorded = work.claim().job_uid();
  const bool own = recorded.empty() || recorded == job.metadata().uid();
  if (own && !work.ServesProof() && work.HoldsRealm()) {
    ASSIGN_OR_RETURN(const bool over,
                     dispatch::ReadingIsOver(pass.client(), job, pass.timing(), pass.NowMs()));
    if (!over) {
      if (StepResult ended = dispatch::TakeRealm(work, pass.context())) return *std::move(ended);
      return PassResult::After(pass.timing().supervision_poll_ms);
    }
  }
  return RetryReading(pass, nullptr, why);
}

// wait-for-a-running-job, and give-up-a-job-that-never-ends.
PassResult WaitForJob(Pass& pass, ClaimWork& work, const StoredJob& job) {
  ASSIGN_OR_RETURN(const bool never, dispatch::WillNotEnd(pass.client(), work.claim(), *job,
                                                          pass.timing(), pass.NowMs()));
  if (never) {
    constexpr char kWhy[] =
        "the claim's Job can no longer run but has no terminal condition; check its Pod's node and "
        "the Job controller";
    pass.client().Journal("give-up-a-job-that-never-ends");
    return work.operation().mutating ? RecordUnknownOutcome(pass, {.job = &job, .why = kWhy})
                                     : FailReading(pass, nullptr, kWhy);
  }
  pass.client().Journal("wait-for-a-running-job");
  RETURN_IF_ERROR(ReportPodTrouble(pass, *job));
  return PassResult::After(pass.timing().supervision_poll_ms);
}

// A reading that cannot be dispatched keeps its claim forever, so a settlement must stop its next
// attempt.
PassResult DropSettledReading(Pass& pass) {
  pass.client().Journal("drop-a-settled-proofs-reading");
  return NowOr(pass.RetireClaim(rules::Disposition::kDiscard, [](api::PtahSchemaStatus& next) {
    next.set_phase(api::phase::kVerifyingConvergence);
  }));
}

// give-the-create-time: holds the realm while waiting for a delayed create.
StepResult AwaitJob(Pass& pass, ClaimWork& work) {
  if (StepResult ended = dispatch::TakeRealm(work, pass.context())) return ended;
  return dispatch::AwaitTheCreate(work, pass.context());
}

// hold-the-job-to-its-claim. Returns OK if the Job matches. If a read fails, sets `ended` and the
// return value is meaningless.
absl::Status Hold(Pass& pass, ClaimWork& work, const api::Job& job, bool inputs_hold,
                  StepResult& ended) {
  pass.client().Journal("hold-the-job-to-its-claim");
  const bool mutating = work.operation().mutating;
  const dispatch::ClaimContext context = {.family = rules::Family::kSchema,
                                          .owner = work.metadata(),
                                          .claim = work.claim(),
                                          .binding = work.binding(),
                                          .plan = work.plan_record()};
  if (!inputs_hold) {
    absl::Status held =
        dispatch::MatchJobEnvelope(rules::JobMatchCaller::kInputsMoved, context, job);
    if (!held.ok())
      pass.client().Journal(mutating ? "unknown-if-snapshot-differs"
                                     : "retry-a-reading-whose-job-changed");
    return held;
  }
  absl::StatusOr<api::Job> rebuilt;
  ended = work.Rebuild(rebuilt);
  if (ended) return absl::OkStatus();
  const bool rebuildable = rebuilt.ok();
  absl::Status held = dispatch::MatchRebuiltJob(rules::JobMatchCaller::kInputsHold, context, job,
                                                std::move(rebuilt));
  if (held.ok()) return held;
  pass.client().Journal(!mutating     ? "retry-a-reading-whose-job-changed"
                        : rebuildable ? "unknown-if-job-changed"
                                      : "unknown-if-rebuild-fails");
  return held;
}

// adopt-the-job, job-adopted.
absl::Status Adopt(Pass& pass, ClaimWork& work, const api::Job& job) {
  pass.client().Journal("adopt-the-job");
  const bool mutating = work.operation().mutating;
  return work.WriteClaim([&](api::ActiveOperation& next) {
    next.set_job_uid(job.metadata().uid());
    if (mutating) next.set_dispatch_started(true);
  });
}

// follow-the-job-to-its-end: handles a Job whose verdict is kAdopt or kSupervise.
PassResult Supervise(Pass& pass, ClaimWork& work, const StoredJob& job, bool adopt) {
  pass.client().Journal("follow-the-job-to-its-end");
  const bool inputs_hold = InputsHold(pass.schema(), work.claim());
  StepResult ended;
  const absl::Status held = Hold(pass, work, *job, inputs_hold, ended);
  if (ended) return *std::move(ended);
  if (!held.ok()) {
    return work.operation().mutating ? LoseAccount(pass, work, held.message())
                                     : GiveUpReading(pass, work, *job, held.message());
  }
  if (adopt) {
    RETURN_IF_ERROR(Adopt(pass, work, *job));
  }
  // During a proof, GuardProof has already renewed the Lease (keep-the-proofs-realm).
  if (work.HoldsRealm() && !work.ServesProof()) {
    pass.client().Journal("renew-the-lease");
    if (StepResult contended = dispatch::TakeRealm(work, pass.context())) {
      return *std::move(contended);
    }
  }
  if (pass.spec().suspend() && work.operation().mutating)
    pass.client().Journal("keep-a-suspended-run");
  if (!dispatch::EndOf(*job).terminal) return WaitForJob(pass, work, job);
  if (!inputs_hold && work.operation().mutating) {
    pass.client().Journal(pass.spec().suspend() ? "leave-a-suspended-run-unread"
                                                : "leave-an-edited-run-unread");
  }
  return Harvest(pass, job, inputs_hold);
}

}  // namespace

PassResult WorkOnClaim(Pass& pass) {
  constexpr char kNotItsJob[] = "a different Job exists under the claim's Job name";
  pass.client().Journal("work-on-a-claim");
  // RefuseUnknownRun has established that such a claim dispatched nothing.
  if (!pass.operation().known) return DiscardReading(pass, "the claim's type is not known");
  ClaimWork work(pass);
  if (work.claim().lease_continuity_lost() && work.HoldsRealm()) {
    pass.client().Journal("account-first-for-a-lost-lease");
    return SettleLostContinuity(pass, work);
  }
  if (work.ServesProof()) {
    if (StepResult ended = GuardProof(pass, work)) return *std::move(ended);
  }
  if (work.operation().mutating && !dispatch::MayHaveDispatched(work.claim()) &&
      !PlanIsInForce(pass)) {
    pass.client().Journal("retire-a-claim-of-another-plan");
    return RotateBinding(pass);
  }
  if (StepResult waiting = WaitForRetry(pass, work)) return *std::move(waiting);

  pass.client().Journal("look-up-the-job");
  const absl::StatusOr<StoredJob> read =
      pass.client().Get<api::Job>(pass.metadata().namespace_(), work.claim().job_name());
  if (!read.ok() && !api::IsNotFound(read.status())) return PassResult::Error(read.status());
  // A reading that holds the realm is followed to its end, as after any other edit.
  const bool may_be_dropped = work.operation().read_only && !work.HoldsRealm();
  if (read.ok() && pass.spec().suspend() && may_be_dropped) {
    pass.client().Journal("drop-a-suspended-reading");
    return SuspendClaim(pass);
  }
  pass.client().Journal("evaluate-the-job");
  const rules::JobEvaluation evaluation = dispatch::EvaluateJob(
      rules::Family::kSchema, pass.metadata(), work.claim(), read.ok() ? &**read : nullptr);
  switch (evaluation.verdict) {
    case rules::JobVerdict::kDispatch:
      if (work.ServesProof() && UserSettledProof(pass)) return DropSettledReading(pass);
      return dispatch::Dispatch(work, pass.context());
    case rules::JobVerdict::kUnaccounted:
      if (evaluation.cause == rules::JobCause::kMissing) {
        if (StepResult ended = AwaitJob(pass, work)) return *std::move(ended);
      }
      dispatch::JournalJobMismatch(evaluation.cause, pass.operation().mutating, pass.client());
      return LoseAccount(pass, work,
                         "the claim's Job is missing, was replaced or has a different owner");
    case rules::JobVerdict::kRetry:
      dispatch::JournalJobMismatch(evaluation.cause, pass.operation().mutating, pass.client());
      return read.ok() && work.MayHaveCreated(**read)
                 ? GiveUpReading(pass, work, **read, kNotItsJob)
                 : RetryReading(pass, nullptr, kNotItsJob);
    case rules::JobVerdict::kAdopt:
      return Supervise(pass, work, *read, true);
    case rules::JobVerdict::kSupervise:
      break;
  }
  return Supervise(pass, work, *read, false);
}

}  // namespace lifecycle::schema

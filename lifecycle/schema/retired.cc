#include "lifecycle/schema/retired.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/status/statusor.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/dispatch/evidence.h"
#include "lifecycle/dispatch/job_match.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/job_claim.h"
#include "lifecycle/rules/retired_job_rule.h"
#include "lifecycle/schema/approvals.h"
#include "lifecycle/schema/claim_work.h"
#include "lifecycle/schema/discard.h"

namespace lifecycle::schema {
namespace {

using dispatch::StepResult;
using StoredJob = api::Stored<api::Job>;

api::PendingBindingRetirement OpenRetirement(const Pass& pass) {
  return api::RetirementOf(pass.status());
}

void RemoveJob(api::PtahSchemaStatus& next) {
  next.mutable_pending_binding_retirement()->clear_job();
  if (!next.pending_binding_retirement().has_plan()) next.clear_pending_binding_retirement();
}

void RemovePlan(api::PtahSchemaStatus& next) {
  next.mutable_pending_binding_retirement()->clear_plan();
  if (!next.pending_binding_retirement().has_job()) next.clear_pending_binding_retirement();
}

// Reads a Job. Returns nullopt for NotFound.
absl::StatusOr<std::optional<StoredJob>> ReadJob(Pass& pass, const std::string& name) {
  absl::StatusOr<StoredJob> read = pass.client().Get<api::Job>(pass.metadata().namespace_(), name);
  if (read.ok()) return std::optional<StoredJob>(*std::move(read));
  if (api::IsNotFound(read.status())) return std::optional<StoredJob>();
  return read.status();
}

// Removes the finalizer unless a claim, proof or release needs it. A retirement record does not.
absl::Status RemoveIdleFinalizer(Pass& pass) {
  const bool needed = pass.claim() != nullptr || pass.proof() != nullptr || !pass.HasFinalizer() ||
                      pass.status().has_pending_lock_release();
  return needed ? absl::OkStatus() : pass.RemoveFinalizer();
}

// sweep-the-retired-plan. After a crash before the status write, the next pass sweeps again.
PassResult RetirePlan(Pass& pass) {
  pass.client().Journal("sweep-the-retired-plan");
  RETURN_IF_ERROR(SweepApprovals(pass, OpenRetirement(pass).plan()));
  RETURN_IF_ERROR(pass.WriteStatus(RemovePlan));
  return NowOr(RemoveIdleFinalizer(pass));
}

// Returns true if a Pod of the deleted or replaced Job may still read the database.
absl::StatusOr<bool> PodsMayStillRead(Pass& pass) {
  const api::RetiredJob job = OpenRetirement(pass).job();
  ASSIGN_OR_RETURN(const auto pods, dispatch::PodsOf(pass.client(), {pass.metadata().namespace_(),
                                                                     job.name(), job.uid()}));
  return std::any_of(pods.begin(), pods.end(), [&](const auto& pod) {
    return dispatch::MayStillRead(*pod, pass.timing(), pass.NowMs());
  });
}

// find-the-retired-reading, retired-reading-found
PassResult RecordUidOfReading(Pass& pass, const std::string& uid) {
  pass.client().Journal("find-the-retired-reading");
  return NowOr(pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    next.mutable_active_operation()->set_job_uid(uid);
    next.mutable_pending_binding_retirement()->mutable_job()->set_uid(uid);
  }));
}

// wait-for-the-retired-reading. The renewal affects only the requeue time; the claim is dropped
// later whether or not it lost the Lease.
PassResult WaitForReading(Pass& pass) {
  pass.client().Journal("wait-for-the-retired-reading");
  ClaimWork work(pass);
  if (work.HoldsRealm()) {
    if (StepResult ended = dispatch::TakeRealm(work, pass.context())) return *std::move(ended);
  }
  return PassResult::After(pass.timing().supervision_poll_ms);
}

// clear-the-retired-reading, retired-reading-ended
PassResult DropReading(Pass& pass) {
  pass.client().Journal("clear-the-retired-reading");
  RETURN_IF_ERROR(pass.RetireClaim(rules::Disposition::kDiscard,
                                   [](api::PtahSchemaStatus& next) { RemoveJob(next); }));
  return NowOr(pass.HandBack());
}

// finish-the-retired-job for a read-only claim from before the rotation.
PassResult WorkOffReading(Pass& pass) {
  pass.client().Journal("finish-the-retired-job");
  ASSIGN_OR_RETURN(std::optional<StoredJob> job, ReadJob(pass, OpenRetirement(pass).job().name()));
  rules::RetiredReadOnlyFacts facts = {.job_found = job.has_value(),
                                       .uid_known = !OpenRetirement(pass).job().uid().empty()};
  if (job) {
    facts.matches =
        dispatch::MatchRetiredReading(rules::JobMatchCaller::kRotationCleanup, pass.schema(), **job)
            .ok();
  }
  if (job && ClaimWork(pass).MayHaveCreated(**job)) {
    ASSIGN_OR_RETURN(const bool over,
                     dispatch::ReadingIsOver(pass.client(), **job, pass.timing(), pass.NowMs()));
    facts.not_stopped = !over;
  } else {
    ASSIGN_OR_RETURN(const bool left, PodsMayStillRead(pass));
    facts.not_stopped = left;
  }
  switch (rules::DecideRetiredReadOnly(facts)) {
    case rules::RetiredReadOnlyAction::kRecordUid:
      return RecordUidOfReading(pass, (*job)->metadata().uid());
    case rules::RetiredReadOnlyAction::kWait:
      return WaitForReading(pass);
    case rules::RetiredReadOnlyAction::kTtlThenDrop: {
      // A Job that never became terminal gets no TTL.
      if (!dispatch::EndOf(**job).terminal) break;
      pass.client().Journal("clean-up-the-retired-reading");
      RETURN_IF_ERROR(SetCleanupTtl(pass, *job));
      break;
    }
    case rules::RetiredReadOnlyAction::kDrop:
    case rules::RetiredReadOnlyAction::kError:
      break;
  }
  return DropReading(pass);
}

// stray-retirement-dropped: no claim or proof refers to the retired Job, so no cleanup is possible.
PassResult RemoveRecord(Pass& pass) {
  pass.client().Journal("drop-a-stray-retirement");
  RETURN_IF_ERROR(pass.WriteStatus(
      [](api::PtahSchemaStatus& next) { next.clear_pending_binding_retirement(); }));
  return NowOr(RemoveIdleFinalizer(pass));
}

bool RetirementNamesReading(const Pass& pass) {
  return pass.claim() != nullptr && pass.operation().read_only && OpenRetirement(pass).has_job() &&
         OpenRetirement(pass).job().operation() == pass.claim()->type() &&
         OpenRetirement(pass).job().name() == pass.claim()->job_name();
}

rules::RetiredApplyJob EvaluateRetiredApply(const Pass& pass, const std::optional<StoredJob>& job) {
  if (!job) return rules::RetiredApplyJob::kMissing;
  if (!dispatch::MatchRetiredApply(rules::JobMatchCaller::kRotationCleanup, pass.schema(), **job)
           .ok()) {
    return rules::RetiredApplyJob::kNoMatch;
  }
  if ((*job)->spec().has_ttl_seconds_after_finished()) return rules::RetiredApplyJob::kTtlSet;
  return dispatch::EndOf(**job).terminal ? rules::RetiredApplyJob::kTerminal
                                         : rules::RetiredApplyJob::kNotTerminal;
}

}  // namespace

StepResult WorkOffRetirement(Pass& pass) {
  if (OpenRetirement(pass).has_plan()) return RetirePlan(pass);
  if (RetirementNamesReading(pass)) return WorkOffReading(pass);
  if (!RetirementNamesApply(pass)) return RemoveRecord(pass);
  pass.client().Journal("prove-during-a-retirement");
  return std::nullopt;
}

bool RetirementNamesApply(const Pass& pass) {
  return pass.claim() == nullptr && pass.proof() != nullptr && OpenRetirement(pass).has_job() &&
         OpenRetirement(pass).job().operation() == api::operation::kApply &&
         OpenRetirement(pass).job().name() == pass.proof()->apply_job_name();
}

absl::Status WorkOffRetiredApply(Pass& pass, bool pods_running) {
  const bool uid_known = !pass.proof()->apply_job_uid().empty();
  pass.client().Journal(uid_known ? "clear-the-retired-apply" : "find-the-retired-apply");
  ASSIGN_OR_RETURN(std::optional<StoredJob> job, ReadJob(pass, pass.proof()->apply_job_name()));
  if (job && (*job)->spec().has_ttl_seconds_after_finished()) pass.NoteCleanup(**job);
  const int64_t horizon_ms = pass.proof()->observe_after_ms();
  switch (rules::DecideRetiredApply({.uid_known = uid_known,
                                     .pods_running = pods_running,
                                     .job = EvaluateRetiredApply(pass, job),
                                     .observe_after_reached = horizon_ms <= pass.NowMs()})) {
    case rules::RetiredApplyAction::kRecordUid: {
      const std::string& uid = (*job)->metadata().uid();
      return pass.WriteStatus([&](api::PtahSchemaStatus& next) {
        next.mutable_pending_observation()->set_apply_job_uid(uid);
        if (!next.has_pending_binding_retirement()) return;
        next.mutable_pending_binding_retirement()->mutable_job()->set_uid(uid);
      });
    }
    case rules::RetiredApplyAction::kWait:
      return absl::OkStatus();
    case rules::RetiredApplyAction::kTtlThenClear: {
      RETURN_IF_ERROR(SetCleanupTtl(pass, *job));
      break;
    }
    case rules::RetiredApplyAction::kClear:
      break;
  }
  if (pass.status().has_pending_binding_retirement()) return pass.WriteStatus(RemoveJob);
  return pass.WriteStatus([&](api::PtahSchemaStatus& next) {
    pass.SetCondition(api::condition::kReady, false, api::reason::kExecutionBindingChanged, "",
                      next);
  });
}

PassResult EndReadingBeforeRotation(Pass& pass) {
  ClaimWork work(pass);
  ASSIGN_OR_RETURN(std::optional<StoredJob> job, ReadJob(pass, work.claim().job_name()));
  const std::string& recorded = work.claim().job_uid();
  const bool own = job && work.MayHaveCreated(**job);
  bool over = true;
  if (own) {
    ASSIGN_OR_RETURN(over,
                     dispatch::ReadingIsOver(pass.client(), **job, pass.timing(), pass.NowMs()));
  } else if (!recorded.empty()) {
    ASSIGN_OR_RETURN(const bool reads, work.MayStillRead());
    over = !reads;
  }
  if (!over) return WaitForReading(pass);
  const dispatch::ClaimContext claimed = {.family = rules::Family::kSchema,
                                          .owner = work.metadata(),
                                          .claim = work.claim(),
                                          .binding = work.binding(),
                                          .plan = work.plan_record()};
  if (own && !recorded.empty() && dispatch::EndOf(**job).terminal &&
      dispatch::MatchJobEnvelope(rules::JobMatchCaller::kInputsMoved, claimed, **job).ok()) {
    RETURN_IF_ERROR(SetCleanupTtl(pass, *job));
  }
  return DiscardReading(pass, "the execution binding changed");
}

}  // namespace lifecycle::schema

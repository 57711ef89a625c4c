#include "lifecycle/schema/pass.h"

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/fence.h"
#include "lifecycle/dispatch/finalizer.h"
#include "lifecycle/dispatch/left_behind.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/retire.h"
#include "lifecycle/dispatch/stall.h"

namespace lifecycle::schema {
namespace {

int64_t OrDefault(int64_t seconds, int64_t default_ms) {
  return seconds > 0 ? seconds * 1000 : default_ms;
}

// Returns the name of the Job that status tracks for cleanup, or an empty string if no such Job can
// exist.
std::string TrackedJob(const api::PtahSchemaStatus& status) {
  if (status.has_active_operation()) {
    const api::ActiveOperation& claim = status.active_operation();
    return dispatch::MayHaveSentCreate(claim) ? claim.job_name() : "";
  }
  const api::RetiredJob retired = api::RetirementOf(status).job();
  return !retired.uid().empty() || status.has_pending_observation() ? retired.name() : "";
}

}  // namespace

api::Key Pass::key() const {
  return api::Key{api::Kind::kPtahSchema, metadata().namespace_(), metadata().name()};
}

bool Pass::HasFinalizer() const {
  return dispatch::HasFinalizer(metadata(), api::kSchemaFinalizer);
}

int64_t Pass::NowMs() {
  if (!now_ms_) now_ms_ = client().WallMs();
  return *now_ms_;
}

int64_t Pass::IntervalMs() const {
  return OrDefault(spec().interval_seconds(), timing().default_interval_ms);
}
int64_t Pass::RetryMs() const {
  return OrDefault(spec().execution().failure_retry_interval_seconds(),
                   timing().default_failure_retry_ms);
}
int64_t Pass::WindowMs() const {
  return OrDefault(spec().execution().active_deadline_seconds(), timing().default_apply_window_ms);
}

absl::Status Pass::Store(api::PtahSchema next, api::Subresource subresource, api::Site site) {
  if (subresource == api::Subresource::kStatus) {
    ClearOutdatedConditions(*next.mutable_status());
    dispatch::EndStallOnProgress(status(), *next.mutable_status());
    ReportDroppedJob(next.status());
  }
  ASSIGN_OR_RETURN(schema_, client().Patch(schema_, std::move(next), subresource, site));
  return absl::OkStatus();
}

void Pass::NoteCleanup(const api::Job& job) { cleaned_job_ = job.metadata().name(); }

void Pass::ReportDroppedJob(const api::PtahSchemaStatus& next) {
  const std::string name = TrackedJob(status());
  const bool dropped = !name.empty() && name != next.active_operation().job_name() &&
                       name != api::RetirementOf(next).job().name();
  const bool is_collected = name == cleaned_job_ || metadata().deletion_timestamp_ms() != 0;
  if (dropped && !is_collected) dispatch::ReportJobLeftBehind(name, key(), client());
}

void Pass::ClearOutdatedConditions(api::PtahSchemaStatus& next) {
  const std::string& phase = next.phase();
  const bool proving = next.has_pending_observation();
  const bool open = proving || next.has_plan();
  const bool halted = phase == api::phase::kBlocked || phase == api::phase::kFailed ||
                      phase == api::phase::kSuspended;
  const std::string& reading = next.active_operation().type();
  const bool failed = phase == api::phase::kFailed;
  // resolve-a-new-generation: no reading has compared the new spec with the database.
  const bool is_new_spec = next.observed_generation() != status().observed_generation();
  const struct {
    const char* type;
    bool holds;
  } shown[] = {
      {api::condition::kArtifactVerified, next.source().verified()},
      {api::condition::kArtifactResolved, !failed || reading != api::operation::kResolve},
      {api::condition::kDatabaseReachable,
       !failed || (reading != api::operation::kObserve && reading != api::operation::kPlan)},
      {api::condition::kApplying, next.active_operation().type() == api::operation::kApply},
      {api::condition::kSuspended, phase == api::phase::kSuspended},
      {api::condition::kApprovalRequired, phase == api::phase::kAwaitingApproval},
      {api::condition::kPlanReady, next.has_plan()},
      {api::condition::kInSync, !open && !is_new_spec},
      {api::condition::kReady, !open && !halted && !is_new_spec},
      {api::condition::kReconciliationFailed,
       phase == api::phase::kFailed || proving || next.has_active_operation()},
  };
  for (const auto& [type, holds] : shown) {
    if (!holds && dispatch::IsTrue(next.conditions(), type)) {
      SetCondition(type, false, phase, "", next);
    }
  }
}

absl::Status Pass::WriteStatus(StatusEdit edit, api::Site site) {
  api::PtahSchema next = dispatch::StatusAlone(*schema_);
  edit(*next.mutable_status());
  return Store(std::move(next), api::Subresource::kStatus, site);
}

absl::Status Pass::WriteMetadata(MetadataEdit edit, api::Site site) {
  api::PtahSchema next = *schema_;
  edit(*next.mutable_metadata());
  return Store(std::move(next), api::Subresource::kMain, site);
}

absl::Status Pass::RetireClaim(rules::Disposition disposition, StatusEdit edit, api::Site site) {
  client().Journal("retire-claims-in-one-place");
  const api::ActiveOperation& before = status().active_operation();
  if (disposition == rules::Disposition::kDiscard && operation().mutating &&
      dispatch::MayHaveDispatched(before)) {
    return absl::FailedPreconditionError(
        "cannot discard a mutating claim that may have dispatched");
  }
  api::PtahSchema next = dispatch::StatusAlone(*schema_);
  api::PtahSchemaStatus& after = *next.mutable_status();
  edit(after);
  after.clear_active_operation();
  dispatch::RemoveCondition(api::condition::kWaitingForLease, *after.mutable_conditions());
  if (after.has_pending_observation()) client().Journal("release-after-the-proof");
  const std::optional<api::PendingLockRelease> owed =
      dispatch::OwedRelease({.family = rules::Family::kSchema,
                             .claim = before,
                             .proof = proof(),
                             .ends_proof = proof() != nullptr && !after.has_pending_observation(),
                             .disposition = disposition});
  if (owed) client().Journal("stage-the-release-with-the-claim");
  if (!owed && !after.has_pending_observation() && !before.lease_epoch().empty()) {
    dispatch::ReportLeaseLeftToExpire(before.coordination_digest(), key(), client());
  }
  RETURN_IF_ERROR(dispatch::StageRelease(owed, after));
  return Store(std::move(next), api::Subresource::kStatus, site);
}

absl::Status Pass::ShowLeaseWait(bool waiting, absl::string_view coordination_digest) {
  if (waiting == dispatch::IsTrue(status().conditions(), api::condition::kWaitingForLease)) {
    return absl::OkStatus();
  }
  return WriteStatus([&](api::PtahSchemaStatus& next) {
    dispatch::SetLeaseWait({.waiting = waiting,
                            .coordination_digest = coordination_digest,
                            .generation = metadata().generation(),
                            .now_ms = NowMs()},
                           *next.mutable_conditions());
  });
}

absl::Status Pass::StartNextAttempt(StatusEdit edit, api::Site site) {
  const api::ActiveOperation& before = status().active_operation();
  if (!operation().read_only) {
    return absl::FailedPreconditionError("cannot retry a claim that is not read-only");
  }
  api::PtahSchema next = dispatch::StatusAlone(*schema_);
  api::PtahSchemaStatus& after = *next.mutable_status();
  edit(after);
  api::ActiveOperation& claim = *after.mutable_active_operation();
  dispatch::MakeNextAttempt(rules::Family::kSchema, metadata(), claim);
  const std::optional<api::PendingLockRelease> owed =
      dispatch::OwedRelease({.family = rules::Family::kSchema,
                             .claim = before,
                             .proof = proof(),
                             .disposition = rules::Disposition::kDiscard});
  if (owed) dispatch::ExpectLease(before.lease_duration_seconds(), claim);
  RETURN_IF_ERROR(dispatch::StageRelease(owed, after));
  return Store(std::move(next), api::Subresource::kStatus, site);
}

void Pass::ReportAbandonedProof(absl::string_view why) {
  client().Journal("announce-an-abandoned-proof");
  client().Event(
      key(), true, api::event::kProofAbandoned,
      absl::StrCat("the effect of an Apply stays unverified, because ", why, ": outcome ",
                   proof()->outcome(), ", Job ", proof()->apply_job_name(), ", plan ",
                   proof()->plan().name(), ", database ", proof()->plan().target_identity_digest(),
                   ", operation ", proof()->apply_operation_id()));
}

absl::Status Pass::AbandonProof(api::Site site) {
  ReportAbandonedProof("the schema is being deleted");
  api::PtahSchema next = dispatch::StatusAlone(*schema_);
  api::PtahSchemaStatus& after = *next.mutable_status();
  after.clear_pending_observation();
  RETURN_IF_ERROR(dispatch::StageRelease(dispatch::ReleaseOfProof(*proof()), after));
  return Store(std::move(next), api::Subresource::kStatus, site);
}

void Pass::SetCondition(const char* type, bool value, absl::string_view reason,
                        absl::string_view message, api::PtahSchemaStatus& next) {
  dispatch::SetCondition({.type = type,
                          .status = value,
                          .reason = reason,
                          .message = message,
                          .generation = metadata().generation(),
                          .now_ms = NowMs()},
                         *next.mutable_conditions());
}

absl::Status Pass::HandBack() {
  absl::Status released = PerformRelease();
  if (!released.ok() || proof() != nullptr || claim() != nullptr || !HasFinalizer()) {
    return released;
  }
  return RemoveFinalizer();
}

absl::Status Pass::PerformRelease() { return dispatch::PerformRelease(context_, schema_); }

absl::Status Pass::RemoveFinalizer() {
  RETURN_IF_ERROR(Reread());
  if (claim() != nullptr || proof() != nullptr || status().has_pending_lock_release()) {
    return absl::FailedPreconditionError(
        "cannot remove the finalizer while a claim, proof or release is pending");
  }
  RETURN_IF_ERROR(dispatch::CheckNoOwnedApply(metadata(), context()));
  return WriteMetadata(
      [](api::ObjectMeta& next) { dispatch::DropFinalizer(api::kSchemaFinalizer, next); });
}

absl::Status Pass::Reread() {
  ASSIGN_OR_RETURN(schema_,
                   client().Get<api::PtahSchema>(metadata().namespace_(), metadata().name()));
  return dispatch::FencePass(*schema_, context_);
}

PassResult Pass::End(PassResult ended) const {
  const bool is_idle = claim() == nullptr && proof() == nullptr &&
                       !status().has_pending_lock_release() &&
                       metadata().deletion_timestamp_ms() == 0;
  return dispatch::EndPass(std::move(ended), schema_, is_idle, context_);
}

}  // namespace lifecycle::schema

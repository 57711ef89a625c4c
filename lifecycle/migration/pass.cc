#include "lifecycle/migration/pass.h"

#include "base/status_macros.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/finalizer.h"
#include "lifecycle/dispatch/left_behind.h"
#include "lifecycle/dispatch/realm.h"
#include "lifecycle/dispatch/retire.h"
#include "lifecycle/dispatch/stall.h"

namespace lifecycle::migration {
namespace {

int64_t SecondsOr(int64_t declared_seconds, int64_t default_ms) {
  return declared_seconds > 0 ? declared_seconds * 1000 : default_ms;
}

}  // namespace

api::Key Pass::key() const {
  return api::Key{api::Kind::kPtahMigration, metadata().namespace_(), metadata().name()};
}

int64_t Pass::NowMs() {
  if (!now_ms_) now_ms_ = client().WallMs();
  return *now_ms_;
}

absl::Status Pass::WriteStatus(absl::FunctionRef<void(api::PtahMigrationStatus&)> edit,
                               api::Site site) {
  api::PtahMigration next = dispatch::StatusAlone(*resource_);
  edit(*next.mutable_status());
  dispatch::EndStallOnProgress(status(), *next.mutable_status());
  ReportDroppedJob(next.status());
  ASSIGN_OR_RETURN(resource_,
                   client().Patch(resource_, std::move(next), api::Subresource::kStatus, site));
  return absl::OkStatus();
}

void Pass::NoteCleanup(const api::Job& job) { cleaned_job_ = job.metadata().name(); }

void Pass::ReportDroppedJob(const api::PtahMigrationStatus& next) {
  const std::string& name = claim().job_name();
  const bool dropped = has_claim() && name != next.active_operation().job_name();
  const bool is_collected = name == cleaned_job_ || metadata().deletion_timestamp_ms() != 0;
  if (dropped && !is_collected && dispatch::MayHaveSentCreate(claim())) {
    dispatch::ReportJobLeftBehind(name, key(), client());
  }
}

absl::Status Pass::WriteMetadata(absl::FunctionRef<void(api::ObjectMeta&)> edit, api::Site site) {
  api::PtahMigration next = *resource_;
  edit(*next.mutable_metadata());
  ASSIGN_OR_RETURN(resource_,
                   client().Patch(resource_, std::move(next), api::Subresource::kMain, site));
  return absl::OkStatus();
}

absl::Status Pass::ReadAgain() {
  ASSIGN_OR_RETURN(resource_,
                   client().Get<api::PtahMigration>(metadata().namespace_(), metadata().name()));
  return absl::OkStatus();
}

bool Pass::HasFinalizer() const {
  return dispatch::HasFinalizer(metadata(), api::kMigrationFinalizer);
}

absl::Status Pass::AddFinalizer(api::Site site) {
  return WriteMetadata(
      [](api::ObjectMeta& metadata) { metadata.add_finalizers(api::kMigrationFinalizer); }, site);
}

absl::Status Pass::RemoveFinalizer(api::Site site) {
  if (has_claim() || status().has_pending_lock_release()) {
    return absl::FailedPreconditionError(
        "cannot remove the finalizer while a claim or release is pending");
  }
  RETURN_IF_ERROR(dispatch::CheckNoOwnedApply(metadata(), context()));
  return WriteMetadata(
      [](api::ObjectMeta& next) { dispatch::DropFinalizer(api::kMigrationFinalizer, next); }, site);
}

absl::Status Pass::PerformRelease() { return dispatch::PerformRelease(context_, resource_); }

int64_t Pass::IntervalMs() const {
  return SecondsOr(spec().interval_seconds(), timing().default_interval_ms);
}

int64_t Pass::FailureRetryMs() const {
  return SecondsOr(spec().execution().failure_retry_interval_seconds(),
                   timing().default_failure_retry_ms);
}

int64_t Pass::ApplyWindowMs() const {
  return SecondsOr(spec().execution().active_deadline_seconds(), timing().default_apply_window_ms);
}

void Pass::Event(bool warning, absl::string_view reason, absl::string_view message) {
  client().Event(key(), warning, reason, message);
}

api::PassResult Pass::End(api::PassResult ended) const {
  const bool is_idle = !has_claim() && !status().has_pending_lock_release() &&
                       metadata().deletion_timestamp_ms() == 0;
  return dispatch::EndPass(std::move(ended), resource_, is_idle, context_);
}

absl::Status Pass::WriteClaim(dispatch::ClaimEdit edit, api::Site site) {
  return WriteStatus(
      [&](api::PtahMigrationStatus& status) { edit(*status.mutable_active_operation()); }, site);
}

absl::Status Pass::ShowLeaseWait(bool waiting) {
  if (waiting == dispatch::IsTrue(status().conditions(), api::condition::kWaitingForLease)) {
    return absl::OkStatus();
  }
  const int64_t now_ms = NowMs();
  return WriteStatus([&](api::PtahMigrationStatus& next) {
    dispatch::SetLeaseWait({.waiting = waiting,
                            .coordination_digest = claim().coordination_digest(),
                            .generation = metadata().generation(),
                            .now_ms = now_ms},
                           *next.mutable_conditions());
  });
}

}  // namespace lifecycle::migration

// See: lifecycle/api/migration.proto.

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "model/checks/sampled/content.h"
#include "model/guarantees/authorization.h"
#include "model/passes/check_context.h"

namespace model::sampled {
namespace {

class MigrationWrite {
 public:
  MigrationWrite(const CheckContext& context, Fields& fields)
      : context_(context),
        fields_(fields),
        spec_(context.after.migration->spec()),
        was_(context.before.migration->status()),
        is_(context.after.migration->status()) {}

  void Check() {
    if (Has(Write::kClaimWritten)) Claim();
    if (is_.phase() != was_.phase()) Phase();
    if (Has(Write::kRunAccounted) && RetiresApply(context_)) Run();
    if (was_.has_active_operation() && !is_.has_active_operation()) Retirement();
    if (Has(Write::kMigrationPlanRecorded)) {
      const std::string& policy = spec_.policy().apply();
      const bool needs_approval =
          policy.empty() || policy == "OnApproval" ||
          (policy == "Always" && guarantees::HasUnconfirmedSuccess(context_.after));
      PhaseIs(needs_approval ? api::phase::kAwaitingApproval : api::phase::kPlanning);
    }
    if (Has(Write::kRunAcknowledged) || (Has(Write::kMigrationBindingRotated) && was_.has_plan()))
      PhaseIs(api::phase::kPending);
    if (was_.has_unresolved_run() && !is_.has_unresolved_run()) {
      fields_.CopiedByName(is_.resolved_run(), was_.unresolved_run());
      IsNow("resolvedAt", is_.resolved_run().resolved_at_ms());
      fields_.Expect("resolution",
                     is_.resolved_run().resolution() == (was_.has_active_operation()
                                                             ? api::resolution::kHistoryRead
                                                             : api::resolution::kAcknowledged));
    }
    if (!was_.has_unresolved_run() && is_.has_unresolved_run()) {
      BlockedBy(api::reason::kApplyOutcomeUnknown);
      fields_.Expect("Blocked's message",
                     absl::StrContains(Shown(api::condition::kBlocked).message(),
                                       is_.unresolved_run().operation_id()));
    }
    Shows(api::condition::kArtifactVerified, !is_.verification_policy_digest().empty());
  }

 private:
  bool Has(Write write) const { return context_.write.writes.Has(write); }
  const api::Condition& Shown(const char* type) const {
    return ConditionOf(is_.conditions(), type);
  }
  void Shows(const char* type, bool value) {
    fields_.Expect(type, IsTrue(is_.conditions(), type) == value);
  }
  void IsNow(const char* name, int64_t at_ms) { fields_.Pin(name, at_ms, context_.WallMs()); }
  void PhaseIs(const char* phase) { fields_.Expect("phase", is_.phase() == phase); }
  void RunMessage(bool correct) {
    fields_.Expect("lastRun.message: " + is_.last_run().message(), correct);
  }
  void BlockedBy(absl::string_view reason) {
    PhaseIs(api::phase::kBlocked);
    fields_.Pin("Blocked's reason", Shown(api::condition::kBlocked).reason(), reason);
    fields_.Pin("Ready's reason", Shown(api::condition::kReady).reason(), reason);
  }

  void Claim() {
    const api::ActiveOperation& claim = is_.active_operation();
    Shows(api::condition::kProgressing, true);
    // A refresh keeps Ready. For a new generation, status-is-true says whether it may stay.
    if (is_.observed_generation() == was_.observed_generation())
      Shows(api::condition::kReady, IsTrue(was_.conditions(), api::condition::kReady));
    if (claim.type() != api::operation::kResolve) fields_.Copied(claim, is_, "source=artifact");
    if (IsApply(claim))
      fields_.Copied(claim, is_,
                     "plan_ref=plan target_identity_digest=history.target_identity_digest");
  }

  void Phase() {
    // status-is-true and conditions-are-accurate judge it in the other phases.
    if (is_.phase() == api::phase::kBlocked) Shows(api::condition::kBlocked, true);
    if (is_.phase() == api::phase::kFailed)
      fields_.Expect("Ready's message", !Shown(api::condition::kReady).message().empty());
    if (is_.phase() == api::phase::kSuspended)
      fields_.Expect("nextReconciliationTime", is_.next_reconciliation_time_ms() == 0);
  }

  void Run() {
    const api::RunRecord& run = is_.last_run();
    const api::ActiveOperation& claim = was_.active_operation();
    fields_.Copied(run, claim,
                   claim.job_uid().empty() ? "started_at_ms" : "started_at_ms job_name job_uid");
    fields_.Expect("lastRun.jobName",
                   run.job_name() == (run.job_uid().empty() ? "" : claim.job_name()));
    IsNow("finishedAt", run.finished_at_ms());
    CheckDispatcher(context_, run.dispatched_by(), fields_);
    if (is_.unresolved_run().operation_id() != claim.id()) {
      return PhaseIs(api::phase::kVerifyingHistory);
    }
    fields_.CopiedByName(is_.unresolved_run(), run);
    fields_.Copied(is_.unresolved_run(), claim, "plan_ref");
    fields_.Expect("recordedAt", is_.unresolved_run().recorded_at_ms() != 0);
    const int64_t until_ms = is_.unresolved_run().may_write_until_ms();
    const int64_t deadline_ms =
        claim.execution_not_after_ms() + 1000 * claim.termination_grace_period_seconds();
    fields_.Expect("mayWriteUntil", until_ms == 0 || until_ms == deadline_ms);
    RunMessage(!run.message().empty());
  }

  void Retirement() {
    if (!context_.trace.read_result) return;
    const std::optional<api::FramePayload> frame =
        IntactFrame(context_.world, context_.before.claim);
    if (!frame) return;
    const std::string& type = was_.active_operation().type();
    if (IsAccount(context_)) {
      fields_.Copied(is_.last_run(), *frame, "applied_versions=migration_run.applied");
      RunMessage(absl::StrContains(is_.last_run().message(), frame->error().message()));
    }
    if (frame->error().code() == api::error_code::kVerificationRefused)
      BlockedBy(frame->error().code());
    if (frame->has_error() || HadFailedJob(context_)) return;
    if (type == api::operation::kResolve) {
      fields_.Copied(is_.artifact(), *frame, "resolved_reference digest=resolved_digest");
      fields_.CopiedByName(is_.artifact(), spec_.artifact());
      PhaseIs(api::phase::kVerifying);
    }
    if (type == api::operation::kVerify) PhaseIs(api::phase::kReading);
    if (type == api::operation::kHistory) return History(*frame);
    if (type != api::operation::kApply) fields_.CopiedByName(is_, was_.active_operation());
  }

  // wait-for-an-unresolved-runs-executor.
  bool ExecutorMayWrite() const {
    const api::UnresolvedRun& run = was_.unresolved_run();
    if (run.may_write_until_ms() <= context_.WallMs()) return false;
    const std::string& space = context_.trace.resource.namespace_;
    const api::Job* job = context_.world.Get<api::Job>(space, run.job_name());
    return job == nullptr || !IsTerminal(*job) ||
           !EndIsSeen(context_.world, space, run.job_name(), run.job_uid());
  }

  // classify-the-history.
  void History(const api::FramePayload& frame) {
    const api::MigrationHistoryReport& report = frame.migration_history();
    fields_.CopiedByName(is_.history(), report);
    fields_.CopiedByName(is_.history(), frame);
    fields_.Expect("pendingCount", is_.history().pending_count() == report.pending_size());
    IsNow("observedAt", is_.history().observed_at_ms());
    fields_.Expect("plan", is_.phase() == api::phase::kPlanning || !is_.has_plan());
    if (report.dirty()) return BlockedBy(api::reason::kHistoryDirty);
    if (!report.modified_versions().empty()) return BlockedBy(api::reason::kHistoryModified);
    if (!report.out_of_order_versions().empty()) return BlockedBy(api::reason::kHistoryOutOfOrder);
    const bool settles =
        report.pending().empty() &&
        was_.unresolved_run().target_identity_digest() == frame.target_identity_digest();
    if (was_.has_unresolved_run() && !settles) return BlockedBy(api::reason::kApplyOutcomeUnknown);
    if (!report.missing_versions().empty()) return BlockedBy(api::reason::kHistoryAhead);
    // This obstacle ends by itself, so it is shown last.
    if (was_.has_unresolved_run() && ExecutorMayWrite())
      return BlockedBy(api::reason::kApplyOutcomeUnknown);
    PhaseIs(report.pending().empty() ? api::phase::kInSync : api::phase::kPlanning);
  }

  const CheckContext& context_;
  Fields& fields_;
  const api::PtahMigrationSpec& spec_;
  const api::PtahMigrationStatus& was_;
  const api::PtahMigrationStatus& is_;
};

}  // namespace

void CheckMigrationStatus(const CheckContext& context, Fields& fields) {
  MigrationWrite(context, fields).Check();
}

}  // namespace model::sampled

#include "lifecycle/migration/status.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/lingering_pods.h"
#include "lifecycle/dispatch/unconfirmed_apply.h"

namespace lifecycle::migration {
namespace {

// Informational condition reasons.
constexpr char kWorking[] = "OperationInFlight";
constexpr char kIdle[] = "NoOperation";
constexpr char kPlanPublished[] = "PlanPublished";
constexpr char kNoPlanWaiting[] = "NoPlanWaiting";
constexpr char kHistoryCurrent[] = "HistoryCurrent";
constexpr char kOperationFailed[] = "OperationFailed";
constexpr char kNotBlocked[] = "NotBlocked";
constexpr char kDeletionDelayed[] = "DeletionDelayed";

constexpr char kDeletionDelayedMessage[] =
    "the deletion waits until the executor of the unresolved run has stopped, at the latest until "
    "the run's mayWriteUntil";

void SetReady(bool ready, absl::string_view reason, const Moment& moment,
              api::PtahMigrationStatus& status) {
  SetCondition(api::condition::kReady, ready, reason, "", moment, status);
}

// Keeps Ready unchanged during a routine refresh, and sets it to False in other phases.
void ClearReadyUnlessRoutine(absl::string_view phase, const Moment& moment,
                             api::PtahMigrationStatus& status) {
  for (const char* routine : {api::phase::kPending, api::phase::kResolving, api::phase::kVerifying,
                              api::phase::kReading, api::phase::kInSync}) {
    if (phase == routine) return;
  }
  SetReady(false, phase, moment, status);
}

void SetWorking(bool working, const Moment& moment, api::PtahMigrationStatus& status) {
  SetCondition(api::condition::kProgressing, working, working ? kWorking : kIdle, "", moment,
               status);
}

void SetApprovalRequired(bool required, const Moment& moment, api::PtahMigrationStatus& status) {
  SetCondition(api::condition::kApprovalRequired, required,
               required ? kPlanPublished : kNoPlanWaiting, "", moment, status);
}

void ClearBlocked(const Moment& moment, api::PtahMigrationStatus& status) {
  SetCondition(api::condition::kBlocked, false, kNotBlocked, "", moment, status);
}

std::string AdviceOnUnresolvedRun(absl::string_view what, const api::PtahMigrationStatus& status) {
  return absl::StrCat(what,
                      "; once the executor has stopped, take the database lock, check the "
                      "data, and complete or undo the run's changes. The "
                      "next history reading settles the run if every file is recorded; "
                      "otherwise create a PtahMigrationRunAcknowledgment for ",
                      status.unresolved_run().operation_id());
}

// Returns an empty string unless Blocked is True.
absl::string_view WhyBlocked(const api::PtahMigrationStatus& status) {
  if (!dispatch::IsTrue(status.conditions(), api::condition::kBlocked)) return "";
  return std::ranges::find(status.conditions(), api::condition::kBlocked, &api::Condition::type)
      ->reason();
}

// Returns the type of the reading whose finding Blocked shows, or an empty string.
absl::string_view ReadingThatBlocks(const api::PtahMigrationStatus& status) {
  const absl::string_view reason = WhyBlocked(status);
  if (reason == api::error_code::kVerificationRefused) return api::operation::kVerify;
  const bool is_of_history =
      reason == api::reason::kHistoryDirty || reason == api::reason::kHistoryModified ||
      reason == api::reason::kHistoryOutOfOrder || reason == api::reason::kHistoryAhead;
  return is_of_history ? api::operation::kHistory : "";
}

void BlockOnlyIfUnresolved(const Moment& moment, api::PtahMigrationStatus& status) {
  if (!status.has_unresolved_run()) return ClearBlocked(moment, status);
  if (WhyBlocked(status) == api::reason::kApplyOutcomeUnknown) return;
  SetCondition(api::condition::kBlocked, true, api::reason::kApplyOutcomeUnknown,
               AdviceOnUnresolvedRun("a run is still unresolved", status), moment, status);
}

// Follows a change to another phase than Blocked. A refresh removes no obstacle, so an alert on
// Blocked must not clear (block-while-unresolved, classify-the-history).
void UpdateBlocked(const Moment& moment, api::PtahMigrationStatus& status) {
  if (ReadingThatBlocks(status).empty()) BlockOnlyIfUnresolved(moment, status);
}

}  // namespace

void SetCondition(absl::string_view type, bool value, absl::string_view reason,
                  absl::string_view message, const Moment& moment,
                  api::PtahMigrationStatus& status) {
  dispatch::SetCondition({.type = type,
                          .status = value,
                          .reason = reason,
                          .message = message,
                          .generation = moment.generation,
                          .now_ms = moment.now_ms},
                         *status.mutable_conditions());
}

void ShowObservedGeneration(const Moment& moment, api::PtahMigrationStatus& status) {
  const bool is_new_spec = status.observed_generation() != moment.generation;
  if (is_new_spec && dispatch::IsTrue(status.conditions(), api::condition::kReady))
    SetReady(false, api::phase::kResolving, moment, status);
  status.set_observed_generation(moment.generation);
}

void ShowProgress(const char* phase, const Moment& moment, api::PtahMigrationStatus& status) {
  status.set_phase(phase);
  SetWorking(true, moment, status);
  SetApprovalRequired(false, moment, status);
  ClearReadyUnlessRoutine(phase, moment, status);
  UpdateBlocked(moment, status);
}

void ShowPodTrouble(const dispatch::PodTrouble& trouble, const Moment& moment,
                    api::PtahMigrationStatus& status) {
  SetCondition(api::condition::kProgressing, true,
               trouble.message.empty() ? kWorking : trouble.reason, trouble.message, moment,
               status);
}

void ShowLingeringPod(absl::string_view message, const Moment& moment,
                      api::PtahMigrationStatus& status) {
  SetCondition(api::condition::kProgressing, true,
               message.empty() ? kWorking : dispatch::kPodNotStopped, message, moment, status);
}

void ShowPhase(const char* phase, const Moment& moment, api::PtahMigrationStatus& status) {
  status.set_phase(phase);
  SetWorking(false, moment, status);
  SetApprovalRequired(false, moment, status);
  ClearReadyUnlessRoutine(phase, moment, status);
  UpdateBlocked(moment, status);
}

void ShowBlocked(absl::string_view reason, absl::string_view message, const Moment& moment,
                 api::PtahMigrationStatus& status) {
  status.set_phase(api::phase::kBlocked);
  SetWorking(false, moment, status);
  SetApprovalRequired(false, moment, status);
  SetReady(false, reason, moment, status);
  SetCondition(api::condition::kBlocked, true, reason, message, moment, status);
}

void ShowUnresolved(absl::string_view what, const Moment& moment,
                    api::PtahMigrationStatus& status) {
  ShowBlocked(api::reason::kApplyOutcomeUnknown, AdviceOnUnresolvedRun(what, status), moment,
              status);
}

void EndFindingOf(absl::string_view reading, const Moment& moment,
                  api::PtahMigrationStatus& status) {
  if (ReadingThatBlocks(status) == reading) BlockOnlyIfUnresolved(moment, status);
}

void ShowDelayedDeletion(const Moment& moment, api::PtahMigrationStatus& status) {
  SetCondition(api::condition::kReady, false, kDeletionDelayed, kDeletionDelayedMessage, moment,
               status);
}

bool ShowsDelayedDeletion(const api::PtahMigrationStatus& status) {
  return absl::c_any_of(status.conditions(), [](const api::Condition& condition) {
    return condition.message() == kDeletionDelayedMessage;
  });
}

void ShowSuspended(const Moment& moment, api::PtahMigrationStatus& status) {
  ShowPhase(api::phase::kSuspended, moment, status);
  if (!status.has_unresolved_run()) return;
  SetCondition(api::condition::kReady, false, api::phase::kSuspended,
               "an earlier run is unresolved; resume the migration to settle it", moment, status);
}

void ShowFailed(absl::string_view message, int64_t retry_at_ms, const Moment& moment,
                api::PtahMigrationStatus& status) {
  status.set_phase(api::phase::kFailed);
  status.set_next_reconciliation_time_ms(retry_at_ms);
  SetWorking(false, moment, status);
  SetApprovalRequired(false, moment, status);
  SetCondition(api::condition::kReady, false, kOperationFailed, message, moment, status);
  UpdateBlocked(moment, status);
}

void ShowFailedRun(int64_t retry_at_ms, const Moment& moment, api::PtahMigrationStatus& status) {
  status.set_next_reconciliation_time_ms(retry_at_ms);
  SetCondition(api::condition::kReady, false, kOperationFailed, status.last_run().message(), moment,
               status);
}

void ShowInSync(const Moment& moment, api::PtahMigrationStatus& status) {
  ShowPhase(api::phase::kInSync, moment, status);
  SetReady(true, kHistoryCurrent, moment, status);
}

void ShowPlan(bool approval_required, const Moment& moment, api::PtahMigrationStatus& status) {
  status.set_phase(approval_required ? api::phase::kAwaitingApproval : api::phase::kPlanning);
  SetWorking(false, moment, status);
  SetApprovalRequired(approval_required, moment, status);
  const char* reason =
      dispatch::WouldRepeatApply(status) ? api::reason::kApplyHadNoEffect : kPlanPublished;
  SetCondition(api::condition::kReady, false, reason, dispatch::WarningAboutPlan(status), moment,
               status);
  UpdateBlocked(moment, status);
}

void ShowWithheldPlan(absl::string_view policy, const Moment& moment,
                      api::PtahMigrationStatus& status) {
  if (policy != api::apply_policy::kNever) return;
  SetCondition(api::condition::kReady, false, kPlanPublished,
               "spec.policy.apply is Never; change it to run the plan", moment, status);
}

}  // namespace lifecycle::migration

// The status fields that both families have.

#include <algorithm>
#include <cstdint>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "model/checks/sampled/content.h"
#include "model/passes/check_context.h"

namespace model::sampled {
namespace {

int64_t OrDefault(int64_t value, int64_t otherwise) { return value > 0 ? value : otherwise; }

std::string PhaseOfClaim(const ResourceView& view) {
  const std::string& type = view.claim->type();
  if (view.proof != nullptr) return api::phase::kVerifyingConvergence;
  if (type == api::operation::kResolve) return api::phase::kResolving;
  if (type == api::operation::kVerify) return api::phase::kVerifying;
  if (type == api::operation::kObserve) return api::phase::kObserving;
  if (type == api::operation::kHistory) return api::phase::kReading;
  return type == api::operation::kPlan ? api::phase::kPlanning : api::phase::kApplying;
}

// lifecycle/api/operation.proto, docs/lifecycle/objects.md#constants.
void CheckNewClaim(const CheckContext& context, Fields& fields) {
  const ResourceView& view = context.after;
  const api::ActiveOperation& claim = *view.claim;
  fields.Expect("attempt", claim.attempt() == 1);
  fields.Expect("startedAt", claim.started_at_ms() == context.WallMs());
  fields.Expect("inputFingerprint", api::IsDigest(claim.input_fingerprint()));
  fields.Expect("phase", *view.phase == PhaseOfClaim(view));
  fields.Expect("nextReconciliationTime", NextTimeOf(view) == 0);
  fields.Copied(claim, BindingOf(view), "execution_binding_id=epoch");
  if (view.proof != nullptr) return;
  fields.Expect("observedGeneration", ObservedGenerationOf(view) == view.meta->generation());
  const api::Timing& timing = context.timing();
  const int64_t window_ms = WindowMs(view, timing);
  const bool holds_realm = IsApply(claim) || claim.type() == api::operation::kPlan;
  const int64_t job_ms = window_ms + (view.schema != nullptr ? 0 : timing.migration_job_grace_ms);
  const int64_t lease = holds_realm ? (job_ms + timing.lease_grace_ms) / 1000 : 0;
  fields.Expect("leaseDurationSeconds", claim.lease_duration_seconds() == lease);
  fields.Expect("leaseEpoch", claim.lease_epoch().empty() != holds_realm);
  const int64_t deadline_ms = IsApply(claim) ? context.WallMs() + window_ms : 0;
  const int64_t start_by_ms = IsApply(claim) ? context.WallMs() + window_ms / 2000 * 1000 : 0;
  fields.Expect("dispatchNotAfter", claim.dispatch_not_after_ms() == start_by_ms);
  fields.Expect("executionNotAfter", claim.execution_not_after_ms() == deadline_ms);
  fields.Expect("terminationGracePeriodSeconds",
                claim.termination_grace_period_seconds() ==
                    (IsApply(claim) ? timing.termination_grace_seconds : 0));
  if (claim.type() == api::operation::kResolve || claim.type() == api::operation::kVerify) return;
  fields.CopiedByName(claim.target(), TargetOf(view));
}

// docs/lifecycle/objects.md#admission-snapshot. pod-starts-as-bound checks the objects' identities.
void CheckSnapshot(const CheckContext& context, Fields& fields) {
  const api::AdmissionSnapshot& snapshot = context.after.claim->admission_snapshot();
  const sim::World& world = context.world;
  const std::string& space = context.trace.resource.namespace_;
  if (const auto* account =
          world.Get<api::ServiceAccount>(space, snapshot.service_account().object().name())) {
    fields.CopiedByName(snapshot.service_account(), *account);
  }
  if (const auto* runtime =
          world.Get<api::RuntimeClass>("", snapshot.runtime_class().object().name())) {
    fields.Copied(snapshot.runtime_class(), *runtime, "handler overhead=overhead.pod_fixed");
    fields.CopiedByName(snapshot.runtime_class(), runtime->scheduling());
    fields.Expect("overheadDefined",
                  snapshot.runtime_class().overhead_defined() == runtime->has_overhead());
  }
  if (const auto* priority =
          world.Get<api::PriorityClass>("", snapshot.priority_class().object().name())) {
    fields.Copied(snapshot.priority_class(), *priority,
                  "name=metadata.name value preemption_policy");
  }
  for (const api::LimitRangeSnapshot& bound : snapshot.limit_ranges()) {
    const auto* range = world.Get<api::LimitRange>(space, bound.object().name());
    if (range == nullptr) continue;
    for (const api::LimitRangeItem& item : range->spec().limits()) {
      if (item.type() == "Container")
        fields.Copied(bound, item, "default_requests=default_request default_limits=default");
    }
  }
}

int64_t RetryAtMs(const CheckContext& context) {
  return context.WallMs() + FailureRetryMs(context.after, context.timing());
}

void CheckKeptClaim(const CheckContext& context, Fields& fields) {
  const api::ActiveOperation& was = *context.before.claim;
  const api::ActiveOperation& claim = *context.after.claim;
  fields.Expect("dispatchStarted", !claim.dispatch_started() || was.dispatch_started() ||
                                       !claim.lease_epoch().empty());
  if (context.write.writes.Has(Write::kSnapshotStored)) CheckSnapshot(context, fields);
  if (!context.write.writes.Has(Write::kReadingRetried)) return;
  fields.Expect("attempt", claim.attempt() == was.attempt() + 1);
  if (context.after.migration == nullptr)
    return fields.Expect("phase", *context.after.phase == api::phase::kFailed);
  fields.Expect("startedAt", claim.started_at_ms() == context.WallMs());
  fields.Pin("the milliseconds until retryNotBefore",
             claim.retry_not_before_ms() - context.WallMs(),
             FailureRetryMs(context.after, context.timing()));
}

bool WaitsForARetry(const ResourceView& view) {
  return *view.phase == api::phase::kFailed || *view.phase == api::phase::kVerifyingHistory;
}

// retire-a-late-apply.
bool DropsALateApply(const CheckContext& context) {
  const api::ActiveOperation* claim = context.before.claim;
  return context.write.writes.Has(Write::kClaimDiscarded) &&
         IsLateApply(*claim, context.WallMs()) && *context.after.phase != api::phase::kBlocked;
}

// Returns the value for a nextReconciliationTime that this write sets.
int64_t NextTimeMs(const CheckContext& context, const std::string& reason) {
  const ResourceView& view = context.after;
  const int64_t now_ms = context.WallMs();
  if (context.write.writes.Has(Write::kRunAcknowledged)) return now_ms;
  if (WaitsForARetry(view)) return RetryAtMs(context);
  if (DropsALateApply(context)) return now_ms;
  const int64_t interval_ms = IntervalMs(view, context.timing());
  if (!absl::StartsWith(reason, "Realm")) return now_ms + interval_ms;
  const int64_t left_ms = NextTimeOf(context.before) - now_ms;
  return now_ms + std::min<int64_t>({OrDefault(left_ms, interval_ms), interval_ms,
                                     context.timing().realm_recheck_max_ms});
}

void CheckWaiting(const CheckContext& context, Fields& fields) {
  const ResourceView& view = context.after;
  const std::string& phase = *view.phase;
  const bool blocked = phase == api::phase::kBlocked;
  const std::string reason =
      blocked ? ConditionOf(ConditionsOf(view), api::condition::kReady).reason() : "";
  const int64_t next_ms = NextTimeOf(view);
  if (next_ms != 0 && next_ms != NextTimeOf(context.before)) {
    const int64_t delay_ms = next_ms - context.WallMs();
    const int64_t expected_ms = NextTimeMs(context, reason) - context.WallMs();
    // A retry may back off, but users rely on the interval between refreshes.
    const bool is_in_time = WaitsForARetry(view) || delay_ms <= WithJitter(expected_ms);
    fields.Expect("nextReconciliationTime", delay_ms >= expected_ms && is_in_time);
    fields.Pin("the milliseconds until nextReconciliationTime", delay_ms, expected_ms);
  }
  if (phase == *context.before.phase) return;
  const bool unsupported = reason == api::reason::kUnsupportedEngine;
  if (blocked || phase == api::phase::kInSync || phase == api::phase::kFailed ||
      phase == api::phase::kAwaitingApproval || phase == api::phase::kReadyToApply) {
    fields.Expect("nextReconciliationTime", (next_ms == 0) == unsupported);
  }
  const bool idle = context.before.claim == nullptr && view.proof == nullptr;
  if (unsupported || absl::StartsWith(reason, "Realm") ||
      (idle && phase == api::phase::kSuspended)) {
    fields.Expect("observedGeneration", ObservedGenerationOf(view) == view.meta->generation());
  }
  fields.Expect("phase", phase != api::phase::kSuspended || IsSuspended(view));
  if (phase == api::phase::kInSync)
    fields.Expect("Ready", IsTrue(ConditionsOf(view), api::condition::kReady));
  if (phase == api::phase::kAwaitingApproval) {
    fields.Expect("ApprovalRequired",
                  IsTrue(ConditionsOf(view), api::condition::kApprovalRequired));
    fields.Expect("plan", !PlanUidOf(view).empty());
  }
}

}  // namespace

void CheckStatus(const CheckContext& context, Fields& fields) {
  const ResourceView& before = context.before;
  const ResourceView& after = context.after;
  CheckConditions(ConditionsOf(before), ConditionsOf(after), context.WallMs(), fields);
  CheckWaiting(context, fields);
  if (after.claim != nullptr) {
    (before.claim == nullptr ? CheckNewClaim : CheckKeptClaim)(context, fields);
  } else if (before.claim != nullptr && !IsDeleting(after)) {
    fields.Expect("phase",
                  *after.phase != api::phase::kApplying && *after.phase != api::phase::kResolving);
  }
  if (ObservedGenerationOf(after) != ObservedGenerationOf(before) && after.proof == nullptr) {
    fields.Expect("observedGeneration", ObservedGenerationOf(after) == after.meta->generation());
  }
  if (after.release != nullptr && before.release == nullptr) {
    if (before.proof != nullptr)
      fields.CopiedByName(*after.release, *before.proof);
    else if (before.claim != nullptr)
      fields.CopiedByName(*after.release, *before.claim);
  }
}

void CheckConditions(const Conditions& before, const Conditions& after, int64_t now_ms,
                     Fields& fields) {
  for (const api::Condition& condition : after) {
    const api::Condition& old = ConditionOf(before, condition.type());
    const int64_t since_ms =
        old.status() == condition.status() ? old.last_transition_time_ms() : now_ms;
    fields.Pin("lastTransitionTime", condition.last_transition_time_ms(), since_ms);
    fields.Expect("a condition's type",
                  !condition.type().empty() && &ConditionOf(after, condition.type()) == &condition);
    fields.Expect("a condition's status",
                  condition.status() == "True" || condition.status() == "False");
    fields.Expect("a condition's reason",
                  !condition.reason().empty() || api::Equal(old, condition));
  }
}

bool HadFailedJob(const CheckContext& context) {
  const auto* job = context.trace.start->Get<api::Job>(context.before.key->namespace_,
                                                       context.before.claim->job_name());
  return job != nullptr && absl::c_any_of(job->status().conditions(), [](const auto& condition) {
           return condition.type() == api::condition::kJobFailed;
         });
}

void CheckDispatcher(const CheckContext& context, const api::ManagerRecord& record,
                     Fields& fields) {
  const api::ActiveOperation& claim = *context.before.claim;
  const api::Job* job = OwnJob(context, claim.job_name(), claim.job_uid());
  // A Job whose log was not read may have been rejected, and then names no manager.
  if (job == nullptr || !context.trace.read_result) return;
  const auto& annotations = job->metadata().annotations();
  fields.Entry(annotations, api::annotation::kControllerImage, record.controller_image());
  fields.Entry(annotations, api::annotation::kControllerRevision, record.controller_revision());
  fields.Entry(annotations, api::annotation::kPtahVersion, record.ptah_version());
  fields.Entry(annotations, api::annotation::kControllerStateVersion,
               absl::StrCat(record.controller_state_version()));
  for (const api::Container& runner : job->spec().template_().spec().init_containers()) {
    fields.Copied(record, runner, "runner_image=image");
  }
}

const api::Condition& ConditionOf(const Conditions& conditions, absl::string_view type) {
  for (const api::Condition& condition : conditions) {
    if (condition.type() == type) return condition;
  }
  return api::Condition::default_instance();
}

std::string LabelOf(const api::ObjectMeta& meta, const std::string& key) {
  const auto found = meta.labels().find(key);
  return found == meta.labels().end() ? "" : found->second;
}

}  // namespace model::sampled

// Checks that every Apply is authorized by a current plan, its policy and, if required, an approval
// that no other claim has spent.

#include <algorithm>
#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "model/checks/queries.h"
#include "sim/ptah/database.h"
#include "sim/state/actor.h"
#include "sim/users/edits.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::OperationTruth;

void ClaimsUnspentApproval(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kClaimWritten) || !IsApply(*context.after.claim)) return;
  const OperationTruth* operation = nullptr;
  const auto found = context.after_world.truth.operations.find(context.after.claim->id());
  if (found != context.after_world.truth.operations.end()) operation = &found->second;
  if (operation == nullptr || operation->approval_uid.empty()) return;
  const auto approval = context.world.truth.approvals.find(operation->approval_uid);
  const bool spent =
      approval != context.world.truth.approvals.end() && !approval->second.consumed_by.empty();
  findings.Expect(!spent, [&] {
    return absl::StrCat(context.Name(), ": claimed under an approval that ",
                        approval->second.consumed_by, " spent");
  });
}

// Returns why the approval is no longer valid, or an empty string.
template <class Approval>
std::string ApprovalMoved(const sim::World& world, const std::string& space,
                          const std::string& name, const std::string& uid) {
  const auto* approval = world.Get<Approval>(space, name);
  if (approval == nullptr || approval->metadata().uid() != uid) return "its approval is gone";
  if (approval->metadata().deletion_timestamp_ms() != 0) return "its approval is being deleted";
  return IsTrue(approval->status().conditions(), api::condition::kStale) ? "its approval is stale"
                                                                         : "";
}

template <class Plan>
bool IsPlanGone(const sim::World& world, const std::string& space, const std::string& name,
                const std::string& uid) {
  const auto* plan = world.Get<Plan>(space, name);
  return plan == nullptr || plan->metadata().uid() != uid ||
         plan->metadata().deletion_timestamp_ms() != 0;
}

// Why a claim that has not dispatched is no longer authorized in `world`; empty when it is.
std::string Unauthorized(const sim::World& world, const ResourceView& resource) {
  const std::string& space = resource.key->namespace_;
  if (resource.schema != nullptr) {
    const api::PlanRecord& plan = resource.schema->status().plan();
    if (IsPlanGone<api::PtahSchemaPlan>(world, space, plan.name(), plan.uid())) {
      return "its plan is gone";
    }
    if (!plan.has_approval()) return "";
    return ApprovalMoved<api::PtahSchemaApproval>(world, space, plan.approval().name(),
                                                  plan.approval().uid());
  }
  const api::ActiveOperation& claim = *resource.claim;
  if (IsPlanGone<api::PtahMigrationPlan>(world, space, claim.plan_ref().name(),
                                         claim.plan_ref().uid())) {
    return "its plan is gone";
  }
  if (!claim.has_approval_ref()) return "";
  return ApprovalMoved<api::PtahMigrationApproval>(world, space, claim.approval_ref().name(),
                                                   claim.approval_ref().uid());
}

// An Apply is claimed only if its policy and approval permit it.
void ApplyIsClaimedWhenPermitted(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kClaimWritten) || !IsApply(*context.after.claim)) return;
  const bool approved = context.after.schema != nullptr
                            ? context.after.schema->status().plan().has_approval()
                            : context.after.claim->has_approval_ref();
  std::string refused = guarantees::NotPermitted(context.world, context.after, approved);
  // An approval can be withdrawn during a pause. The Job is then rejected, which is checked too.
  if (refused.empty() && !context.trace.resumed)
    refused = Unauthorized(context.world, context.after);
  findings.Expect(refused.empty(),
                  [&] { return absl::StrCat(context.Name(), ": claimed although ", refused); });
}

// Whether the claim, if any, has the plan's realm and database.
template <class Plan>
bool IsOfItsDatabase(const api::ActiveOperation* claim, const Plan& plan) {
  return claim == nullptr || (plan.coordination_digest() == claim->coordination_digest() &&
                              plan.target_identity_digest() == claim->target_identity_digest());
}

// Whether the spec names a different artifact than the plan. Pushing the same tag again does not
// count, since a user may have approved the earlier content.
template <class Plan>
bool ArtifactChanged(const sim::World& world, const api::ArtifactSpec& asked, const Plan& plan) {
  return !world.truth.registry->HasHad(asked.oci_ref(), plan.artifact_digest());
}

std::string SchemaPlanMoved(const sim::World& world, const ResourceView& view) {
  const api::PtahSchema& schema = *view.schema;
  const std::string& space = schema.metadata().namespace_();
  const api::PtahSchemaStatus& status = schema.status();
  const auto* object = world.Get<api::PtahSchemaPlan>(space, status.plan().name());
  if (IsPlanGone<api::PtahSchemaPlan>(world, space, status.plan().name(), status.plan().uid()))
    return "its plan is gone";
  const api::PtahSchemaPlanSpec& plan = object->spec();
  if (!status.source().verified()) return "its artifact is not verified";
  if (plan.fingerprint() != status.plan().fingerprint())
    return "its plan has a different fingerprint";
  if (plan.execution_binding_id() != status.execution_binding().epoch()) {
    return "its plan belongs to another epoch";
  }
  if (plan.artifact_digest() != status.source().digest() ||
      ArtifactChanged(world, schema.spec().desired(), plan)) {
    return "its artifact changed";
  }
  if (!guarantees::IsVerified(world, plan)) return "its artifact was not verified under its policy";
  if (plan.target_identity_digest() != status.target().identity_digest() ||
      !IsOfItsDatabase(view.claim, plan)) {
    return "its target database changed";
  }
  if (guarantees::IsForAnotherSpec(world, view, status.plan().uid())) return "its spec changed";
  return guarantees::PolicyMoved(world, space, schema.spec().desired().verification_policy_from(),
                                 plan.verification_policy_uid(), plan.verification_policy_digest());
}

std::string MigrationPlanMoved(const sim::World& world, const ResourceView& view) {
  const api::PtahMigration& migration = *view.migration;
  const std::string& space = migration.metadata().namespace_();
  const api::PtahMigrationStatus& status = migration.status();
  const api::ObjectRef& named = view.claim != nullptr ? view.claim->plan_ref() : status.plan();
  const auto* object = world.Get<api::PtahMigrationPlan>(space, named.name());
  if (IsPlanGone<api::PtahMigrationPlan>(world, space, named.name(), named.uid()))
    return "its plan is gone";
  const api::PtahMigrationPlanSpec& plan = object->spec();
  if (plan.history_fingerprint() != status.history().fingerprint()) {
    return "the history changed after planning";
  }
  if (plan.execution_binding_id() != status.execution_binding().epoch()) {
    return "its plan belongs to another epoch";
  }
  if (plan.artifact_digest() != status.artifact().digest() ||
      ArtifactChanged(world, migration.spec().artifact(), plan)) {
    return "its artifact changed";
  }
  if (!guarantees::IsVerified(world, plan)) return "its artifact was not verified under its policy";
  if (plan.target_identity_digest() != status.history().target_identity_digest() ||
      !IsOfItsDatabase(view.claim, plan)) {
    return "its target database changed";
  }
  if (guarantees::IsForAnotherSpec(world, view, named.uid())) return "its spec changed";
  return guarantees::PolicyMoved(world, space,
                                 migration.spec().artifact().verification_policy_from(),
                                 plan.verification_policy_uid(), plan.verification_policy_digest());
}

}  // namespace

bool HasAllChunks(const sim::World& world, const ResourceView& view) {
  if (view.schema == nullptr) return true;
  const std::string& space = view.key->namespace_;
  const auto* plan = world.Get<api::PtahSchemaPlan>(space, view.schema->status().plan().name());
  return plan != nullptr && absl::c_all_of(plan->spec().chunks(), [&](const auto& chunk) {
           return world.Get<api::PtahSchemaPlanChunk>(space, chunk.name()) != nullptr;
         });
}

std::string PlanMoved(const sim::World& world, const ResourceView& view) {
  return view.schema != nullptr ? SchemaPlanMoved(world, view) : MigrationPlanMoved(world, view);
}

namespace {

// Returns why the claim's approval does not match its plan, or an empty string.
template <class Approval, class Plan>
std::string OfAnotherPlan(const CheckContext& context, const std::string& approval_name,
                          const std::string& plan_name) {
  const std::string& space = context.trace.resource.namespace_;
  const auto* approval = context.world.Get<Approval>(space, approval_name);
  const auto* plan = context.world.Get<Plan>(space, plan_name);
  if (approval != nullptr && approval->metadata().deletion_timestamp_ms() != 0) {
    return "its approval is being deleted";
  }
  const bool holds = approval != nullptr && plan != nullptr &&
                     approval->metadata().uid() == context.operation->approval_uid &&
                     approval->spec().plan_ref().uid() == plan->metadata().uid() &&
                     approval->spec().plan_fingerprint() == plan->spec().fingerprint();
  return holds ? "" : "its approval names another plan";
}

std::string ApprovalNotCurrent(const CheckContext& context) {
  if (context.operation->approval_uid.empty()) return "";
  if (context.after.schema != nullptr) {
    const api::PlanRecord& plan = context.after.schema->status().plan();
    return OfAnotherPlan<api::PtahSchemaApproval, api::PtahSchemaPlan>(
        context, plan.approval().name(), plan.name());
  }
  const api::ActiveOperation& claim = *context.after.claim;
  const std::string another = OfAnotherPlan<api::PtahMigrationApproval, api::PtahMigrationPlan>(
      context, claim.approval_ref().name(), claim.plan_ref().name());
  if (!another.empty()) return another;
  const auto* approval = context.world.Get<api::PtahMigrationApproval>(
      context.trace.resource.namespace_, claim.approval_ref().name());
  return guarantees::IsSelfApproved(context.world, *context.after.migration, *approval)
             ? "its approver is also an author"
             : "";
}

// Returns why the Apply is no longer authorized, or an empty string.
std::string NotCurrent(const CheckContext& context) {
  if (context.after.claim->execution_binding_id() != BindingOf(context.after).epoch()) {
    return "its epoch is not current";
  }

  const std::string refused = guarantees::NotPermitted(context.world, context.after,
                                                       !context.operation->approval_uid.empty());
  if (!refused.empty()) return refused;
  const std::string moved = PlanMoved(context.world, context.after);
  return moved.empty() ? ApprovalNotCurrent(context) : moved;
}

void OnlyTheAuthorizedPlan(const CheckContext& context, Findings& findings) {
  // An adoption marks nothing new: the Job is there already.
  if (!IsMark(context) || !context.write.writes.Has(Write::kDispatchMark)) return;
  // A resumed pass may have read older state. The mark alone runs nothing, and authorization is
  // checked again when the Job is stored.
  if (context.trace.resumed) return;
  const std::string moved = NotCurrent(context);
  findings.Expect(moved.empty(), [&] {
    return absl::StrCat(context.Name(), ": set the dispatch mark although ", moved);
  });
}

// Authorization must hold when the Job is stored, even if it was revoked after the pass's reads.
void JobIsStoredAsAuthorized(const CheckContext& context, Findings& findings) {
  if (!IsJobCreate(context.write.request)) return;
  CheckContext now = context;
  now.before = now.after = context.Resource();
  if (now.after.key == nullptr || now.after.claim == nullptr || !IsApply(*now.after.claim) ||
      now.after.claim->job_name() != context.write.request.key.name) {
    return;
  }
  now.operation = context.OperationOf(now.after.claim->id());
  if (now.operation == nullptr) return;
  const std::string moved = NotCurrent(now);
  findings.Expect(moved.empty(), [&] {
    return absl::StrCat(context.Name(), ": its Job is stored although ", moved);
  });
}

// Returns why the reading behind a schema's plan is outdated, or an empty string. A proof's reading
// uses the spec and epoch of its Apply.
std::string ReadForAnother(const CheckContext& context) {
  const ResourceView& before = context.before;
  const sim::OperationTruth* reading = context.operation;
  if (reading != nullptr && reading->reading &&
      reading->reading->database !=
          context.after.schema->status().plan().target_identity_digest()) {
    return "the reading is of another database";
  }
  const api::PendingObservation* proof = before.proof;
  const int64_t generation =
      proof != nullptr ? proof->apply_generation() : ObservedGenerationOf(before);
  if (generation != before.meta->generation()) return "its spec was edited after the reading";
  const std::string& epoch = proof != nullptr ? proof->plan().execution_binding_id()
                                              : before.claim->execution_binding_id();
  return epoch == BindingOf(before).epoch() ? "" : "the reading is of another epoch";
}

// Only a current plan is published (leave-results-of-moved-inputs-unread, settle-the-proof). For a
// schema's ordinary Plan, the verification policy is checked later (notice-a-moved-policy).
void PublishedPlanIsCurrent(const CheckContext& context, Findings& findings) {
  const std::string& plan = PlanUidOf(context.after);
  if (plan.empty() || plan == PlanUidOf(context.before)) return;
  std::string moved;
  if (context.before.schema != nullptr) moved = ReadForAnother(context);
  const bool ordinary = context.before.schema != nullptr && context.before.proof == nullptr;
  if (moved.empty() && !ordinary) moved = PlanMoved(context.world, context.after);
  findings.Expect(moved.empty(), [&] {
    return absl::StrCat(context.Name(), ": published a plan although ", moved);
  });
}

}  // namespace

std::string HistoryRefused(const sim::World& world, const sim::Reading& reading) {
  if (reading.dirty) return "a file has a dirty row";
  if (reading.rewritten) return "an applied file has changed";
  if (reading.ahead) return "the artifact lacks an applied file";
  for (const auto& database : world.truth.databases) {
    if (database->identity_digest != reading.database) continue;
    bool left_out = false;
    for (const sim::Database::File& file : database->files) {
      const bool recorded =
          std::count(reading.recorded.begin(), reading.recorded.end(), file.version) > 0;
      if (recorded && left_out) return "a file below the last applied one is pending";
      left_out = left_out || !recorded;
    }
  }
  return "";
}

namespace {

// Planning starts only from a consistent migration history.
void PlanComesFromAReadableHistory(const CheckContext& context, Findings& findings) {
  if (context.before.migration == nullptr || context.before.claim == nullptr ||
      context.before.claim->type() != api::operation::kHistory || context.after.claim != nullptr ||
      *context.after.phase != api::phase::kPlanning || context.operation == nullptr ||
      !context.operation->reading) {
    return;
  }
  const std::string wrong = HistoryRefused(context.world, *context.operation->reading);
  findings.Expect(wrong.empty(),
                  [&] { return absl::StrCat(context.Name(), ": plans although ", wrong); });
}

// Returns which condition of authorize-the-claim fails, or an empty string.
std::string NoLongerAuthorized(const PassContext& context) {
  if (IsLateApply(*context.start.claim, context.WallMs())) return "it has waited for too long";
  if (IsSuspended(context.start)) return "its resource is suspended";
  const std::string moved = Unauthorized(context.begin(), context.start);
  return moved.empty() ? PlanMoved(context.begin(), context.start) : moved;
}

// Whether a Job already has the name that the undispatched claim reserved.
bool JobNameIsTaken(const PassContext& context) {
  return context.begin().Get<api::Job>(context.start.key->namespace_,
                                       context.start.claim->job_name()) != nullptr;
}

// Whether the annotation holds an unresolved run, as after a restore. That blocks every Apply.
bool AnotherRunIsOpen(const PassContext& context) {
  return context.start.migration != nullptr &&
         context.start.meta->annotations().count(api::annotation::kUnresolvedRun) > 0;
}

// A claim that lost its authorization is retired without acquiring the Lease.
void AuthorizationNeedsNoRealm(const PassContext& context, Findings& findings) {
  if (context.IsDisturbed() || context.start.claim == nullptr) return;
  if (!IsApply(*context.start.claim) || MayHaveDispatched(*context.start.claim)) return;
  // These cases take precedence over the authorization check.
  if (context.start.release != nullptr || AnotherRunIsOpen(context) || JobNameIsTaken(context) ||
      StartsNewer(context.trace)) {
    return;
  }
  const std::string moved = NoLongerAuthorized(context);
  if (moved.empty()) return;
  const bool retired =
      context.now.claim == nullptr || context.now.claim->id() != context.start.claim->id();
  findings.Expect(retired && !context.trace.writes.Has(Write::kLeaseHeld), [&] {
    return absl::StrCat(context.Name(), ": ", moved, ", and the claim ",
                        retired ? "was retired only after taking the realm" : "was not retired");
  });
}

// Whether the claim was once marked, but no Job was stored and no create is in flight.
bool WasRefused(const PassContext& context) {
  const auto& operations = context.begin().truth.operations;
  const auto found = operations.find(context.start.claim->id());
  if (found == operations.end()) return false;
  const OperationTruth& operation = found->second;
  return operation.marked && operation.created == sim::Count::kNone &&
         operation.creates_in_flight == sim::Count::kNone;
}

// Whether the claim holds its Lease under the recorded epoch.
bool HoldsItsRealm(const PassContext& context) {
  const api::ActiveOperation& claim = *context.start.claim;
  const api::Lease* lease = LeaseOf(context.begin(), claim.coordination_digest());
  return lease != nullptr && EpochOf(*lease) == claim.lease_epoch() &&
         lease->spec().holder_identity() ==
             api::HolderIdentity(context.start.meta->uid(), claim.id());
}

// Whether the design refuses a changed Pod template, the scenario has a release that could change
// it, and the pass reports a failure.
bool RefusesChangedTemplate(const PassContext& context) {
  if (context.trace.concessions->refreshes_snapshot || *context.now.phase != api::phase::kFailed) {
    return false;
  }
  const sim::ActBudget& acts = context.begin().person;
  return std::any_of(acts.begin(), acts.end(), [](const auto& entry) {
    return sim::GroupOf(entry.first.act) == sim::ActGroup::kRelease;
  });
}

// The next pass retries a rejected create with the same claim and approval. If the Pod template
// changed, it first replaces the snapshot; a second change may retire the claim
// (compare-the-snapshot).
void RefusedCreateIsNotLost(const PassContext& context, Findings& findings) {
  if (context.IsDisturbed() || context.start.claim == nullptr) return;
  const ResourceView& start = context.start;
  if (!IsApply(*start.claim) || MayHaveDispatched(*start.claim) || !WasRefused(context)) return;
  if (start.release != nullptr || IsDeleting(start) || !HoldsItsRealm(context) ||
      start.claim->admission_snapshot_refreshed() ||
      start.meta->generation() != ObservedGenerationOf(start) ||
      !SameComponents(BindingOf(start), *context.process().configuration) ||
      !NoLongerAuthorized(context).empty() || !CanBeProjected(context.begin(), start) ||
      !HasAllChunks(context.begin(), start) || JobNameIsTaken(context) ||
      AnotherRunIsOpen(context) || StartsNewer(context.trace) || RefusesChangedTemplate(context)) {
    return;
  }
  if (!context.trace.concessions->dispatches_in_refused_realm && CensusRefuses(context)) return;
  const bool retained =
      context.now.claim != nullptr && context.now.claim->id() == start.claim->id();
  // A namespace that is being deleted also refuses the ConfigMap that precedes the Job.
  const auto error = api::ApiErrorOf(context.result.status);
  const bool is_refused_again = error && error->code == 403;
  const bool goes_on = context.trace.create_sent || is_refused_again ||
                       context.trace.writes.Has(Write::kSnapshotStored) ||
                       context.trace.writes.Has(Write::kSnapshotDropped);
  findings.Expect(retained && goes_on, [&] {
    return absl::StrCat(context.Name(), ": the claim whose create was refused ",
                        retained ? "does not create its Job" : "is given up",
                        ", although its inputs are unchanged and its deadline has not passed");
  });
}

// Whether a schema without a claim still reserves an approval that an earlier claim spent.
bool ReservesSpentApproval(const sim::World& world, const ResourceView& view) {
  if (view.schema == nullptr || view.claim != nullptr || view.proof != nullptr) return false;
  const bool awaits_approval = *view.phase == api::phase::kAwaitingApproval && !IsDeleting(view);
  if (!awaits_approval) return false;
  const auto approval = world.truth.approvals.find(view.schema->status().plan().approval().uid());
  return approval != world.truth.approvals.end() && !approval->second.consumed_by.empty();
}

// A pass must drop a spent approval so that a new one can be used, unless it has to release a Lease
// first.
void SpentApprovalIsReplaceable(const PassContext& context, Findings& findings) {
  if (context.IsDisturbed()) return;
  if (!ReservesSpentApproval(context.begin(), context.start) || !context.result.status.ok()) return;
  if (context.start.release != nullptr) return;
  const bool retained =
      context.now.key != nullptr && ReservesSpentApproval(context.end, context.now);
  findings.Expect(!retained, [&] {
    return absl::StrCat(context.Name(), ": awaits an approval but still reserves a spent one");
  });
}

// Whether the approval names this plan, regardless of its status.
bool IsOfPlan(const api::PtahSchemaApproval& approval, const api::PlanRecord& plan) {
  return approval.spec().plan_ref().uid() == plan.uid() &&
         approval.spec().plan_fingerprint() == plan.fingerprint();
}

bool IsUsable(const api::PtahSchemaApproval& approval) {
  const auto& conditions = approval.status().conditions();
  return approval.metadata().deletion_timestamp_ms() == 0 &&
         !IsTrue(conditions, api::condition::kStale) &&
         !IsTrue(conditions, api::condition::kConsumed);
}

// An approval of the current plan becomes stale only if another usable one supersedes it.
void OnlyAUsableApprovalSupersedes(const PassContext& context, Findings& findings) {
  if (context.IsDisturbed()) return;
  if (context.start.schema == nullptr || context.now.schema == nullptr) return;
  const api::PlanRecord& plan = context.now.schema->status().plan();
  if (plan.uid().empty() || !PlanMoved(context.end, context.now).empty()) return;
  // These approvals were given for the Apply that has just run (hold-back-a-repeated-apply).
  if (context.start.proof != nullptr && guarantees::HasUnconfirmedSuccess(context.now)) return;
  bool another = false;
  std::string aside;
  for (const sim::Entry& entry : context.end.objects) {
    if (entry.object->key.kind != api::Kind::kPtahSchemaApproval) continue;
    const auto& approval = entry.object->As<api::PtahSchemaApproval>();
    if (!IsOfPlan(approval, plan)) continue;
    another = another || IsUsable(approval);
    const sim::Entry* before = context.begin().Find(entry.object->key);
    if (before != nullptr && IsUsable(before->object->As<api::PtahSchemaApproval>()) &&
        IsTrue(approval.status().conditions(), api::condition::kStale)) {
      aside = approval.metadata().name();
    }
  }
  if (aside.empty()) return;
  findings.Expect(another, [&] {
    return absl::StrCat(context.Name(), ": approval ", aside,
                        " of its plan is stale, and no other can be used");
  });
}

void OneDecisionOneDispatch(const sim::World& world, Findings& findings) {
  for (const auto& [uid, approval] : world.truth.approvals) {
    if (approval.spent_by.empty()) continue;
    findings.Expect(approval.spent_by.size() == 1, [&, uid = uid] {
      return absl::StrCat("approval ", uid, " authorized the Jobs of several claims");
    });
  }
}

// Whether a running manager is due to reconcile the resource immediately.
bool IsDueNow(const sim::World& world, const api::Key& resource) {
  for (const sim::Process& process : world.processes) {
    for (const sim::Work& work : process.work) {
      const bool is_due = work.due.when == sim::Due::When::kNow || work.paused != nullptr;
      if (process.running && work.Reconciles() && work.resource == resource && is_due) {
        return true;
      }
    }
  }
  return false;
}

// If an approval was spent without a Job, the resource must request another once all due passes
// have run, unless it reports another obstacle. A pass that keeps failing is judged by the end
// state.
void NewApprovalIsRequested(const PassContext& context, Findings& findings) {
  if (context.IsDisturbed()) return;
  const sim::World& world = context.end;
  const ResourceView& view = context.now;
  if (!context.result.status.ok() || view.key == nullptr) return;
  if (view.claim != nullptr || view.proof != nullptr || view.unresolved != nullptr) return;
  if (view.meta->deletion_timestamp_ms() != 0) return;
  if (*view.phase == api::phase::kSuspended || *view.phase == api::phase::kBlocked ||
      *view.phase == api::phase::kFailed)
    return;
  if (IsDueNow(world, *view.key) || !world.truth.rejections.empty()) return;
  bool spent_for_nothing = false;
  for (const auto& [uid, approval] : world.truth.approvals) {
    const OperationTruth* consumer = world.truth.operations.Get(approval.consumed_by);
    spent_for_nothing |=
        consumer != nullptr && consumer->resource == *view.key && approval.spent_by.empty();
  }
  if (!spent_for_nothing) return;
  const bool approval_would_help = guarantees::NotPermitted(world, view, /*approved=*/true).empty();
  if (!approval_would_help) return;
  bool has_plan = false;
  bool asks = false;
  if (view.schema != nullptr) {
    has_plan = view.schema->status().has_plan();
    asks = IsTrue(view.schema->status().conditions(), api::condition::kApprovalRequired);
  } else {
    has_plan = view.migration->status().has_plan();
    asks = IsTrue(view.migration->status().conditions(), api::condition::kApprovalRequired);
  }
  const bool waits = *view.phase == api::phase::kAwaitingApproval && asks;
  findings.Expect(!has_plan || waits, [&] {
    return absl::StrCat(api::ShortName(*view.key),
                        ": an approval was spent without a Job, but phase ", *view.phase,
                        " does not request a new one");
  });
}

void RefusedCreateIsNotUnknown(const CheckContext& context, Findings& findings) {
  if (!context.trace.create_refused || context.trace.create_ambiguous) return;
  const bool doubted = RetiresApply(context) && IsUnknownOutcome(OutcomeOf(context));
  const Clause clause{"not unknown", context.write, context.operation};
  findings.Expect(clause, !doubted, [&] {
    return absl::StrCat(context.Name(),
                        ": a create refused before storage was recorded as unknown");
  });
}

void AdmittedApprovalIsCurrent(const StepContext& context, Findings& findings) {
  if (!context.step.Is(sim::Act::kApprove) && !context.step.Is(sim::Act::kApproveAsAnother)) return;
  const api::Key& resource = context.step.target;
  const std::string moved =
      PlanMoved(context.before, ViewOf(context.before.Find(resource)->object));
  findings.Expect(moved.empty(), [&] {
    return absl::StrCat(api::ShortName(resource), ": an approval was admitted although ", moved);
  });
}

}  // namespace

std::vector<PropertyInfo> AuthorizationInvariants() {
  return {
      {.name = "one-decision-one-dispatch",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "An approval authorizes at most one Job, and no new claim uses a spent "
                     "approval.",
       .check = "In every state and when an Apply is claimed.",
       .in_state = {OneDecisionOneDispatch},
       .at_change = {ClaimsUnspentApproval}},
      {.name = "only-the-authorized-plan",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "An Apply runs exactly the plan that a user or the policy authorized, and "
                     "only while the plan's inputs are unchanged.",
       .check =
           "When planning starts, a plan is published, an approval is admitted, and an Apply "
           "is claimed, marked or gets its Job. The plan's UID, fingerprint, artifact, "
           "database, realm, history, policies and epoch are current. Any required approval "
           "names this plan, and is neither stale nor being deleted. If "
           "a distinct approver is required, the sender is not an author. A plan that is being "
           "deleted is not current, nor is one whose artifact failed its latest "
           "verification.",
       .at_step = {AdmittedApprovalIsCurrent},
       .at_write = {JobIsStoredAsAuthorized},
       .at_change = {ApplyIsClaimedWhenPermitted, OnlyTheAuthorizedPlan, PublishedPlanIsCurrent,
                     PlanComesFromAReadableHistory}},
      {.name = "authorization-needs-no-realm",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "An Apply that loses its authorization before its dispatch is retired "
                     "without waiting for the Lease.",
       .check = "A pass that finds such an Apply and meets no fault or pause removes it, and does "
                "not acquire the Lease. Only newer state, a pending release, a restored run or a "
                "Job under its name comes first.",
       .after_pass = {AuthorizationNeedsNoRealm}},
      {.name = "refused-create-is-not-lost",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "An Apply whose create was rejected before storage does not become unknown, "
                     "and is retried under the same approval while its claim is valid.",
       .check = "The claim is valid if it still has its Lease, inputs, projection and time, and "
                "its snapshot was not refreshed before. The next pass then creates the Job or "
                "refreshes the snapshot.",
       .at_change = {RefusedCreateIsNotUnknown},
       .after_pass = {RefusedCreateIsNotLost}},
      {.name = "spent-approval-is-replaceable",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "If an approval was spent but its Apply never started, the resource requests "
                     "a new one, unless it is suspended, blocked or failed, or its policy forbids "
                     "the plan.",
       .check = "Once a pass succeeds and no other is due, a resource with a plan is "
                "`AwaitingApproval` with `ApprovalRequired` True. The spent approval is dropped. "
                "Only a usable approval supersedes another.",
       .after_pass = {SpentApprovalIsReplaceable, NewApprovalIsRequested,
                      OnlyAUsableApprovalSupersedes}},
  };
}

}  // namespace model

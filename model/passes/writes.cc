#include "model/passes/writes.h"

#include <array>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "model/passes/objects.h"

namespace model {
namespace {

// In the order of enum Write.
constexpr std::array<WriteInfo, kWriteCount> kWrites = {{
    {"finalizer-added", "finalizer on", "adds its finalizer", true, true},
    {"claim-written", "claim", "claims an operation", true, true},
    {"approval-reserved", "approval reserved", "reserves an approval", true, false},
    {"approval-marked-stale", "approval stale", "marks an approval as stale", true, true},
    {"lease-held", "Lease taken or renewed", "takes the Lease", true, true},
    {"lease-epoch-recorded", "Lease epoch recorded", "records the Lease epoch in the claim", true,
     true},
    {"lease-loss-recorded", "continuity of the Lease lost", "records that the Lease was lost", true,
     true},
    {"plan-projected", "projection of the plan", "writes the plan to a ConfigMap", true, false},
    {"snapshot-stored", "admission snapshot", "stores the admission snapshot", true, true},
    {"snapshot-dropped", "snapshot cleared", "clears the admission snapshot", true, true},
    {"approval-spent", "approval spent", "spends the approval", true, true},
    {"dispatch-mark", "marked as dispatched", "marks the claim: a Job may exist", true, true},
    {"job-created", "Job created", "creates the Job", true, true},
    {"mark-withdrawn", "mark withdrawn", "withdraws the dispatch mark", true, true},
    {"job-recorded", "Job's UID recorded", "records its Job's UID", true, true},
    {"job-adopted", "Job adopted", "adopts the existing Job", true, true},
    {"job-cleanup-set", "cleanup TTL of the Job", "sets the Job's cleanup TTL", true, true},
    {"apply-succeeded", "Apply succeeded, to be proven",
     "records that the Apply succeeded, pending proof", true, false},
    {"apply-unknown", "Apply unknown, to be proven",
     "records the outcome as unknown, pending proof", true, false},
    {"copy-written", "copy of an unresolved run", "copies the unresolved run to an annotation",
     false, true},
    {"run-accounted", "outcome of a migration's run", "records the run's outcome", false, true},
    {"lease-released", "Lease released", "releases the Lease", true, true},
    {"release-cleared", "release done", "clears the pending Lease release", true, true},
    {"failed-release-recorded", "failed release", "records a Lease release that failed", false,
     false},
    {"claim-discarded", "claim discarded", "drops the claim", true, true},
    {"reading-retried", "reading to run again", "retries the read-only operation", true, true},
    {"schema-reading-recorded", "result of a schema's reading", "records the result of the reading",
     true, false},
    {"artifact-recorded", "artifact of a migration", "records the artifact", false, true},
    {"failure-shown", "failure", "reports a failure", true, true},
    {"waiting-shown", "waiting, blocked or suspended", "reports why it is waiting", true, true},
    {"finalizer-removed", "finalizer off", "removes its finalizer", true, true},
    {"pod-evidence-merged", "evidence of Pods merged", "records the Apply's Pods", true, false},
    {"proof-lease-lost", "proof under another Lease", "records that the proof lost its Lease", true,
     false},
    {"schema-plan-created", "schema's plan object", "creates the plan", true, false},
    {"plan-chunk-created", "chunk of the plan", "stores a chunk of the plan", true, false},
    {"plan-made-ready", "plan's storage committed", "makes the plan ready", true, false},
    {"proof-settled", "proof settled", "ends the proof", true, false},
    {"proof-waived", "proof ended by a user", "ends the proof that a user settled", true, false},
    {"schema-plan-recorded", "result of a schema's Plan", "records the plan", true, false},
    {"first-binding-recorded", "first binding", "records the first execution binding", true, true},
    {"schema-binding-rotated", "binding rotated", "rotates the schema's execution binding", true,
     false},
    {"retired-plan-cleared", "retired plan cleared", "clears the retired plan", true, false},
    {"retired-reading-found", "retired reading's UID", "records the Job of a retired reading", true,
     false},
    {"retired-reading-ended", "retired reading cleared", "clears the retired reading", true, false},
    {"retired-apply-found", "retired Apply's UID", "records the Job of a retired Apply", true,
     false},
    {"retired-apply-ended", "retired Apply's Job cleared", "clears the Job of the retired Apply",
     true, false},
    {"stray-retirement-dropped", "stray retirement dropped", "drops a retirement that has no Job",
     true, false},
    {"migration-binding-rotated", "migration's binding rotated",
     "rotates the migration's execution binding", false, true},
    {"copy-rewritten", "copy written again", "writes the copy of the unresolved run again", false,
     true},
    {"record-restored", "record restored from its copy",
     "restores the unresolved run from its copy", false, true},
    {"history-recorded", "history, and what it settles", "records the database's history", false,
     true},
    {"copy-removed", "copy removed", "removes the copy of the unresolved run", false, true},
    {"migration-plan-created", "migration's plan object", "creates the plan", false, true},
    {"migration-plan-recorded", "reference to the plan", "records the plan", false, true},
    {"migration-plan-dropped", "plan dropped", "drops the plan", false, true},
    {"run-acknowledged", "run acknowledged", "settles the run by acknowledgment", false, true},
    {"acknowledgment-evaluated", "acknowledgment evaluated",
     "marks the acknowledgment consumed or stale", false, true},
    {"proof-abandoned", "proof abandoned by a deletion", "abandons the proof of a deleted schema",
     true, false},
    {"schema-claim-ended-by-deletion", "claim dropped by a deletion",
     "ends the claim, since the schema is deleted", true, false},
    {"migration-claim-ended-by-deletion", "run ended by a deletion",
     "ends the claim, since the migration is deleted", false, true},
}};

using namespace lifecycle::api;  // Used on almost every line. NOLINT(using-namespace)

// Classifies an update to an existing claim.
template <class Status>
WriteSet OfUpdatedClaim(const Status& before, const Status& after, const WriteContext& context) {
  const ActiveOperation& old = before.active_operation();
  const ActiveOperation& now = after.active_operation();
  if (now.attempt() > old.attempt()) return Write::kReadingRetried;
  WriteSet writes;
  if (now.lease_continuity_lost() && !old.lease_continuity_lost()) {
    writes |= Write::kLeaseLossRecorded;
  } else if (now.lease_epoch() != old.lease_epoch()) {
    writes |= Write::kLeaseEpochRecorded;
  }
  if (now.has_admission_snapshot() && !old.has_admission_snapshot())
    writes |= Write::kSnapshotStored;
  if (!now.has_admission_snapshot() && old.has_admission_snapshot())
    writes |= Write::kSnapshotDropped;
  if (old.dispatch_started() && !now.dispatch_started()) writes |= Write::kMarkWithdrawn;
  if (old.job_uid().empty() && !now.job_uid().empty()) {
    writes |= context.created_in_this_pass ? Write::kJobRecorded : Write::kJobAdopted;
  } else if (!old.dispatch_started() && now.dispatch_started()) {
    writes |= Write::kDispatchMark;
  }
  return writes;
}

bool SameClaim(const ActiveOperation& a, const ActiveOperation& b) { return a.id() == b.id(); }

// Classifies a change to only the phase, conditions or deadlines.
template <class Status>
WriteSet OfGates(const Status& before, const Status& after) {
  if (after.phase() == phase::kFailed && before.phase() != phase::kFailed)
    return Write::kFailureShown;
  return Write::kWaitingShown;
}

bool SameEpoch(const ExecutionBinding& a, const ExecutionBinding& b) {
  return a.epoch() == b.epoch();
}

// Classifies progress on the retirement record.
WriteSet OfRetirement(const PtahSchemaStatus& before, const PtahSchemaStatus& after) {
  if (!before.has_pending_binding_retirement()) return {};
  const PendingBindingRetirement& old = before.pending_binding_retirement();
  const PendingBindingRetirement& now = after.pending_binding_retirement();
  WriteSet writes;
  if (old.has_plan() && !now.has_plan()) writes |= Write::kRetiredPlanCleared;
  if (old.has_job() && !now.has_job()) {
    const bool carried = before.has_pending_observation() &&
                         before.pending_observation().apply_job_name() == old.job().name();
    writes |= carried ? Write::kRetiredApplyEnded : Write::kStrayRetirementDropped;
  }
  if (old.job().uid().empty() && !now.job().uid().empty()) {
    writes |=
        before.has_active_operation() ? Write::kRetiredReadingFound : Write::kRetiredApplyFound;
  }
  return writes;
}

// Classifies an epoch change. The first binding is not a rotation, since it retires nothing.
WriteSet OfSchemaBinding(const PtahSchemaStatus& before, const PtahSchemaStatus& after) {
  if (!before.has_execution_binding() || before.phase().empty())
    return Write::kFirstBindingRecorded;
  WriteSet writes = Write::kSchemaBindingRotated;
  if (!before.has_pending_observation() && after.has_pending_observation())
    writes |= Write::kApplyUnknown;
  return writes;
}

WriteSet OfRetiredSchemaClaim(const PtahSchemaStatus& before, const PtahSchemaStatus& after,
                              bool deleting) {
  const std::string& type = before.active_operation().type();
  if (!before.has_pending_observation() && after.has_pending_observation()) {
    return after.pending_observation().outcome() == proof_outcome::kApplySucceeded
               ? Write::kApplySucceeded
               : Write::kApplyUnknown;
  }
  if (before.pending_binding_retirement().has_job() &&
      !after.pending_binding_retirement().has_job()) {
    return Write::kRetiredReadingEnded;
  }
  if (before.has_pending_observation() && !after.has_pending_observation())
    return Write::kProofSettled;
  if (deleting) return Write::kSchemaClaimEndedByDeletion;
  if (type == operation::kApply) return Write::kClaimDiscarded;
  if (before.has_pending_observation()) {
    return after.pending_observation().plan_required() &&
                   !before.pending_observation().plan_required()
               ? Write::kSchemaReadingRecorded
               : Write::kClaimDiscarded;
  }
  if (type == operation::kPlan) {
    const bool dropped = after.phase() == phase::kPending || after.phase() == phase::kObserving ||
                         after.phase() == phase::kVerifying || after.phase() == phase::kSuspended;
    return dropped ? Write::kClaimDiscarded : Write::kSchemaPlanRecorded;
  }
  const bool result = !SameMessage(before.source(), after.source()) ||
                      !SameMessage(before.target(), after.target());
  return result && after.phase() != phase::kPending ? Write::kSchemaReadingRecorded
                                                    : Write::kClaimDiscarded;
}

// Classifies the removal of a claim without a result.
WriteSet OfDroppedMigrationClaim(const PtahMigrationStatus& after, bool deleting) {
  if (deleting) return Write::kMigrationClaimEndedByDeletion;
  return after.phase() == phase::kFailed ? WriteSet(Write::kClaimDiscarded) | Write::kFailureShown
                                         : WriteSet(Write::kClaimDiscarded);
}

WriteSet OfRetiredMigrationClaim(const PtahMigrationStatus& before,
                                 const PtahMigrationStatus& after, bool deleting) {
  const std::string& type = before.active_operation().type();
  if (type == operation::kApply) {
    const bool ran = before.has_last_run() != after.has_last_run() ||
                     !SameMessage(before.last_run(), after.last_run());
    if (!ran) return OfDroppedMigrationClaim(after, deleting);
    return deleting ? WriteSet(Write::kRunAccounted) | Write::kMigrationClaimEndedByDeletion
                    : WriteSet(Write::kRunAccounted);
  }
  if (deleting) return Write::kMigrationClaimEndedByDeletion;
  if (type == operation::kHistory && !SameMessage(before.history(), after.history()))
    return Write::kHistoryRecorded;
  if (after.phase() == phase::kPending || after.phase() == phase::kFailed) {
    return OfDroppedMigrationClaim(after, deleting);
  }
  return Write::kArtifactRecorded;
}

WriteSet OfSchemaStatus(const PtahSchemaStatus& before, const PtahSchemaStatus& after,
                        bool deleting, const WriteContext& context) {
  if (!SameEpoch(before.execution_binding(), after.execution_binding())) {
    return OfSchemaBinding(before, after);
  }
  if (!before.has_active_operation() && after.has_active_operation()) return Write::kClaimWritten;
  if (before.has_active_operation() && !after.has_active_operation()) {
    return OfRetiredSchemaClaim(before, after, deleting);
  }
  WriteSet writes = OfRetirement(before, after);
  if (!writes.Has(Write::kRetiredReadingFound) && before.has_active_operation() &&
      SameClaim(before.active_operation(), after.active_operation())) {
    writes |= OfUpdatedClaim(before, after, context);
  }
  if (before.has_pending_lock_release() && !after.has_pending_lock_release())
    writes |= Write::kReleaseCleared;
  if (before.has_pending_observation() && after.has_pending_observation()) {
    const PendingObservation& old = before.pending_observation();
    const PendingObservation& now = after.pending_observation();
    if (old.lease_epoch() != now.lease_epoch() && !writes.Has(Write::kLeaseLossRecorded))
      writes |= Write::kProofLeaseLost;
    if (old.apply_pod_count() != now.apply_pod_count() ||
        old.apply_pod_uids_size() != now.apply_pod_uids_size()) {
      writes |= Write::kPodEvidenceMerged;
    }
  }
  if (before.has_pending_observation() && !after.has_pending_observation())
    writes |= deleting ? Write::kProofAbandoned : Write::kProofWaived;
  if (!writes.empty()) return writes;
  if (!before.plan().has_approval() && after.plan().has_approval()) return Write::kApprovalReserved;
  if (before.plan().has_approval() != after.plan().has_approval()) return Write::kClaimDiscarded;
  if (before.has_plan() && !after.has_plan()) return Write::kClaimDiscarded;
  return OfGates(before, after);
}

WriteSet OfMigrationStatus(const PtahMigrationStatus& before, const PtahMigrationStatus& after,
                           bool deleting, const WriteContext& context) {
  if (!SameEpoch(before.execution_binding(), after.execution_binding())) {
    return before.has_execution_binding() ? Write::kMigrationBindingRotated
                                          : Write::kFirstBindingRecorded;
  }
  if (!before.has_active_operation() && after.has_active_operation()) return Write::kClaimWritten;
  if (before.has_active_operation() && !after.has_active_operation()) {
    return OfRetiredMigrationClaim(before, after, deleting);
  }
  WriteSet writes;
  if (before.has_active_operation() &&
      SameClaim(before.active_operation(), after.active_operation())) {
    writes |= OfUpdatedClaim(before, after, context);
  }
  if (before.has_pending_lock_release() && !after.has_pending_lock_release())
    writes |= Write::kReleaseCleared;
  if (!before.has_pending_lock_release() && after.has_pending_lock_release())
    writes |= Write::kFailedReleaseRecorded;
  if (!before.has_unresolved_run() && after.has_unresolved_run()) writes |= Write::kRecordRestored;
  if (before.has_unresolved_run() && !after.has_unresolved_run()) writes |= Write::kRunAcknowledged;
  if (!writes.empty()) return writes;
  if (after.has_plan() && !SameMessage(before.plan(), after.plan()))
    return Write::kMigrationPlanRecorded;
  if (before.has_plan() && !after.has_plan()) return Write::kMigrationPlanDropped;
  return OfGates(before, after);
}

bool IsDeleting(const ObjectMeta& meta) { return meta.deletion_timestamp_ms() != 0; }

bool HasFinalizer(const ObjectMeta& meta, absl::string_view finalizer) {
  for (const std::string& one : meta.finalizers()) {
    if (one == finalizer) return true;
  }
  return false;
}

WriteSet OfFinalizer(const ObjectMeta& before, const ObjectMeta& after,
                     absl::string_view finalizer) {
  const bool was = HasFinalizer(before, finalizer);
  const bool is = HasFinalizer(after, finalizer);
  if (is && !was) return Write::kFinalizerAdded;
  if (was && !is) return Write::kFinalizerRemoved;
  return {};
}

WriteSet OfCopy(const PtahMigration& before, const PtahMigration& after) {
  const auto old = before.metadata().annotations().find(annotation::kUnresolvedRun);
  const auto now = after.metadata().annotations().find(annotation::kUnresolvedRun);
  const bool was = old != before.metadata().annotations().end();
  const bool is = now != after.metadata().annotations().end();
  if (was && !is) return Write::kCopyRemoved;
  if (!is || (was && old->second == now->second)) return {};
  return before.status().has_unresolved_run() ? Write::kCopyRewritten : Write::kCopyWritten;
}

WriteSet OfLease(const Lease* before, const Lease& after) {
  const bool released = before != nullptr && !before->spec().holder_identity().empty() &&
                        after.spec().holder_identity().empty();
  return released ? Write::kLeaseReleased : Write::kLeaseHeld;
}

WriteSet OfDecision(const DecisionStatus& before, const DecisionStatus& after) {
  if (IsTrue(after.conditions(), condition::kConsumed) &&
      !IsTrue(before.conditions(), condition::kConsumed)) {
    return Write::kApprovalSpent;
  }
  if (IsTrue(after.conditions(), condition::kStale) &&
      !IsTrue(before.conditions(), condition::kStale)) {
    return Write::kApprovalMarkedStale;
  }
  return {};
}

WriteSet OfJob(const Job& before, const Job& after) {
  const bool ttl = after.spec().has_ttl_seconds_after_finished() &&
                   !before.spec().has_ttl_seconds_after_finished();
  return ttl ? WriteSet(Write::kJobCleanupSet) : WriteSet();
}

}  // namespace

std::array<Write, kWriteCount> AllWrites() {
  std::array<Write, kWriteCount> all;
  for (size_t i = 0; i < kWriteCount; ++i) all[i] = static_cast<Write>(i);
  return all;
}

const WriteInfo& InfoOf(Write write) { return kWrites[static_cast<size_t>(write)]; }

std::optional<Write> WriteByName(absl::string_view name) {
  for (const Write write : AllWrites()) {
    if (InfoOf(write).name == name) return write;
  }
  return std::nullopt;
}

std::string WriteNames(WriteSet writes) {
  std::string names;
  for (const Write write : AllWrites()) {
    if (writes.Has(write)) absl::StrAppend(&names, names.empty() ? "" : "+", InfoOf(write).name);
  }
  return names.empty() ? "unlisted" : names;
}

std::string DescribeWrite(WriteSet writes, sim::Handle before, sim::Handle after) {
  std::vector<std::string> actions;
  for (const Write write : AllWrites()) {
    if (!writes.Has(write)) continue;
    std::string does(InfoOf(write).does);
    if (write == Write::kClaimWritten && after != nullptr) {
      const ResourceView view = ViewOf(after);
      if (view.claim != nullptr) does = absl::StrCat("claims the ", view.claim->type());
    }
    if (write == Write::kLeaseHeld && before != nullptr && after != nullptr &&
        before->As<Lease>().spec().holder_identity() ==
            after->As<Lease>().spec().holder_identity()) {
      does = "renews the Lease";
    }
    actions.push_back(std::move(does));
  }
  return actions.empty() ? "makes an unlisted write" : absl::StrJoin(actions, ", ");
}

WriteSet WritesOf(const Request& request, sim::Handle before, sim::Handle after,
                  const WriteContext& context) {
  const bool status = request.subresource == Subresource::kStatus;
  switch (request.key.kind) {
    case Kind::kPtahSchema: {
      if (before == nullptr) return {};
      const PtahSchema& old = before->As<PtahSchema>();
      // Removing the last finalizer of a deleted object removes the object.
      if (after == nullptr) return Write::kFinalizerRemoved;
      const PtahSchema& now = after->As<PtahSchema>();
      return status
                 ? OfSchemaStatus(old.status(), now.status(), IsDeleting(old.metadata()), context)
                 : OfFinalizer(old.metadata(), now.metadata(), kSchemaFinalizer);
    }
    case Kind::kPtahMigration: {
      if (before == nullptr) return {};
      const PtahMigration& old = before->As<PtahMigration>();
      if (after == nullptr) return Write::kFinalizerRemoved;
      const PtahMigration& now = after->As<PtahMigration>();
      return status ? OfMigrationStatus(old.status(), now.status(), IsDeleting(old.metadata()),
                                        context)
                    : OfFinalizer(old.metadata(), now.metadata(), kMigrationFinalizer) |
                          OfCopy(old, now);
    }
    case Kind::kLease:
      if (after == nullptr) return {};
      return OfLease(before == nullptr ? nullptr : &before->As<Lease>(), after->As<Lease>());
    case Kind::kConfigMap:
      return before == nullptr ? WriteSet(Write::kPlanProjected) : WriteSet();
    case Kind::kPtahSchemaApproval:
      if (before == nullptr || after == nullptr || !status) return {};
      return OfDecision(before->As<PtahSchemaApproval>().status(),
                        after->As<PtahSchemaApproval>().status());
    case Kind::kPtahMigrationApproval:
      if (before == nullptr || after == nullptr || !status) return {};
      return OfDecision(before->As<PtahMigrationApproval>().status(),
                        after->As<PtahMigrationApproval>().status());
    case Kind::kPtahMigrationRunAcknowledgment:
      return before != nullptr && after != nullptr && status
                 ? WriteSet(Write::kAcknowledgmentEvaluated)
                 : WriteSet();
    case Kind::kJob:
      if (before == nullptr) return Write::kJobCreated;
      return after == nullptr ? WriteSet() : OfJob(before->As<Job>(), after->As<Job>());
    case Kind::kPtahSchemaPlan:
      if (before == nullptr) return Write::kSchemaPlanCreated;
      return status && after != nullptr ? WriteSet(Write::kPlanMadeReady) : WriteSet();
    case Kind::kPtahSchemaPlanChunk:
      return before == nullptr ? WriteSet(Write::kPlanChunkCreated) : WriteSet();
    case Kind::kPtahMigrationPlan:
      return before == nullptr ? WriteSet(Write::kMigrationPlanCreated) : WriteSet();
    case Kind::kPtahRealm:
    case Kind::kPod:
    case Kind::kServiceAccount:
    case Kind::kLimitRange:
    case Kind::kRuntimeClass:
    case Kind::kPriorityClass:
      return {};
  }
  return {};
}

}  // namespace model

// String constants of the API: phases, conditions, reasons, policies, outcomes, finalizers,
// annotations and labels.
//
// As in Kubernetes, these are strings rather than enums, so unknown values survive a
// round trip. Each set has its own namespace: phase::kFailed is not run_outcome::kFailed.
//
// See: docs/lifecycle/objects.md, lifecycle/rules/.

#ifndef LIFECYCLE_API_NAMES_H_
#define LIFECYCLE_API_NAMES_H_

namespace lifecycle::api {

inline constexpr char kGroup[] = "operator.ptah.run";
inline constexpr char kGroupVersion[] = "operator.ptah.run/v1alpha1";

// Added before the first claim, and removed once no status record needs the resource to exist.
inline constexpr char kSchemaFinalizer[] = "operator.ptah.run/active-operation";
inline constexpr char kMigrationFinalizer[] = "operator.ptah.run/migration-operation";
// The API server adds these for a deletion's propagation policy.
inline constexpr char kForegroundFinalizer[] = "foregroundDeletion";
inline constexpr char kOrphanFinalizer[] = "orphan";

namespace phase {
inline constexpr char kPending[] = "Pending";
inline constexpr char kResolving[] = "Resolving";
inline constexpr char kVerifying[] = "Verifying";
inline constexpr char kPlanning[] = "Planning";
inline constexpr char kAwaitingApproval[] = "AwaitingApproval";
inline constexpr char kBlocked[] = "Blocked";
inline constexpr char kApplying[] = "Applying";
inline constexpr char kInSync[] = "InSync";
inline constexpr char kSuspended[] = "Suspended";
inline constexpr char kFailed[] = "Failed";
// PtahSchema only.
inline constexpr char kObserving[] = "Observing";
inline constexpr char kReadyToApply[] = "ReadyToApply";
inline constexpr char kVerifyingConvergence[] = "VerifyingConvergence";
// PtahMigration only.
inline constexpr char kReading[] = "Reading";
inline constexpr char kVerifyingHistory[] = "VerifyingHistory";
}  // namespace phase

// `activeOperation.type`.
namespace operation {
inline constexpr char kResolve[] = "Resolve";
inline constexpr char kVerify[] = "Verify";
inline constexpr char kApply[] = "Apply";
// PtahSchema only.
inline constexpr char kObserve[] = "Observe";
inline constexpr char kPlan[] = "Plan";
// PtahMigration only.
inline constexpr char kHistory[] = "History";
}  // namespace operation

// Operation names in the runner protocol (lifecycle/rules/operation.h).
namespace runner_operation {
inline constexpr char kResolve[] = "resolve";
inline constexpr char kVerify[] = "verify";
inline constexpr char kObserve[] = "observe";
inline constexpr char kPlan[] = "plan";
inline constexpr char kApply[] = "apply";
inline constexpr char kMigrationHistory[] = "migration-history";
inline constexpr char kMigrationApply[] = "migration-apply";
}  // namespace runner_operation

// `Condition.status`.
namespace condition_status {
inline constexpr char kTrue[] = "True";
inline constexpr char kFalse[] = "False";
inline constexpr char kUnknown[] = "Unknown";
}  // namespace condition_status

// `Condition.type`, of every kind.
namespace condition {
inline constexpr char kReady[] = "Ready";
inline constexpr char kApprovalRequired[] = "ApprovalRequired";
inline constexpr char kArtifactVerified[] = "ArtifactVerified";
inline constexpr char kWaitingForLease[] = "WaitingForLease";  // Present only while it is True.
inline constexpr char kStalled[] = "Stalled";                  // Likewise.
// PtahSchema only.
inline constexpr char kArtifactResolved[] = "ArtifactResolved";
inline constexpr char kEngineSupported[] = "EngineSupported";
inline constexpr char kDatabaseReachable[] = "DatabaseReachable";
inline constexpr char kDriftDetected[] = "DriftDetected";
inline constexpr char kPlanReady[] = "PlanReady";
inline constexpr char kApplying[] = "Applying";
inline constexpr char kInSync[] = "InSync";
inline constexpr char kSuspended[] = "Suspended";
inline constexpr char kReconciliationFailed[] = "ReconciliationFailed";
// PtahMigration only.
inline constexpr char kProgressing[] = "Progressing";
inline constexpr char kBlocked[] = "Blocked";
// Approvals and acknowledgments.
inline constexpr char kAccepted[] = "Accepted";
inline constexpr char kStale[] = "Stale";
inline constexpr char kConsumed[] = "Consumed";
// Jobs.
inline constexpr char kJobComplete[] = "Complete";
inline constexpr char kJobFailed[] = "Failed";
// Since Kubernetes 1.31, a Job first gets one of these two conditions, and becomes Complete or
// Failed only after its last Pod has terminated.
inline constexpr char kJobSuccessCriteriaMet[] = "SuccessCriteriaMet";
inline constexpr char kJobFailureTarget[] = "FailureTarget";
inline constexpr char kJobSuspended[] = "Suspended";
}  // namespace condition

// `Condition.reason`. Informational: no safety decision depends on a reason
// (decide-without-phases).
namespace reason {
inline constexpr char kDispatchCommitted[] = "DispatchCommitted";
inline constexpr char kPlanNoLongerCurrent[] = "PlanNoLongerCurrent";
inline constexpr char kSupersededApproval[] = "SupersededApproval";
inline constexpr char kExecutionBindingChanged[] = "ExecutionBindingChanged";
inline constexpr char kUnsupportedEngine[] = "UnsupportedEngine";
inline constexpr char kRunAcknowledged[] = "RunAcknowledged";
inline constexpr char kRunNotUnresolved[] = "RunNotUnresolved";
inline constexpr char kRealmNotAuthorized[] = "RealmNotAuthorized";
inline constexpr char kRealmConflict[] = "RealmConflict";
inline constexpr char kHistoryDirty[] = "HistoryDirty";
inline constexpr char kHistoryModified[] = "HistoryModified";
inline constexpr char kHistoryOutOfOrder[] = "HistoryOutOfOrder";
inline constexpr char kHistoryAhead[] = "HistoryAhead";
inline constexpr char kApplyHadNoEffect[] = "ApplyHadNoEffect";
inline constexpr char kTargetMoved[] = "TargetMoved";
inline constexpr char kApplyOutcomeUnknown[] = "ApplyOutcomeUnknown";
// Reasons that the Job controller sets on a Failed condition.
inline constexpr char kBackoffLimitExceeded[] = "BackoffLimitExceeded";
inline constexpr char kDeadlineExceeded[] = "DeadlineExceeded";
// The termination reason of a container that the kubelet cannot find.
inline constexpr char kNodeLost[] = "NodeLost";
inline constexpr char kContainerStatusUnknown[] = "ContainerStatusUnknown";
}  // namespace reason

// The telemetry counter of Jobs that this process created and recorded.
inline constexpr char kOperationsStartedCounter[] = "ptah_operations_started_total";

// `Event.reason`.
namespace event {
inline constexpr char kOperationStarted[] = "OperationStarted";
inline constexpr char kDispatchWindowPassed[] = "DispatchWindowPassed";
inline constexpr char kUnresolvedRunRestored[] = "UnresolvedRunRestored";
inline constexpr char kMigrationJobCleanupDeferred[] = "MigrationJobCleanupDeferred";
inline constexpr char kJobCleanupRefused[] = "JobCleanupRefused";
inline constexpr char kRequestFailed[] = "RequestFailed";
inline constexpr char kRequestRefused[] = "RequestRefused";
inline constexpr char kReconcileFailed[] = "ReconcileFailed";
inline constexpr char kJobLeftBehind[] = "JobLeftBehind";
inline constexpr char kLeaseLeftToExpire[] = "LeaseLeftToExpire";
inline constexpr char kProofAbandoned[] = "ProofAbandoned";
inline constexpr char kUnknownOperation[] = "UnknownOperation";
}  // namespace event

// `policy.apply`; an empty value is OnApproval.
namespace apply_policy {
inline constexpr char kNever[] = "Never";
inline constexpr char kOnApproval[] = "OnApproval";
inline constexpr char kAlways[] = "Always";
}  // namespace apply_policy

// `PtahRealm.spec.sharing`.
namespace sharing {
inline constexpr char kExclusive[] = "Exclusive";
inline constexpr char kShared[] = "Shared";
}  // namespace sharing

// `pendingObservation.outcome` of a schema.
namespace proof_outcome {
inline constexpr char kApplySucceeded[] = "ApplySucceeded";
inline constexpr char kOutcomeUnknown[] = "OutcomeUnknown";
}  // namespace proof_outcome

// `lastRun.outcome` and `unresolvedRun.outcome` of a migration.
namespace run_outcome {
inline constexpr char kUpToDate[] = "UpToDate";
inline constexpr char kApplied[] = "Applied";
inline constexpr char kFailed[] = "Failed";
inline constexpr char kPartial[] = "Partial";
inline constexpr char kUnknown[] = "Unknown";
}  // namespace run_outcome

// `migrationRun.outcome` of a frame, and the summary's (lifecycle/api/frame.proto).
namespace report_outcome {
inline constexpr char kUpToDate[] = "up-to-date";
inline constexpr char kApplied[] = "applied";
inline constexpr char kDryRun[] = "dry-run";
inline constexpr char kFailed[] = "failed";
inline constexpr char kPartial[] = "partial";
inline constexpr char kUnknown[] = "unknown";
}  // namespace report_outcome

// `planOutcome` of a frame.
namespace plan_outcome {
inline constexpr char kChanges[] = "Changes";
inline constexpr char kNoChanges[] = "NoChanges";
}  // namespace plan_outcome

// `registryAuthFrom.mode`; an empty value is Environment.
namespace registry_auth {
inline constexpr char kEnvironment[] = "Environment";
inline constexpr char kDockerConfigJson[] = "DockerConfigJSON";
}  // namespace registry_auth

// `resolvedRun.resolution`.
namespace resolution {
inline constexpr char kHistoryRead[] = "HistoryRead";
inline constexpr char kAcknowledged[] = "Acknowledged";
}  // namespace resolution

namespace pod_phase {
inline constexpr char kPending[] = "Pending";
inline constexpr char kRunning[] = "Running";
inline constexpr char kSucceeded[] = "Succeeded";
inline constexpr char kFailed[] = "Failed";
inline constexpr char kUnknown[] = "Unknown";
}  // namespace pod_phase

// The service account of a Pod that does not specify one.
inline constexpr char kDefaultServiceAccount[] = "default";

// Fixed values in every operation Job (docs/lifecycle/objects.md#job).
namespace job_shape {
inline constexpr char kNonIndexed[] = "NonIndexed";
inline constexpr char kReplaceFailed[] = "Failed";  // podReplacementPolicy
inline constexpr char kRestartNever[] = "Never";
inline constexpr char kTerminationMessagePath[] = "/dev/termination-log";
inline constexpr char kTerminationMessageFile[] = "File";  // terminationMessagePolicy
}  // namespace job_shape

namespace annotation {
// On a PtahMigration: a JSON copy of status.unresolvedRun that survives a restore without status.
inline constexpr char kUnresolvedRun[] = "operator.ptah.run/unresolved-run";
// On a PtahSchema, set by a user: the operation ID of an Apply whose proof is to end unfinished.
inline constexpr char kSettleProof[] = "operator.ptah.run/settle-proof";
// On a Lease: identifies the current acquisition.
inline constexpr char kLeaseEpoch[] = "operator.ptah.run/lease-epoch";
// On a Job and its Pod template: the envelope that ties them to a claim.
inline constexpr char kOperationId[] = "operator.ptah.run/operation-id";
inline constexpr char kInputFingerprint[] = "operator.ptah.run/input-fingerprint";
inline constexpr char kPtahVersion[] = "operator.ptah.run/ptah-version";
inline constexpr char kExecutionBindingId[] = "operator.ptah.run/execution-binding-id";
inline constexpr char kControllerImage[] = "operator.ptah.run/controller-image";
inline constexpr char kControllerRevision[] = "operator.ptah.run/controller-revision";
inline constexpr char kControllerStateVersion[] = "operator.ptah.run/controller-state-version";
inline constexpr char kAdmissionSnapshotDigest[] = "operator.ptah.run/admission-snapshot-digest";
// Schema Apply only.
inline constexpr char kPlanFingerprint[] = "operator.ptah.run/plan-fingerprint";
inline constexpr char kPlanContentDigest[] = "operator.ptah.run/plan-content-digest";
// Mutating operations only; its value is "false".
inline constexpr char kSafeToEvict[] = "cluster-autoscaler.kubernetes.io/safe-to-evict";
}  // namespace annotation

namespace label {
inline constexpr char kManagedBy[] = "app.kubernetes.io/managed-by";
inline constexpr char kManagedByValue[] = "ptah-operator";
inline constexpr char kComponent[] = "app.kubernetes.io/component";
inline constexpr char kSchemaOperation[] = "schema-operation";
inline constexpr char kMigrationOperation[] = "migration-operation";
// The name of the resource that a Job, plan, chunk or projection belongs to.
inline constexpr char kSchema[] = "operator.ptah.run/schema";
inline constexpr char kMigration[] = "operator.ptah.run/migration";
inline constexpr char kPlan[] = "operator.ptah.run/plan";
// The operation type in lower case, and a short hash of the operation ID.
inline constexpr char kOperation[] = "operator.ptah.run/operation";
inline constexpr char kOperationHash[] = "operator.ptah.run/operation-hash";
// The key and value that mark a realm's Lease.
inline constexpr char kCoordination[] = "operator.ptah.run/coordination";
inline constexpr char kDatabaseTarget[] = "database-target";
// Generated by the API server for a Job's selector and Pods. Matching checks that they refer to the
// Job and then ignores them (lifecycle/rules/job_claim.h).
inline constexpr char kControllerUid[] = "batch.kubernetes.io/controller-uid";
inline constexpr char kJobName[] = "batch.kubernetes.io/job-name";
inline constexpr char kLegacyControllerUid[] = "controller-uid";
inline constexpr char kLegacyJobName[] = "job-name";
}  // namespace label

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_NAMES_H_

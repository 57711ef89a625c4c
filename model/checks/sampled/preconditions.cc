#include "model/checks/sampled/preconditions.h"

#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"

namespace model::sampled {
namespace {

using lifecycle::api::Kind;
using enum Input;

constexpr char kLiveObject[] = "gone,metadata{uid|deletion_timestamp_ms}";
constexpr char kSamePolicy[] = "gone,metadata.uid,data[policy.yaml],binary_data[policy.yaml]";
// hold-the-job-to-its-claim.
constexpr char kWholeJob[] =
    "metadata{name|namespace|labels|annotations|owner_references},spec,"
    "-spec.selector disappears,-spec.selector.match_labels,spec.selector.match_labels grows,"
    "-spec.template.spec.service_account cleared,"
    "-spec.template.metadata{labels[controller-uid] removed|labels[job-name] removed|"
    "labels[batch.kubernetes.io/controller-uid] removed|"
    "labels[batch.kubernetes.io/job-name] removed},-spec{suspend cleared|manual_selector cleared|"
    "ttl_seconds_after_finished}";
constexpr char kClaimOfJob[] =
    "metadata.uid,status.active_operation{id|type|job_name|job_uid|execution_binding_id|"
    "input_fingerprint set|admission_snapshot},status.active_operation disappears";
// docs/lifecycle/objects.md#who-may-approve.
constexpr char kAwaitsApproval[] =
    "gone,metadata{uid|generation|deletion_timestamp_ms},status{phase|observed_generation|"
    "active_operation appears|plan disappears|plan.name|plan.uid|execution_binding.epoch}";
constexpr char kCurrentSchemaPlan[] =
    "gone,metadata{uid|deletion_timestamp_ms},spec,-spec{size|actual_state_fingerprint|"
    "desired_state_fingerprint|dialect|destructive|privilege_changes|statement_count|chunks},"
    "status{published_chunks shrinks|conditions[0].status}";
constexpr char kInputsOfSchemaPlan[] =
    "spec{policy|target.engine|target.coordination_key|execution.connect_timeout_seconds},"
    "status.source{digest|verification_policy_uid|verification_policy_digest},"
    "status.target.identity_digest,status.plan{name|uid|fingerprint|content_digest|"
    "artifact_digest|coordination_digest|target_identity_digest|policy_fingerprint|"
    "verification_policy_uid|verification_policy_digest}";
constexpr char kCurrentMigrationPlan[] =
    "gone,metadata{uid|deletion_timestamp_ms},spec,-spec{migration_ref.name|fingerprint|"
    "migrations|current_version|controller_image|controller_revision|runner_image|"
    "created_at_ms}";
constexpr char kCurrentPlan[] =
    "gone,metadata{uid|deletion_timestamp_ms},spec{contract_version|artifact_digest|"
    "coordination_digest|target_identity_digest|policy_fingerprint|verification_policy_uid|"
    "verification_policy_digest|execution_binding_id|controller_state_version|ptah_version|"
    "executor_image|runner_protocol_version}";
constexpr char kInputsOfMigrationPlan[] =
    "spec{artifact|policy|target|execution.connect_timeout_seconds},-spec{artifact.oci_ref|"
    "policy.apply|target.shared_realm|target.proxy_keeps_sessions},status{artifact.digest|"
    "history.fingerprint|history.target_identity_digest|execution_binding|"
    "verification_policy_uid|verification_policy_digest}";
constexpr char kValidApproval[] =
    "gone,metadata.deletion_timestamp_ms,spec{schema_ref|migration_ref.uid|plan_ref.uid|"
    "plan_fingerprint|approver.username cleared|mutation_request_uid cleared}";
// parse-the-frame, fall-back-to-the-summary.
constexpr char kFrameOfReading[] =
    "protocol_version,operation,operation_id,mutation_started,uncertain,error appears,"
    "migration_run appears,plan_outcome,truncation.stdout";
constexpr char kFrameOfApply[] =
    "protocol_version,operation,operation_id,uncertain,coordination_digest,"
    "target_identity_digest,migration_history appears,plan_outcome,migration_run.outcome,"
    "migration_run disappears";
constexpr char kTrustedPod[] =
    "gone,metadata{uid cleared|owner_references|"
    "annotations[operator.ptah.run/admission-snapshot-digest]},spec{containers|"
    "init_containers|volumes|restart_policy|service_account_name|active_deadline_seconds},"
    "status.container_statuses[0]{name|restart_count|state.terminated disappears}";
constexpr char kJobOfOnePod[] =
    "gone,metadata{uid|generation set|owner_references},status{succeeded set|failed set},"
    "spec.backoff_limit";
constexpr char kOwnLease[] =
    "gone,spec.holder_identity,metadata.annotations[operator.ptah.run/lease-epoch]";

// docs/lifecycle/objects.md#webhooks.
constexpr Precondition<Kind> kCreates[] = {
    {Kind::kJob, "", kRequest, kWholeJob},
    {Kind::kJob, "", kRequest, "metadata.finalizers,spec.ttl_seconds_after_finished"},
    {Kind::kJob, "", kResource, kLiveObject},
    {Kind::kJob, "", kResource, kClaimOfJob},
    {Kind::kJob, "", kResource, "status.execution_binding.epoch"},
    {Kind::kJob, "Apply", kResource,
     "metadata.generation,spec.policy.apply set,status.unresolved_run appears"},
    {Kind::kJob, "Apply", kSchema, kInputsOfSchemaPlan},
    {Kind::kJob, "Apply", kMigration, kInputsOfMigrationPlan},
    {Kind::kJob, "Apply", kResource,
     "status{plan.approval disappears|active_operation.approval_ref}"},
    {Kind::kJob, "Apply", kPlan, kCurrentPlan},
    {Kind::kJob, "Apply", kChunk, "gone,spec"},
    {Kind::kJob, "Apply", kProjection,
     "gone,metadata{labels|owner_references|deletion_timestamp_ms},-metadata.labels grows,data,"
     "binary_data,immutable"},
    {Kind::kJob, "Apply", kPolicy, kSamePolicy},
    {Kind::kJob, "Apply", kDecision, "gone,metadata{uid|deletion_timestamp_ms},status disappears"},
    {Kind::kPod, "", kRequest,
     "metadata.annotations[operator.ptah.run/admission-snapshot-digest],spec,-spec{node_name|"
     "tolerations is swapped}"},
    {Kind::kPod, "", kPodSettings, "gone,metadata.uid"},
    {Kind::kPtahSchemaPlan, "", kRequest,
     "metadata{name|namespace|owner_references},spec,status appears"},
    {Kind::kPtahSchemaPlan, "", kSchema, kClaimOfJob},
    {Kind::kPtahSchemaPlan, "", kSchema,
     "gone,status{execution_binding|source.digest|target.identity_digest|"
     "target.coordination_digest}"},
    {Kind::kPtahSchemaPlan, "", kJob,
     "gone,metadata{uid|labels},spec.backoff_limit,status disappears"},
    {Kind::kPtahSchemaPlanChunk, "", kRequest, "metadata{name|namespace|owner_references},spec"},
    {Kind::kPtahSchemaPlanChunk, "", kPlan, kLiveObject},
    {Kind::kConfigMap, "", kRequest,
     "metadata{name|namespace|labels|annotations|owner_references|finalizers},data,"
     "binary_data,immutable"},
    {Kind::kConfigMap, "", kPlan, kLiveObject},
    {Kind::kConfigMap, "", kChunk, "gone,spec"},
    {Kind::kConfigMap, "", kSchema,
     "gone,metadata.uid,status{plan.uid|active_operation disappears},"
     "status.active_operation{type|dispatch_started|job_uid}"},
    {Kind::kPtahMigrationPlan, "", kRequest,
     "metadata{name|namespace|owner_references},spec,-spec.created_at_ms"},
    {Kind::kPtahMigrationPlan, "", kMigration, kInputsOfMigrationPlan},
    {Kind::kPtahMigrationPlan, "", kMigration,
     "gone,metadata.uid,status{unresolved_run appears|history.pending_count}"},
    {Kind::kPtahMigrationPlan, "", kPolicy, kSamePolicy},
    {Kind::kPtahSchemaApproval, "", kRequest, "spec{schema_ref|plan_ref|plan_fingerprint}"},
    {Kind::kPtahSchemaApproval, "", kSchema, kAwaitsApproval},
    {Kind::kPtahSchemaApproval, "", kSchema, kInputsOfSchemaPlan},
    {Kind::kPtahSchemaApproval, "", kSchema, "status.plan.approval appears"},
    {Kind::kPtahSchemaApproval, "", kPlan, kCurrentSchemaPlan},
    {Kind::kPtahSchemaApproval, "", kPolicy, kSamePolicy},
    {Kind::kPtahMigrationApproval, "", kRequest,
     "spec{migration_ref|plan_ref|plan_fingerprint|history_fingerprint set|"
     "artifact_digest set|coordination_digest set|target_identity_digest set|"
     "policy_fingerprint set|verification_policy_uid set|verification_policy_digest set|"
     "execution_binding_id set}"},
    {Kind::kPtahMigrationApproval, "", kMigration, kAwaitsApproval},
    {Kind::kPtahMigrationApproval, "", kMigration, kInputsOfMigrationPlan},
    {Kind::kPtahMigrationApproval, "", kPlan, kCurrentMigrationPlan},
    {Kind::kPtahMigrationApproval, "", kPolicy, kSamePolicy},
    {Kind::kPtahMigrationRunAcknowledgment, "", kRequest, "spec{migration_ref|operation_id}"},
    {Kind::kPtahMigrationRunAcknowledgment, "", kMigration, kLiveObject},
    {Kind::kPtahMigrationRunAcknowledgment, "", kMigration,
     "status{unresolved_run disappears|unresolved_run.operation_id}"},
};

constexpr Precondition<Kind> kCleanups[] = {
    {Kind::kJob, "", kRequest, "metadata,spec,status,-metadata.generation"},
    {Kind::kJob, "", kJob, kWholeJob},
    {Kind::kJob, "", kJob, "metadata.uid,spec.ttl_seconds_after_finished"},
    {Kind::kJob, "", kResource, "gone,metadata.uid"},
    {Kind::kJob, "Resolve", kJob, "status disappears"},
    {Kind::kJob, "Resolve", kResource, kClaimOfJob},
    {Kind::kJob, "Apply", kResource, kClaimOfJob},
    {Kind::kJob, "Apply", kResource,
     "status.execution_binding{epoch|ptah_version|controller_state_version}"},
    {Kind::kJob, "Apply", kSchema,
     "status.plan disappears,status.plan{name cleared|uid cleared|fingerprint|content_digest|"
     "execution_binding_id|ptah_version|controller_state_version}"},
    {Kind::kJob, "retired", kJob, "status disappears"},
    {Kind::kJob, "retired", kSchema, "status.pending_binding_retirement{retired_epoch|job}"},
};

constexpr Precondition<Write> kWrites[] = {
    // decide-on-a-schema-plan, decide-on-a-migration-plan, select-an-approval.
    {Write::kApprovalReserved, "", kDecision, kValidApproval},
    {Write::kApprovalReserved, "", kDecision, "spec{plan_ref|approved_at_ms cleared}"},
    {Write::kClaimWritten, "", kResource,
     "metadata.deletion_timestamp_ms,status.execution_binding"},
    {Write::kClaimWritten, kOutsideAProof, kResource, "spec.suspend"},
    {Write::kClaimWritten, "", kSchema,
     "status{plan|applied|pending_observation.plan}.controller_state_version set"},
    {Write::kClaimWritten, "Verify", kPolicy, "gone"},
    {Write::kClaimWritten, "Observe", kPolicy, kSamePolicy},
    {Write::kClaimWritten, "Apply", kResource, "metadata.generation,status.unresolved_run appears"},
    {Write::kClaimWritten, "Apply", kSchema, kInputsOfSchemaPlan},
    {Write::kClaimWritten, "Apply", kSchema, "status.plan.approval"},
    {Write::kClaimWritten, "Apply", kMigration, kInputsOfMigrationPlan},
    {Write::kClaimWritten, "Apply", kPlan, kCurrentPlan},
    {Write::kClaimWritten, "Apply", kPolicy, kSamePolicy},
    {Write::kClaimWritten, "Apply", kDecision, kValidApproval},
    {Write::kClaimWritten, "proof Observe", kLease, kOwnLease},
    // fingerprint-the-inputs, authorize-the-claim.
    {Write::kSnapshotStored, "", kResource,
     "status{execution_binding|active_operation.input_fingerprint}"},
    {Write::kSnapshotStored, kOutsideAProof, kResource, "spec.suspend"},
    {Write::kSnapshotStored, "", kMigration,
     "metadata.generation,spec{target|artifact.oci_ref|artifact.transport|"
     "artifact.verification_policy_from|policy.lock_timeout_seconds|policy.transaction_mode|"
     "execution.connect_timeout_seconds}"},
    {Write::kSnapshotStored, "Resolve", kSchema,
     "metadata.generation,spec.desired,-spec.desired.verification_policy_from"},
    {Write::kSnapshotStored, "Verify", kResource,
     "status{artifact.digest|source.digest|source.requested_reference|"
     "source.resolved_reference}"},
    {Write::kSnapshotStored, "Verify", kPolicy, kSamePolicy},
    {Write::kSnapshotStored, "Observe", kSchema,
     "spec{target|policy.exclude|policy.drift_severity|policy.lock_timeout_seconds|"
     "execution.connect_timeout_seconds},status.source.digest"},
    {Write::kSnapshotStored, "Plan", kSchema,
     "spec{target|dev|policy.protected_tables},status.target.identity_digest"},
    {Write::kSnapshotStored, "proof Plan", kSchema,
     "status.pending_observation{outcome|source|target}"},
    {Write::kSnapshotStored, "Apply", kSchema, "status.source.resolved_reference"},
    {Write::kSnapshotStored, "Apply", kDecision, kLiveObject},
    {Write::kSnapshotStored, "Apply", kChunk, "gone,metadata.uid,spec"},
    // all-before-the-mark.
    {Write::kJobCreated, "", kResource, "status.active_operation{type|job_uid|admission_snapshot}"},
    {Write::kJobCreated, "Apply", kResource,
     "status.unresolved_run appears,status.active_operation{dispatch_started|lease_epoch|"
     "lease_continuity_lost|dispatch_not_after_ms|execution_not_after_ms}"},
    {Write::kJobCreated, "Apply", kPlan, kCurrentPlan},
    {Write::kJobCreated, "Apply", kPlan,
     "spec{size|dialect|destructive|privilege_changes|statement_count|chunks},"
     "status.published_chunks,-status.published_chunks is swapped"},
    {Write::kJobCreated, "Apply", kProjection,
     "metadata{owner_references|deletion_timestamp_ms|labels},-metadata.labels grows,data,"
     "binary_data,immutable"},
    {Write::kJobCreated, "Apply", kPolicy, kSamePolicy},
    {Write::kJobCreated, "Apply", kDecision, kLiveObject},
    {Write::kJobCreated, "Apply", kLease, kOwnLease},
    {Write::kJobAdopted, "Apply", kJob, kWholeJob},
    // check-a-reading, settle-the-proof.
    {Write::kSchemaReadingRecorded, "", kFrame, kFrameOfReading},
    {Write::kSchemaReadingRecorded, "Resolve", kJob, kJobOfOnePod},
    {Write::kSchemaReadingRecorded, "Verify", kFrame, "resolved_digest,verification_policy_digest"},
    {Write::kSchemaReadingRecorded, "Verify", kPolicy, kSamePolicy},
    {Write::kSchemaReadingRecorded, "Observe", kFrame, "coordination_digest"},
    {Write::kSchemaReadingRecorded, "proof Observe", kFrame,
     "coordination_digest,target_identity_digest"},
    {Write::kSchemaPlanRecorded, "", kFrame, kFrameOfReading},
    {Write::kSchemaPlanCreated, "", kFrame,
     "coordination_digest,target_identity_digest,stdout,plan_content_digest"},
    {Write::kPlanMadeReady, "", kPlan,
     "metadata{owner_references|deletion_timestamp_ms},spec,-spec{controller_image|"
     "controller_revision|runner_image}"},
    {Write::kPlanMadeReady, "", kChunk, "metadata{owner_references|deletion_timestamp_ms},spec"},
    {Write::kProofSettled, "", kFrame, kFrameOfReading},
    {Write::kProofSettled, "", kFrame,
     "coordination_digest,target_identity_digest,resolved_digest set,"
     "verification_policy_digest set"},
    {Write::kProofSettled, "", kPolicy, kSamePolicy},
    {Write::kProofSettled, "", kLease, kOwnLease},
    {Write::kArtifactRecorded, "", kFrame, kFrameOfReading},
    {Write::kArtifactRecorded, "Resolve", kFrame, "resolved_digest,resolved_reference cleared"},
    {Write::kArtifactRecorded, "Verify", kFrame, "resolved_digest,verification_policy_digest"},
    {Write::kArtifactRecorded, "Verify", kPolicy, kSamePolicy},
    {Write::kHistoryRecorded, "", kFrame, kFrameOfReading},
    {Write::kHistoryRecorded, "", kFrame,
     "coordination_digest,target_identity_digest,migration_history disappears,"
     "migration_history.fingerprint cleared"},
    {Write::kMigrationPlanCreated, "", kFrame, "migration_history{fingerprint|dirty|pending}"},
    {Write::kMigrationPlanCreated, "", kPolicy, kSamePolicy},
    {Write::kMigrationPlanRecorded, "", kPlan,
     "metadata.deletion_timestamp_ms,spec{fingerprint|migration_ref.uid}"},
    // read-a-schema-run, read-a-migration-run, docs/lifecycle/objects.md#pending-observation.
    {Write::kApplySucceeded, "", kFrame, kFrameOfApply},
    {Write::kApplySucceeded, "", kFrame, "error appears"},
    {Write::kApplySucceeded, "", kPod, kTrustedPod},
    {Write::kApplySucceeded, "", kJob, kJobOfOnePod},
    {Write::kApplySucceeded, "", kLease, kOwnLease},
    {Write::kApplySucceeded, "", kPlan, "gone,metadata.uid"},
    {Write::kApplyUnknown, "", kSchema,
     "status.plan{coordination_digest|target_identity_digest|artifact_digest},"
     "status.active_operation{job_name cleared|target disappears|source.digest|"
     "source.resolved_reference cleared|execution_not_after_ms cleared|"
     "termination_grace_period_seconds cleared|lease_duration_seconds cleared}"},
    {Write::kRunAccounted, "", kFrame, kFrameOfApply},
    {Write::kRunAccounted, "", kSummary,
     "protocol_version,operation,operation_id,frame_digest,mutation_started,uncertain,"
     "coordination_digest,target_identity_digest,migration disappears,migration{outcome|"
     "applied_count cleared}"},
    {Write::kRunAccounted, "", kPod, kTrustedPod},
    {Write::kRunAccounted, "", kJob, kJobOfOnePod},
    {Write::kRunAccounted, "", kLease, kOwnLease},
    {Write::kRunAccounted, "", kPlan, "gone,metadata.uid"},
    {Write::kLeaseReleased, "", kLease, "gone,spec.holder_identity"},
    // process-acknowledgments, docs/lifecycle/objects.md#copy-of-an-unresolved-run.
    {Write::kRunAcknowledged, "", kDecision,
     "gone,metadata.deletion_timestamp_ms,spec{migration_ref.uid|operation_id|"
     "acknowledged_by.username cleared|acknowledged_at_ms cleared|"
     "mutation_request_uid cleared}"},
    {Write::kRunAcknowledged, "", kMigration, "spec.suspend"},
    {Write::kRecordRestored, "", kCopy,
     "outcome,operation_id,plan_ref{name cleared|uid cleared},target_identity_digest set,"
     "recorded_at_ms cleared,dispatched_by appears,dispatched_by{controller_image|"
     "controller_revision cleared|controller_state_version cleared|ptah_version cleared}"},
    // find-the-retired-reading, find-the-retired-apply.
    {Write::kRetiredReadingFound, "", kJob, "gone,metadata{labels|annotations|owner_references}"},
    {Write::kRetiredApplyFound, "", kJob, "gone,metadata{labels|annotations|owner_references}"},
};

}  // namespace

absl::Span<const Precondition<Kind>> CreatePreconditions() { return kCreates; }
absl::Span<const Precondition<Kind>> CleanupPreconditions() { return kCleanups; }
absl::Span<const Precondition<Write>> WritePreconditions() { return kWrites; }

std::vector<std::string> PatternsOf(absl::string_view fields) {
  std::vector<std::string> patterns;
  for (const absl::string_view item : absl::StrSplit(fields, ',')) {
    const std::vector<absl::string_view> parts = absl::StrSplit(item, absl::ByAnyChar("{}"));
    if (parts.size() != 3) {
      patterns.emplace_back(item);
      continue;
    }
    for (const absl::string_view one : absl::StrSplit(parts[1], '|'))
      patterns.push_back(absl::StrCat(parts[0], ".", one, parts[2]));
  }
  return patterns;
}

bool Covers(const std::vector<std::string>& patterns, absl::string_view path) {
  bool covered = false;
  for (absl::string_view pattern : patterns) {
    const bool excludes = absl::ConsumePrefix(&pattern, "-");
    absl::string_view rest = path;
    if (!absl::ConsumePrefix(&rest, pattern)) continue;
    if (rest.empty() || (absl::StrContains(".[ ", rest[0]) && !absl::EndsWith(rest, " appears")))
      covered = !excludes;
  }
  return covered;
}

}  // namespace model::sampled

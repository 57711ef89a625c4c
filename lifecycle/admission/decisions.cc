#include "lifecycle/admission/decisions.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/match.h"
#include "base/status_macros.h"
#include "lifecycle/admission/author.h"
#include "lifecycle/admission/reading.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/unconfirmed_apply.h"
#include "lifecycle/migration/inputs.h"
#include "lifecycle/migration/plan.h"
#include "lifecycle/rules/approval_selection.h"
#include "lifecycle/schema/plan_object.h"

namespace lifecycle::admission {
namespace {

using api::AdmissionRequest;
using api::AdmissionResponse;
using api::DirectReader;

// Copies the submitted object without its status, which the server also drops on create.
template <class T>
std::shared_ptr<T> Copy(const AdmissionRequest& request) {
  auto copy = std::make_shared<T>(As<T>(request.after));
  copy->clear_status();
  return copy;
}

api::UserInfo Identity(const AdmissionRequest& request) {
  api::UserInfo user;
  user.set_username(request.sender);
  return user;
}

template <class Spec>
void StampApprover(const AdmissionRequest& request, const DirectReader& reader, Spec* spec) {
  *spec->mutable_approver() = Identity(request);
  spec->set_approved_at_ms(reader.WallMs());
  spec->set_mutation_request_uid(request.request);
}

// Returns OK if the resource is awaiting approval and has no active operation.
template <class Resource>
absl::Status WaitsForApproval(const Resource& resource) {
  if (IsDeleting(resource.metadata())) return Refused("the resource is being deleted");
  if (resource.status().has_active_operation()) return Refused("an operation is active");
  if (resource.status().phase() != api::phase::kAwaitingApproval) {
    return Refused("the resource does not await an approval");
  }
  if (!dispatch::IsTrue(resource.status().conditions(), api::condition::kApprovalRequired)) {
    return Refused("the resource requires no approval");
  }
  // The plan is outdated until the controller has observed the latest spec.
  if (resource.status().observed_generation() != resource.metadata().generation()) {
    return Refused("the spec was edited and has no plan yet");
  }
  return absl::OkStatus();
}

std::shared_ptr<const api::ConfigMap> PolicyObject(const api::ConfigMapKeySelector& selector,
                                                   const std::string& namespace_,
                                                   const DirectReader& reader) {
  return Read<api::ConfigMap>(reader, namespace_, selector.name());
}

// Returns whether the verification policy still has the UID and digest recorded in the plan.
template <class PlanSpec>
bool PolicyHolds(const PlanSpec& plan, const api::ConfigMapKeySelector& selector,
                 const std::string& namespace_, const DirectReader& reader) {
  const auto object = PolicyObject(selector, namespace_, reader);
  if (!object) return false;
  const std::optional<migration::VerificationPolicy> policy =
      migration::PolicyIn(*object, selector);
  return policy && policy->uid == plan.verification_policy_uid() &&
         policy->digest == plan.verification_policy_digest();
}

absl::Status FenceSchema(const api::PtahSchemaApprovalSpec& approval, const std::string& namespace_,
                         const DirectReader& reader) {
  const auto schema = Read<api::PtahSchema>(reader, namespace_, approval.schema_ref().name());
  if (!schema || schema->metadata().uid() != approval.schema_ref().uid()) {
    return Refused("the approval names no current schema");
  }
  RETURN_IF_ERROR(WaitsForApproval(*schema));
  const api::PlanRecord& record = schema->status().plan();
  if (!schema->status().has_plan() || record.uid() != approval.plan_ref().uid() ||
      record.name() != approval.plan_ref().name() || approval.plan_fingerprint().empty() ||
      record.fingerprint() != approval.plan_fingerprint()) {
    return Refused("the schema's current plan is not the one the approval names");
  }
  if (record.has_approval()) return Refused("an approval is recorded already");
  const auto plan = Read<api::PtahSchemaPlan>(reader, namespace_, record.name());
  if (!plan || plan->metadata().uid() != record.uid()) return Refused("the plan is gone");
  if (!schema::PlanIsCurrent(*schema, *plan) ||
      plan->spec().execution_binding_id() != schema->status().execution_binding().epoch()) {
    return Refused("the plan is no longer current");
  }
  if (!PolicyHolds(plan->spec(), schema->spec().desired().verification_policy_from(), namespace_,
                   reader)) {
    return Refused("the verification policy no longer matches the plan");
  }
  return absl::OkStatus();
}

// Copies of the plan's bindings are redundant, since the fingerprint covers them; where an approval
// carries them they have to be the plan's.
bool CopiesHold(const api::PtahMigrationApprovalSpec& approval,
                const api::PtahMigrationPlanSpec& plan) {
  const auto holds = [](const std::string& copy, const std::string& bound) {
    return copy.empty() || copy == bound;
  };
  return holds(approval.history_fingerprint(), plan.history_fingerprint()) &&
         holds(approval.artifact_digest(), plan.artifact_digest()) &&
         holds(approval.coordination_digest(), plan.coordination_digest()) &&
         holds(approval.target_identity_digest(), plan.target_identity_digest()) &&
         holds(approval.policy_fingerprint(), plan.policy_fingerprint()) &&
         holds(approval.verification_policy_uid(), plan.verification_policy_uid()) &&
         holds(approval.verification_policy_digest(), plan.verification_policy_digest()) &&
         holds(approval.execution_binding_id(), plan.execution_binding_id());
}

absl::Status FenceMigration(const api::PtahMigrationApprovalSpec& approval,
                            const AdmissionRequest& request, const DirectReader& reader) {
  const std::string& namespace_ = request.key.namespace_;
  const auto migration =
      Read<api::PtahMigration>(reader, namespace_, approval.migration_ref().name());
  if (!migration || migration->metadata().uid() != approval.migration_ref().uid()) {
    return Refused("the approval names no current migration");
  }
  RETURN_IF_ERROR(WaitsForApproval(*migration));
  RETURN_IF_ERROR(FenceDistinctApprover(*migration, request.sender));
  const api::ObjectRef& current = migration->status().plan();
  if (!migration->status().has_plan() || current.uid() != approval.plan_ref().uid() ||
      current.name() != approval.plan_ref().name()) {
    return Refused("the migration's current plan is not the one the approval names");
  }
  const auto plan = Read<api::PtahMigrationPlan>(reader, namespace_, current.name());
  if (!plan || plan->metadata().uid() != current.uid()) return Refused("the plan is gone");
  if (approval.plan_fingerprint().empty() ||
      approval.plan_fingerprint() != plan->spec().fingerprint() ||
      !CopiesHold(approval, plan->spec())) {
    return Refused("the approval does not describe the plan it names");
  }
  const std::string moved = migration::PlanMoved(*plan, *migration);
  if (!moved.empty()) return Refused(moved);
  if (!PolicyHolds(plan->spec(), migration->spec().artifact().verification_policy_from(),
                   namespace_, reader)) {
    return Refused("the verification policy no longer matches the plan");
  }
  return absl::OkStatus();
}

// Only the run that is unresolved now can be acknowledged.
absl::Status FenceAcknowledgment(const api::PtahMigrationRunAcknowledgmentSpec& acknowledgment,
                                 const std::string& namespace_, const DirectReader& reader) {
  const auto migration =
      Read<api::PtahMigration>(reader, namespace_, acknowledgment.migration_ref().name());
  if (!migration || migration->metadata().uid() != acknowledgment.migration_ref().uid()) {
    return Refused("the acknowledgment names no current migration");
  }
  if (IsDeleting(migration->metadata())) return Refused("the migration is being deleted");
  if (!api::IsDigest(acknowledgment.operation_id()) || !migration->status().has_unresolved_run() ||
      migration->status().unresolved_run().operation_id() != acknowledgment.operation_id()) {
    return Refused("the acknowledgment does not name the run that is unresolved");
  }
  return absl::OkStatus();
}

// Returns OK if the claim's approval still exists, is Consumed, and is not Stale or being deleted.
template <class Approval>
absl::Status StillApproved(const api::DirectReader& reader, const std::string& namespace_,
                           const std::string& name, const std::string& uid) {
  const auto approval = Read<Approval>(reader, namespace_, name);
  if (!approval || approval->metadata().uid() != uid) return Refused("the approval is gone");
  if (IsDeleting(approval->metadata())) return Refused("the approval is being deleted");
  const auto& conditions = approval->status().conditions();
  if (dispatch::IsTrue(conditions, api::condition::kStale)) return Refused("the approval is stale");
  return dispatch::IsTrue(conditions, api::condition::kConsumed)
             ? absl::OkStatus()
             : Refused("the approval is not marked Consumed");
}

absl::Status Permitted(rules::ApplyPermission permission, bool approved) {
  if (permission == rules::ApplyPermission::kNeverApplies)
    return Refused("the apply policy forbids an Apply");
  return permission == rules::ApplyPermission::kApprovalRequired && !approved
             ? Refused("the apply policy requires an approval")
             : absl::OkStatus();
}

template <class T>
absl::Status SpecUnchanged(const AdmissionRequest& request) {
  if (api::Equal(As<T>(request.before).spec(), As<T>(request.after).spec())) {
    return absl::OkStatus();
  }
  return Refused("the spec of an approval or acknowledgment is immutable");
}

}  // namespace

AdmissionResponse ReviewSchemaApproval(const AdmissionRequest& request,
                                       const DirectReader& reader) {
  auto approval = Copy<api::PtahSchemaApproval>(request);
  absl::Status fenced = FenceSchema(approval->spec(), request.key.namespace_, reader);
  if (!fenced.ok()) return {fenced, nullptr};
  StampApprover(request, reader, approval->mutable_spec());
  return {absl::OkStatus(), std::move(approval)};
}

AdmissionResponse ReviewMigrationApproval(const AdmissionRequest& request,
                                          const DirectReader& reader) {
  auto approval = Copy<api::PtahMigrationApproval>(request);
  absl::Status fenced = FenceMigration(approval->spec(), request, reader);
  if (!fenced.ok()) return {fenced, nullptr};
  StampApprover(request, reader, approval->mutable_spec());
  return {absl::OkStatus(), std::move(approval)};
}

AdmissionResponse ReviewAcknowledgment(const AdmissionRequest& request,
                                       const DirectReader& reader) {
  auto acknowledgment = Copy<api::PtahMigrationRunAcknowledgment>(request);
  absl::Status fenced = FenceAcknowledgment(acknowledgment->spec(), request.key.namespace_, reader);
  if (!fenced.ok()) return {fenced, nullptr};
  *acknowledgment->mutable_spec()->mutable_acknowledged_by() = Identity(request);
  acknowledgment->mutable_spec()->set_acknowledged_at_ms(reader.WallMs());
  acknowledgment->mutable_spec()->set_mutation_request_uid(request.request);
  return {absl::OkStatus(), std::move(acknowledgment)};
}

namespace {

// Any spec edit after the claim was made invalidates it.
template <class Resource>
absl::Status Unedited(const Resource& resource) {
  if (resource.metadata().generation() == resource.status().observed_generation()) {
    return absl::OkStatus();
  }
  return Refused("the spec was edited after the claim was made");
}

// Returns whether an earlier run is unresolved, either in status or in an annotation restored from
// a backup. No Apply may start until it is settled.
bool HoldsAnotherRun(const api::PtahMigration& migration) {
  const auto& annotations = migration.metadata().annotations();
  const auto copy = annotations.find(api::annotation::kUnresolvedRun);
  return migration.status().has_unresolved_run() ||
         (copy != annotations.end() &&
          !absl::StrContains(copy->second, migration.status().active_operation().id()));
}

}  // namespace

absl::Status FenceApply(const api::PtahSchema& schema, const api::PtahSchemaPlan& plan,
                        const DirectReader& reader) {
  RETURN_IF_ERROR(Unedited(schema));
  const std::string& namespace_ = schema.metadata().namespace_();
  const api::PlanRecord& record = schema.status().plan();
  RETURN_IF_ERROR(Permitted(
      rules::ApprovalRequired({.family = rules::Family::kSchema,
                               .policy = schema.spec().policy().apply(),
                               .destructive = record.destructive(),
                               .privilege_changes = record.privilege_changes_size() > 0,
                               .repeats_apply = dispatch::WouldRepeatApply(schema.status())}),
      record.has_approval()));
  if (!PolicyHolds(plan.spec(), schema.spec().desired().verification_policy_from(), namespace_,
                   reader)) {
    return Refused("the verification policy no longer matches the plan");
  }
  if (!record.has_approval()) return absl::OkStatus();
  return StillApproved<api::PtahSchemaApproval>(reader, namespace_, record.approval().name(),
                                                record.approval().uid());
}

absl::Status FenceApply(const api::PtahMigration& migration, const api::PtahMigrationPlan& plan,
                        const DirectReader& reader) {
  RETURN_IF_ERROR(Unedited(migration));
  if (HoldsAnotherRun(migration)) return Refused("an earlier run is unresolved");
  const std::string& namespace_ = migration.metadata().namespace_();
  const api::ActiveOperation& claim = migration.status().active_operation();
  RETURN_IF_ERROR(Permitted(migration::PermissionOf(migration), claim.has_approval_ref()));
  const std::string why = migration::PlanMoved(plan, migration);
  if (!why.empty()) return Refused(why);
  if (!PolicyHolds(plan.spec(), migration.spec().artifact().verification_policy_from(), namespace_,
                   reader)) {
    return Refused("the verification policy no longer matches the plan");
  }
  if (!claim.has_approval_ref()) return absl::OkStatus();
  return StillApproved<api::PtahMigrationApproval>(reader, namespace_, claim.approval_ref().name(),
                                                   claim.approval_ref().uid());
}

absl::Status ReviewDecisionUpdate(const AdmissionRequest& request) {
  switch (request.key.kind) {
    case api::Kind::kPtahSchemaApproval:
      return SpecUnchanged<api::PtahSchemaApproval>(request);
    case api::Kind::kPtahMigrationApproval:
      return SpecUnchanged<api::PtahMigrationApproval>(request);
    case api::Kind::kPtahMigrationRunAcknowledgment:
      return SpecUnchanged<api::PtahMigrationRunAcknowledgment>(request);
    default:
      return absl::OkStatus();
  }
}

}  // namespace lifecycle::admission

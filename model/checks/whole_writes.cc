#include "model/checks/whole_writes.h"

#include <algorithm>
#include <functional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/api/schema.pb.h"
#include "model/judge/findings.h"
#include "model/passes/check_context.h"
#include "sim/state/old_crd.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Remembers the first required field that a write lacks.
class Fields {
 public:
  explicit Fields(Write write) : write_(write) {}

  void Need(absl::string_view what, bool there) {
    if (!there && lack_.empty()) lack_ = absl::StrCat(InfoOf(write_).name, " without ", what);
  }
  const std::string& lack() const { return lack_; }

 private:
  Write write_;
  std::string lack_;
};

// Whether a release is staged for the acquisition that `claim` depended on.
bool Releases(const ResourceView& now, const api::ActiveOperation& claim) {
  return now.release != nullptr && now.release->lease_epoch() == claim.lease_epoch() &&
         now.release->operation_id() == claim.id();
}

void Attempt(const ResourceView& old, const ResourceView& now, Fields& fields) {
  const api::ActiveOperation& claim = *now.claim;
  fields.Need("a new jobName", claim.job_name() != old.claim->job_name());
  fields.Need("jobUID cleared", claim.job_uid().empty());
  fields.Need("dispatchStarted cleared", !claim.dispatch_started());
  fields.Need("admissionSnapshot cleared", !claim.has_admission_snapshot());
  if (now.migration != nullptr) {
    fields.Need("retryNotBefore", claim.retry_not_before_ms() != 0);
  } else {
    // A proof retains the Lease (retry-the-reading). A claim with no later field stored may not
    // have acquired its Lease yet, so it may retain the epoch.
    const bool keeps = now.proof != nullptr || old.claim->lease_epoch().empty();
    const bool took = old.claim->has_admission_snapshot() || old.claim->dispatch_started() ||
                      !old.claim->job_uid().empty();
    fields.Need("leaseEpoch cleared",
                keeps || !took || claim.lease_epoch() != old.claim->lease_epoch());
    fields.Need("its release", keeps || Releases(now, *old.claim));
  }
}

// rotation-forgets-nothing.
void Rotation(const api::PtahSchemaStatus& before, const ResourceView& old, const ResourceView& now,
              const Concessions& concessions, Fields& fields) {
  const api::PtahSchemaStatus& after = now.schema->status();
  const api::PendingBindingRetirement record = api::RetirementOf(after);
  fields.Need("plan removed", !after.has_plan());
  if (concessions.has_retirement_record && before.has_plan() &&
      !before.plan().fingerprint().empty()) {
    fields.Need("pendingBindingRetirement.plan",
                record.plan().fingerprint() == before.plan().fingerprint());
  }
  const api::ActiveOperation* claim = old.claim;
  const bool is_apply = claim != nullptr && IsApply(*claim);
  const bool dispatched = is_apply && MayHaveDispatched(*claim);
  fields.Need("planRequired false", now.proof == nullptr || !now.proof->plan_required());
  // For a dispatched Apply, the outcome determines the phase (record-the-run-and-rotate).
  fields.Need("phase Pending", dispatched || after.phase() == api::phase::kPending);
  if (claim == nullptr) return;
  if (dispatched) {
    fields.Need("pendingObservation",
                now.proof != nullptr && now.proof->apply_operation_id() == claim->id());
    fields.Need("pendingBindingRetirement.job", record.job().name() == claim->job_name());
    fields.Need("the claim moved", now.claim == nullptr);
  } else if (is_apply) {
    fields.Need("the claim dropped", now.claim == nullptr);
    fields.Need("its release", claim->lease_epoch().empty() || Releases(now, *claim));
  } else if (!IsUnknownType(old)) {
    fields.Need("pendingBindingRetirement.job", record.job().name() == claim->job_name());
    fields.Need("the claim kept", now.claim != nullptr && now.claim->id() == claim->id());
  } else {
    fields.Need("the claim dropped", now.claim == nullptr);
  }
}

// Later managers use these fields for their version check (refuse-newer-state).
void Applied(const ResourceView& old, const ResourceView& now, Fields& fields) {
  const api::AppliedRecord& applied = now.schema->status().applied();
  if (SameMessage(old.schema->status().applied(), applied)) return;
  fields.Need("applied.controllerStateVersion", applied.controller_state_version() != 0);
  fields.Need("applied.executionBindingID", !applied.execution_binding_id().empty());
  fields.Need("applied.dispatchedBy",
              SameMessage(applied.dispatched_by(), old.proof->dispatched_by()));
  const api::PlanRecord& plan = old.proof->plan();
  fields.Need("its plan", applied.plan_ref().uid() == plan.uid() &&
                              applied.plan_fingerprint() == plan.fingerprint() &&
                              applied.artifact_digest() == plan.artifact_digest());
  fields.Need("its database", applied.target_identity_digest() == plan.target_identity_digest());
}

void Settlement(const ResourceView& old, const ResourceView& now, Fields& fields) {
  fields.Need("the claim cleared", now.claim == nullptr);
  fields.Need("its release", old.proof == nullptr || old.proof->lease_epoch().empty() ||
                                 (now.release != nullptr &&
                                  now.release->lease_epoch() == old.proof->lease_epoch()));
}

// A proof copies its inputs from the claim, not from the current spec.
void Proof(const ResourceView& old, const ResourceView& now, Fields& fields) {
  const api::ActiveOperation& claim = *old.claim;
  fields.Need("the claim cleared", now.claim == nullptr);
  if (now.proof == nullptr) return fields.Need("pendingObservation", false);
  const api::PendingObservation& proof = *now.proof;
  const auto same = [](const auto& a, const auto& b) {
    return std::equal(a.begin(), a.end(), b.begin(), b.end());
  };
  fields.Need("its operation", proof.apply_operation_id() == claim.id());
  fields.Need("its Job", proof.apply_job_name() == claim.job_name() &&
                             proof.apply_job_uid() == claim.job_uid());
  fields.Need("its snapshot", SameMessage(proof.admission_snapshot(), claim.admission_snapshot()));
  fields.Need("its target", SameMessage(proof.target(), claim.target()));
  fields.Need("its source", SameMessage(proof.source(), claim.source()));
  fields.Need("its dev database", SameMessage(proof.dev(), claim.observation_dev()));
  fields.Need("its realm", proof.coordination_digest() == claim.coordination_digest() &&
                               proof.lease_duration_seconds() == claim.lease_duration_seconds());
  fields.Need("its exclude", same(proof.exclude(), claim.observation_exclude()));
  fields.Need("its protectedTables",
              same(proof.protected_tables(), claim.observation_protected_tables()));
  fields.Need("its severity", proof.drift_severity() == claim.observation_severity());
  fields.Need("its timeouts",
              proof.connect_timeout_seconds() == claim.observation_connect_timeout_seconds() &&
                  proof.lock_timeout_seconds() == claim.observation_lock_timeout_seconds());
}

void Account(const ResourceView& old, const ResourceView& now, Fields& fields) {
  const api::PtahMigrationStatus& after = now.migration->status();
  fields.Need("the claim cleared", now.claim == nullptr);
  fields.Need("plan removed", !after.has_plan());
  const std::string& outcome = after.last_run().outcome();
  if (outcome == api::run_outcome::kPartial || outcome == api::run_outcome::kUnknown) {
    fields.Need("unresolvedRun",
                now.unresolved != nullptr && now.unresolved->operation_id() == old.claim->id());
    if (now.unresolved == nullptr) return;
    fields.Need("its Job's UID",
                old.claim->job_uid().empty() || now.unresolved->job_uid() == old.claim->job_uid());
    fields.Need("its plan", now.unresolved->plan_ref().uid() == old.claim->plan_ref().uid());
  }
}

void History(const ResourceView& old, const ResourceView& now, Fields& fields) {
  fields.Need("the claim cleared", now.claim == nullptr);
  if (old.unresolved != nullptr && now.unresolved == nullptr) {
    const api::ResolvedRun& run = now.migration->status().resolved_run();
    fields.Need("resolvedRun", run.operation_id() == old.unresolved->operation_id());
    fields.Need("the acknowledgment cleared",
                !run.has_acknowledgment_ref() && !run.has_acknowledged_by());
  }
}

void Acknowledged(const ResourceView& old, const ResourceView& now, Fields& fields) {
  const api::ResolvedRun& run = now.migration->status().resolved_run();
  fields.Need("resolvedRun", run.operation_id() == old.unresolved->operation_id());
  fields.Need("its resolution", run.resolution() == api::resolution::kAcknowledged);
  fields.Need("the next reading due",
              now.migration->status().next_reconciliation_time_ms() == run.resolved_at_ms());
}

void OfResource(Write write, const ResourceView& old, const ResourceView& now,
                const Concessions& concessions, Fields& fields) {
  const api::PendingBindingRetirement record = now.schema == nullptr
                                                   ? api::PendingBindingRetirement()
                                                   : api::RetirementOf(now.schema->status());
  switch (write) {
    case Write::kSnapshotDropped:
      return fields.Need("admissionSnapshotRefreshed", now.claim->admission_snapshot_refreshed());
    case Write::kJobRecorded:
    case Write::kJobAdopted: {
      const bool retires = record.has_job() && record.job().name() == now.claim->job_name();
      fields.Need("retirement.job.uid", !retires || record.job().uid() == now.claim->job_uid());
      return fields.Need("dispatchStarted", !IsApply(*now.claim) || now.claim->dispatch_started());
    }
    case Write::kApplySucceeded:
    case Write::kApplyUnknown:
      return Proof(old, now, fields);
    case Write::kSchemaReadingRecorded:
    case Write::kArtifactRecorded:
    case Write::kSchemaPlanRecorded:
    case Write::kSchemaClaimEndedByDeletion:
    case Write::kMigrationClaimEndedByDeletion:
      return fields.Need("the claim cleared", now.claim == nullptr);
    case Write::kRunAccounted:
      return Account(old, now, fields);
    case Write::kReadingRetried:
      return Attempt(old, now, fields);
    case Write::kProofSettled:
      Applied(old, now, fields);
      return Settlement(old, now, fields);
    case Write::kSchemaBindingRotated:
      return Rotation(old.schema->status(), old, now, concessions, fields);
    case Write::kRetiredReadingFound:
      return fields.Need("activeOperation.jobUID",
                         now.claim != nullptr && now.claim->job_uid() == record.job().uid());
    case Write::kRetiredReadingEnded:
      return fields.Need("the claim cleared", now.claim == nullptr);
    case Write::kRetiredApplyFound:
      return fields.Need("pendingObservation.applyJobUID",
                         now.proof != nullptr && now.proof->apply_job_uid() == record.job().uid());
    case Write::kMigrationBindingRotated:
      fields.Need("plan removed", !now.migration->status().has_plan());
      return fields.Need("the claim dropped", now.claim == nullptr);
    case Write::kRecordRestored:
      fields.Need("plan removed", !now.migration->status().has_plan());
      return fields.Need("phase Blocked", *now.phase == api::phase::kBlocked);
    case Write::kHistoryRecorded:
      return History(old, now, fields);
    case Write::kRunAcknowledged:
      return Acknowledged(old, now, fields);
    default:
      return;
  }
}

void OfApproval(const api::DecisionStatus& after, bool schema, Fields& fields) {
  if (!schema) return;
  fields.Need("Accepted True", IsTrue(after.conditions(), api::condition::kAccepted));
  fields.Need("Stale False", !IsTrue(after.conditions(), api::condition::kStale));
}

// The fields of a resource's status on which recovery or a user depends. The rest of it, such as
// conditions and times, only informs.
constexpr absl::string_view kStatusRecords[] = {"status.observedGeneration",
                                                "status.activeOperation",
                                                "status.pendingObservation",
                                                "status.pendingLockRelease",
                                                "status.pendingBindingRetirement",
                                                "status.unresolvedRun",
                                                "status.resolvedRun",
                                                "status.lastRun",
                                                "status.applied",
                                                "status.plan",
                                                "status.executionBinding",
                                                "status.source",
                                                "status.artifact",
                                                "status.target",
                                                "status.history",
                                                "status.verificationPolicyUID",
                                                "status.verificationPolicyDigest"};

// The annotations on which recovery depends. A Job is identified by all of its own.
constexpr absl::string_view kRecordAnnotations[] = {
    api::annotation::kUnresolvedRun, api::annotation::kSettleProof, api::annotation::kLeaseEpoch};

// Whether recovery or a user depends on the field at `path` of `object`.
bool IsInRecord(sim::Handle object, const api::FieldPath& path) {
  // The guarantees judge the operator's finalizer.
  if (path.IsUnder("metadata.finalizers")) return false;
  if (path.RootName() == "metadata" && path.map_key) {
    return object->key.kind == api::Kind::kJob ||
           std::ranges::count(kRecordAnnotations, *path.map_key) > 0;
  }
  if (ViewOf(object).key != nullptr && path.RootName() == "status")
    return std::ranges::any_of(kStatusRecords, [&](auto record) { return path.IsUnder(record); });
  // A ConfigMap that the resource itself owns is neither a projection nor a user's policy.
  const bool is_own_config_map = object->key.kind == api::Kind::kConfigMap &&
                                 !IsProjection(object) &&
                                 !api::MetaOf(*object->message).owner_references().empty();
  return !is_own_config_map;
}

// Returns the message of `object` that has the field at `path`.
const google::protobuf::Message& ParentAt(const google::protobuf::Message& object,
                                          const api::FieldPath& path) {
  const google::protobuf::Message* parent = &object;
  for (size_t at = 0; at + 1 < path.fields.size(); ++at)
    parent = &parent->GetReflection()->GetMessage(*parent, path.fields[at]);
  return *parent;
}

// Whether `object` has a value at `path`.
bool HasValueAt(const google::protobuf::Message& object, const api::FieldPath& path) {
  const google::protobuf::Message& parent = ParentAt(object, path);
  const api::Field& field = api::FieldOf(path.fields.back());
  return path.map_key ? api::FindEntry(parent, field, *path.map_key) != nullptr
                      : api::IsPresent(parent, field);
}

// Returns the value of the integer field at `path`.
int64_t NumberAt(const google::protobuf::Message& object, const api::FieldPath& path) {
  const google::protobuf::Message& parent = ParentAt(object, path);
  const google::protobuf::FieldDescriptor* field = path.fields.back();
  return field->cpp_type() == field->CPPTYPE_INT32
             ? parent.GetReflection()->GetInt32(parent, field)
             : parent.GetReflection()->GetInt64(parent, field);
}

// Whether the write raises a counter: an integer that is no time, duration, generation or version.
bool RaisesCounter(const SentWrite& write, const api::FieldPath& path) {
  const google::protobuf::FieldDescriptor& field = *path.fields.back();
  const bool is_integer =
      field.cpp_type() == field.CPPTYPE_INT32 || field.cpp_type() == field.CPPTYPE_INT64;
  if (!is_integer || field.is_repeated() || write.after == nullptr) return false;
  for (const char* suffix : {"_ms", "_seconds", "generation", "version"}) {
    if (absl::EndsWith(field.name(), suffix)) return false;
  }
  return NumberAt(*write.after->message, path) > NumberAt(*write.before->message, path);
}

// Whether the write's change at `path`, which is none of its fields, damages a record. Adding a
// field to a record or raising a counter in it does not, but adding a whole record or a part of a
// spec does.
bool DamagesRecord(const SentWrite& write, const api::FieldPath& path) {
  if (write.before == nullptr) return false;
  // A label or annotation may be a user's. Only a write of its own may remove one.
  const bool removes_entry =
      path.map_key && write.after != nullptr && !HasValueAt(*write.after->message, path);
  if (removes_entry && !HasUnrecognized(write.writes)) return true;
  if (!IsInRecord(write.before, path)) return false;
  const bool is_whole_record = ViewOf(write.before).key != nullptr &&
                               std::ranges::count(kStatusRecords, path.ToString()) > 0;
  if (is_whole_record || path.RootName() == "spec") return true;
  return HasValueAt(*write.before->message, path) && !RaisesCounter(write, path);
}

void WriteIsWhole(const CheckContext& context, Findings& findings) {
  const SentWrite& write = context.write;
  std::string wrong;
  // An old CRD prunes fields, so the stored change may not be the one that the controller sent.
  if (sim::PrunedFields(context.world).empty())
    wrong = MissingFieldOf(write.writes, write.before, write.after, *context.trace.concessions);
  if (!wrong.empty()) wrong = "the manager makes the write " + wrong;
  if (write.request.verb == api::Verb::kDelete && write.writes.Has(Write::kUndeclared))
    wrong =
        absl::StrCat("deletes ", api::ShortName(write.request.key), ", which is no declared write");
  const auto damaged =
      std::ranges::find_if(context.undeclared, std::bind_front(DamagesRecord, std::cref(write)));
  if (wrong.empty() && damaged != context.undeclared.end()) {
    wrong = absl::StrCat("the write ", WriteNames(write.writes), " changes ", damaged->ToString(),
                         ", a record that belongs to other writes");
  }
  findings.Expect(wrong.empty(), [&] { return absl::StrCat(context.Name(), ": ", wrong); });
}

}  // namespace

std::string MissingFieldOf(WriteSet writes, sim::Handle before, sim::Handle after,
                           const Concessions& concessions) {
  if (before == nullptr || after == nullptr) return {};
  const ResourceView old = ViewOf(before);
  const ResourceView now = ViewOf(after);
  for (const Write write : writes) {
    Fields fields(write);
    if (old.key != nullptr && now.key != nullptr) {
      OfResource(write, old, now, concessions, fields);
    } else if (write == Write::kApprovalSpent) {
      const bool schema = after->key.kind == api::Kind::kPtahSchemaApproval;
      const api::DecisionStatus& status = schema ? after->As<api::PtahSchemaApproval>().status()
                                                 : after->As<api::PtahMigrationApproval>().status();
      OfApproval(status, schema, fields);
    }
    if (!fields.lack().empty()) return fields.lack();
  }
  return {};
}

std::vector<PropertyInfo> WriteInvariants() {
  return {
      {.name = "writes-are-whole",
       .level = Level::kInvariant,
       .risk = Risk::kUnforeseen,
       .definition = "A write stores all the fields that belong together, and deletes or changes "
                     "nothing else on which recovery depends.",
       .check = "At each stored write, unless an outdated CRD prunes it. A delete must be "
                "declared.",
       .at_write = {WriteIsWhole}},
      {.name = "stop-loses-no-write",
       .level = Level::kInvariant,
       .kind = PropertyKind::kComparison,
       .risk = Risk::kUnforeseen,
       .definition = "If a run with a crash or a failed request ends with the same outcome as the "
                     "runs without that fault, it leaves the same stored facts.",
       .check = "In every scenario, each fault of each kind of pass is followed to the end of the "
                "run. The runs are compared wherever they come to rest. A write that the next "
                "refresh repeats before another Apply is only delayed. A crash after a create is "
                "also followed by a restart that takes a minute. A replay checks its own faults. "
                "The verdict counts the runs that cannot be compared."},
  };
}

}  // namespace model

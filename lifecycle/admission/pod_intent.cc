#include "lifecycle/admission/pod_intent.h"

#include <memory>
#include <string>

#include "base/status_macros.h"
#include "lifecycle/admission/reading.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/envelope.h"
#include "lifecycle/dispatch/evidence.h"

namespace lifecycle::admission {
namespace {

using api::AdmissionSnapshot;
using api::Job;

// Returns the Job that controls the Pod, or null if no such Job exists.
std::shared_ptr<const Job> JobOf(const api::Pod& pod, const api::DirectReader& reader) {
  const api::OwnerReference* owner = SoleOwner(pod.metadata(), api::Kind::kJob);
  if (owner == nullptr) return nullptr;
  auto job = Read<Job>(reader, pod.metadata().namespace_(), owner->name());
  return job != nullptr && job->metadata().uid() == owner->uid() ? job : nullptr;
}

// A copy of a Job, as `kubectl replace --force` makes it, would run the Job's SQL again.
bool IsRecordedJob(const Job& job, const std::string& name, const std::string& uid) {
  return job.metadata().name() == name && (uid.empty() || job.metadata().uid() == uid);
}

// The snapshot of the claim that names the Job; null when there is none.
template <class Status>
const AdmissionSnapshot* SnapshotOfClaim(const Status& status, const Job& job) {
  const api::ActiveOperation& claim = status.active_operation();
  const bool reserves = status.has_active_operation() && claim.has_admission_snapshot() &&
                        IsRecordedJob(job, claim.job_name(), claim.job_uid());
  return reserves ? &claim.admission_snapshot() : nullptr;
}

// Like SnapshotOfClaim, for an Apply now recorded in status.pendingObservation.
const AdmissionSnapshot* SnapshotOfProof(const api::PtahSchemaStatus& status, const Job& job) {
  const api::PendingObservation& proof = status.pending_observation();
  const bool names = status.has_pending_observation() && proof.has_admission_snapshot() &&
                     IsRecordedJob(job, proof.apply_job_name(), proof.apply_job_uid());
  return names ? &proof.admission_snapshot() : nullptr;
}

absl::Status CheckPod(const AdmissionSnapshot* snapshot, const Job& job, const api::Pod& pod,
                      const api::DirectReader& reader) {
  if (snapshot == nullptr) return Refused("no claim or proof has a snapshot for the Pod's Job");
  const auto& annotations = pod.metadata().annotations();
  const auto digest = annotations.find(api::annotation::kAdmissionSnapshotDigest);
  if (digest == annotations.end() || digest->second != snapshot->digest()) {
    return Refused("the Pod does not carry the digest of its claim's snapshot");
  }
  const absl::Status still = dispatch::CheckSnapshotCurrent(*snapshot, job, reader);
  if (!still.ok()) return Refused(still.message());
  if (dispatch::IsWithin(*snapshot, job.spec().template_().spec(), pod.spec())) {
    return absl::OkStatus();
  }
  return Refused("the Pod does not match its Job's template");
}

// Suspending a Job or scaling it down deletes its Pod, whose executor can outlive the Pod object. A
// second executor would verify the same plan and repeat its SQL. A migration's takes a lock
// instead.
absl::Status CheckPodOfSchema(const api::PtahSchemaStatus& status, const Job& job,
                              const api::Pod& pod, const api::DirectReader& reader) {
  const AdmissionSnapshot* snapshot = SnapshotOfClaim(status, job);
  const bool is_reading =
      snapshot != nullptr && status.active_operation().type() != api::operation::kApply;
  if (snapshot == nullptr) snapshot = SnapshotOfProof(status, job);
  RETURN_IF_ERROR(CheckPod(snapshot, job, pod, reader));
  if (is_reading || !dispatch::MayHaveUncountedPods(job)) return absl::OkStatus();
  return Refused("the spec of the Apply's Job has changed, so it may already have had a Pod");
}

// An orphan deletion or a user can remove a Job's owner. The Job must still have a record.
absl::Status CheckPodOfUnownedJob(const Job& job, const api::Pod& pod,
                                  const api::DirectReader& reader) {
  const std::string& space = job.metadata().namespace_();
  for (const api::AnyStored& schema : reader.List(api::Kind::kPtahSchema, space)) {
    const api::PtahSchemaStatus& status = As<api::PtahSchema>(schema.object).status();
    const bool names_it =
        SnapshotOfClaim(status, job) != nullptr || SnapshotOfProof(status, job) != nullptr;
    if (names_it) return CheckPodOfSchema(status, job, pod, reader);
  }
  for (const api::AnyStored& migration : reader.List(api::Kind::kPtahMigration, space)) {
    const auto* snapshot = SnapshotOfClaim(As<api::PtahMigration>(migration.object).status(), job);
    if (snapshot != nullptr) return CheckPod(snapshot, job, pod, reader);
  }
  return Refused("the Pod's Job has no owner, and no claim or proof names it");
}

bool IsOfKind(const api::OwnerReference& owner, api::Kind kind) {
  return owner.kind() == api::KindName(kind) && owner.api_version() == api::ApiVersionOf(kind);
}

// Returns the resource that `owner` names, or null if it is gone or was replaced.
template <class Resource>
std::shared_ptr<const Resource> ReadOwner(const Job& job, const api::OwnerReference& owner,
                                          const api::DirectReader& reader) {
  auto resource = Read<Resource>(reader, job.metadata().namespace_(), owner.name());
  return resource != nullptr && resource->metadata().uid() == owner.uid() ? resource : nullptr;
}

}  // namespace

absl::Status ReviewPod(const api::Pod& pod, const api::DirectReader& reader) {
  constexpr char kOwnerIsGone[] = "the owner of the Pod's Job is gone";
  const std::shared_ptr<const Job> job = JobOf(pod, reader);
  const bool runs_an_operation = pod.metadata().labels().contains(api::label::kOperation);
  // The Job controller's create can arrive after the Job was deleted or replaced.
  if (job == nullptr)
    return runs_an_operation ? Refused("the Pod has no existing Job") : absl::OkStatus();
  for (const api::OwnerReference& owner : job->metadata().owner_references()) {
    if (IsOfKind(owner, api::Kind::kPtahSchema)) {
      const auto schema = ReadOwner<api::PtahSchema>(*job, owner, reader);
      if (schema == nullptr) return Refused(kOwnerIsGone);
      return CheckPodOfSchema(schema->status(), *job, pod, reader);
    }
    if (IsOfKind(owner, api::Kind::kPtahMigration)) {
      const auto migration = ReadOwner<api::PtahMigration>(*job, owner, reader);
      if (migration == nullptr) return Refused(kOwnerIsGone);
      return CheckPod(SnapshotOfClaim(migration->status(), *job), *job, pod, reader);
    }
  }
  return runs_an_operation ? CheckPodOfUnownedJob(*job, pod, reader) : absl::OkStatus();
}

}  // namespace lifecycle::admission

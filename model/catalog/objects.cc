#include "model/catalog/objects.h"

#include "lifecycle/api/digest.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "sim/state/lease_watch.h"

namespace model {

namespace api = lifecycle::api;

bool SameMessage(const google::protobuf::Message& a, const google::protobuf::Message& b) {
  return api::Equal(a, b);
}

ResourceView ViewOf(sim::Handle object) {
  ResourceView view;
  if (object == nullptr) return view;
  if (object->key.kind == api::Kind::kPtahSchema) {
    const api::PtahSchema& schema = object->As<api::PtahSchema>();
    const api::PtahSchemaStatus& status = schema.status();
    view.family = sim::Family::kSchema;
    view.object = object;
    view.key = &object->key;
    view.meta = &schema.metadata();
    view.schema = &schema;
    view.phase = &status.phase();
    if (status.has_active_operation()) view.claim = &status.active_operation();
    if (status.has_pending_lock_release()) view.release = &status.pending_lock_release();
    if (status.has_pending_observation()) view.proof = &status.pending_observation();
  } else if (object->key.kind == api::Kind::kPtahMigration) {
    const api::PtahMigration& migration = object->As<api::PtahMigration>();
    const api::PtahMigrationStatus& status = migration.status();
    view.family = sim::Family::kMigration;
    view.object = object;
    view.key = &object->key;
    view.meta = &migration.metadata();
    view.migration = &migration;
    view.phase = &status.phase();
    if (status.has_active_operation()) view.claim = &status.active_operation();
    if (status.has_pending_lock_release()) view.release = &status.pending_lock_release();
    if (status.has_unresolved_run()) view.unresolved = &status.unresolved_run();
  }
  return view;
}

const api::Lease* LeaseOf(const sim::World& world, absl::string_view coordination_digest) {
  if (!api::IsDigest(coordination_digest)) return nullptr;
  const std::string name = sim::LeaseNameOf(coordination_digest);
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind == api::Kind::kLease && entry.object->key.name == name) {
      return &entry.object->As<api::Lease>();
    }
  }
  return nullptr;
}

namespace {

// `order` is sim::OrderOf(job).
std::string WhyNotAsOrdered(const sim::OperationTruth& operation, const api::Job& job,
                            base::Hash128 order) {
  if (operation.rewritten) return "a restore changed its claim";
  const std::vector<std::string>& uids = operation.job_uids;
  const auto found = std::lower_bound(uids.begin(), uids.end(), job.metadata().uid());
  if (found == uids.end() || *found != job.metadata().uid()) {
    // A read-only operation has one Job per attempt, but the ground truth stores only two UIDs.
    const bool many = !operation.mutating && operation.created == sim::Count::kMore;
    return many ? "" : "it was not created for the claim";
  }
  const bool same = operation.job_orders[found - uids.begin()] == order;
  return same ? "" : "it was modified after creation";
}

}  // namespace

std::string WhyNotAsMade(const sim::OperationTruth& operation, const api::Job& job) {
  return WhyNotAsOrdered(operation, job, sim::OrderOf(job));
}

std::string WhyNotJobOfClaim(const sim::World& world, const api::Key& resource,
                             absl::string_view job_uid) {
  const sim::Entry* owner = world.Find(resource);
  const ResourceView view = ViewOf(owner == nullptr ? nullptr : owner->object);
  if (view.claim == nullptr) return "there is no claim";
  const sim::Entry* entry =
      world.Find({api::Kind::kJob, resource.namespace_, view.claim->job_name()});
  const api::Job* job = entry == nullptr ? nullptr : &entry->object->As<api::Job>();
  if (job == nullptr || job->metadata().uid() != job_uid) return "there is no such Job";
  const auto operation = world.truth.operations.find(view.claim->id());
  if (operation == world.truth.operations.end()) return "the claim is unknown";
  return WhyNotAsOrdered(operation->second, *job, entry->object->Digest<api::Job, sim::OrderOf>());
}

std::string WhyNotAcknowledged(const sim::World& world, const api::PtahMigration& before,
                               const api::ResolvedRun& resolved) {
  const auto* ack = world.Get<api::PtahMigrationRunAcknowledgment>(
      before.metadata().namespace_(), resolved.acknowledgment_ref().name());
  if (ack == nullptr || ack->metadata().uid() != resolved.acknowledgment_ref().uid()) {
    return "it is not stored";
  }
  if (ack->metadata().deletion_timestamp_ms() != 0) return "it is being deleted";
  const api::PtahMigrationRunAcknowledgmentSpec& spec = ack->spec();
  if (spec.operation_id() != before.status().unresolved_run().operation_id()) {
    return "it names another run";
  }
  if (spec.migration_ref().uid() != before.metadata().uid()) return "it names another migration";
  if (spec.acknowledged_by().username().empty() || spec.mutation_request_uid().empty()) {
    return "admission recorded no user on it";
  }
  if (!SameMessage(spec.acknowledged_by(), resolved.acknowledged_by())) {
    return "a different user gave it";
  }
  if (IsTrue(ack->status().conditions(), api::condition::kConsumed) ||
      IsTrue(ack->status().conditions(), api::condition::kStale)) {
    return "it is already consumed or stale";
  }
  return "";
}

bool IsTerminal(const api::Job& job) {
  for (const auto& condition : job.status().conditions()) {
    if ((condition.type() == "Complete" || condition.type() == "Failed") &&
        condition.status() == "True") {
      return true;
    }
  }
  return false;
}

bool IsProjection(sim::Handle object) {
  if (object == nullptr || object->key.kind != api::Kind::kConfigMap) return false;
  return std::ranges::any_of(api::MetaOf(*object->message).owner_references(),
                             [](const auto& owner) { return owner.kind() == "PtahSchemaPlan"; });
}

}  // namespace model

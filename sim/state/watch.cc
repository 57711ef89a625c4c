// Maps changes in the store to the resources that must be reconciled.

#include <google/protobuf/map.h>

#include <string>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/realm.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/state/world.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

bool SameMap(const google::protobuf::Map<std::string, std::string>& a,
             const google::protobuf::Map<std::string, std::string>& b) {
  if (a.size() != b.size()) return false;
  for (const auto& [key, value] : a) {
    const auto found = b.find(key);
    if (found == b.end() || found->second != value) return false;
  }
  return true;
}

// Returns the epoch of the resource's execution binding, or "" if it has no status.
const std::string& BindingEpochOf(Handle resource) {
  return resource->key.kind == api::Kind::kPtahSchema
             ? resource->As<api::PtahSchema>().status().execution_binding().epoch()
             : resource->As<api::PtahMigration>().status().execution_binding().epoch();
}

// The event predicate for the resource itself, as in operator/manager/watches.cc. It filters out
// status writes, unless they erase or replace the execution binding.
bool PassesFilter(Handle before, Handle after) {
  if (before == nullptr || after == nullptr) return true;
  const api::ObjectMeta& was = api::MetaOf(*before->message);
  const api::ObjectMeta& is = api::MetaOf(*after->message);
  if (was.generation() != is.generation()) return true;
  const std::string& epoch = BindingEpochOf(before);
  if (!epoch.empty() && epoch != BindingEpochOf(after)) return true;
  if (was.deletion_timestamp_ms() == 0 && is.deletion_timestamp_ms() != 0) return true;
  return after->key.kind == api::Kind::kPtahMigration &&
         (!SameMap(was.labels(), is.labels()) || !SameMap(was.annotations(), is.annotations()));
}

bool IsControlledBy(const StoredObject& object, const api::Key& resource) {
  for (const api::OwnerReference& owner : api::MetaOf(*object.message).owner_references()) {
    if (owner.controller() && owner.name() == resource.name &&
        owner.kind() == api::KindName(resource.kind)) {
      return true;
    }
  }
  return false;
}

// The watched objects that a resource refers to.
struct Interests {
  std::string policy;  // Its verification policy's ConfigMap.
  std::string realm;   // The PtahRealm it names.
};

Interests InterestsOf(const World& world, const api::Key& resource) {
  const Entry* entry = world.Find(resource);
  if (entry == nullptr) return {};
  if (resource.kind == api::Kind::kPtahSchema) {
    const api::PtahSchemaSpec& spec = entry->object->As<api::PtahSchema>().spec();
    return {spec.desired().verification_policy_from().name(), spec.target().realm_ref().name()};
  }
  const api::PtahMigrationSpec& spec = entry->object->As<api::PtahMigration>().spec();
  return {spec.artifact().verification_policy_from().name(), spec.target().realm_ref().name()};
}

bool Wakes(const World& world, const api::Key& resource, Handle before, Handle after) {
  const StoredObject& changed = after != nullptr ? *after : *before;
  const bool same_namespace = changed.key.namespace_ == resource.namespace_;
  const bool schema = resource.kind == api::Kind::kPtahSchema;
  switch (changed.key.kind) {
    case api::Kind::kPtahSchema:
    case api::Kind::kPtahMigration:
      return changed.key == resource && PassesFilter(before, after);
    case api::Kind::kJob:
      return same_namespace && IsControlledBy(changed, resource);
    case api::Kind::kPtahSchemaApproval:
      return schema && same_namespace &&
             changed.As<api::PtahSchemaApproval>().spec().schema_ref().name() == resource.name;
    case api::Kind::kPtahMigrationApproval:
      return !schema && same_namespace &&
             changed.As<api::PtahMigrationApproval>().spec().migration_ref().name() ==
                 resource.name;
    case api::Kind::kPtahMigrationRunAcknowledgment:
      return !schema && same_namespace &&
             changed.As<api::PtahMigrationRunAcknowledgment>().spec().migration_ref().name() ==
                 resource.name;
    case api::Kind::kConfigMap:
      return same_namespace && InterestsOf(world, resource).policy == changed.key.name;
    case api::Kind::kPtahRealm:
      // A migration is woken by every realm, a schema by the one it names.
      return !schema || InterestsOf(world, resource).realm == changed.key.name;
    default:  // The manager watches no other kind.
      return false;
  }
}

}  // namespace

void WakeParked(World& world) {
  for (Process& process : world.processes) {
    for (Work& work : process.work) {
      if (work.due.when == Due::When::kParked) work.due = Due{.when = Due::When::kNow};
    }
  }
}

void WakeWatchers(World& world, Handle before, Handle after) {
  for (Process& process : world.processes) {
    if (!process.running) continue;
    for (Work& work : process.work) {
      if (work.due.when == Due::When::kNow) continue;
      if (Wakes(world, work.resource, before, after)) work.due = Due{.when = Due::When::kNow};
    }
  }
}

bool IsDue(const World& world, const Process& process, const Work& work) {
  if (!process.running) return false;
  if (work.paused != nullptr) return true;  // A paused pass can always resume.
  if (work.AwaitsRequests() && RequestFor(world, work) == nullptr) return false;
  switch (work.due.when) {
    case Due::When::kNever:
    case Due::When::kParked:
      return false;
    case Due::When::kNow:
      return true;
    case Due::When::kAt:
      return world.now_ms >= work.due.at_ms;
  }
  return false;
}

}  // namespace sim

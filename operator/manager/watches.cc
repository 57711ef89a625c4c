#include "operator/manager/watches.h"

#include <algorithm>
#include <string>

#include "lifecycle/api/fields.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/api/watched_kinds.h"

namespace ptah::manager {
namespace {

using api::Kind;

bool SameTexts(const api::Texts& a, const api::Texts& b) {
  return a.size() == b.size() && std::all_of(a.begin(), a.end(), [&b](const auto& entry) {
           return b.contains(entry.first) && b.at(entry.first) == entry.second;
         });
}

// Returns the epoch of the resource's execution binding, or "" if it has no status.
const std::string& BindingEpochOf(Kind kind, const google::protobuf::Message& resource) {
  return kind == Kind::kPtahSchema
             ? static_cast<const api::PtahSchema&>(resource).status().execution_binding().epoch()
             : static_cast<const api::PtahMigration&>(resource)
                   .status()
                   .execution_binding()
                   .epoch();
}

bool TriggersItself(const runtime::Change& change) {
  if (change.before == nullptr || change.after == nullptr) return true;
  // The status was lost, or a manager, perhaps a deposed one, has rotated the binding. A resource
  // that is suspended or has an unsupported engine has no requeue that would notice.
  const std::string& epoch = BindingEpochOf(change.key.kind, *change.before);
  if (!epoch.empty() && epoch != BindingEpochOf(change.key.kind, *change.after)) return true;
  const api::ObjectMeta& before = api::MetaOf(*change.before);
  const api::ObjectMeta& after = api::MetaOf(*change.after);
  if (before.uid() != after.uid() || before.generation() != after.generation() ||
      before.deletion_timestamp_ms() != after.deletion_timestamp_ms()) {
    return true;
  }
  return change.key.kind == Kind::kPtahMigration &&
         !(SameTexts(before.labels(), after.labels()) &&
           SameTexts(before.annotations(), after.annotations()));
}

template <class T>
const auto& SpecOf(const google::protobuf::Message& object) {
  return static_cast<const T&>(object).spec();
}

// Adds the resources that a Job, approval or acknowledgment refers to.
void AddReferenced(const api::Key& key, const google::protobuf::Message& object,
                   std::set<api::Key>& keys) {
  const auto add = [&](Kind kind, const auto& reference) {
    keys.insert({kind, key.namespace_, reference.name()});
  };
  if (key.kind == Kind::kPtahSchemaApproval) {
    add(Kind::kPtahSchema, SpecOf<api::PtahSchemaApproval>(object).schema_ref());
  } else if (key.kind == Kind::kPtahMigrationApproval) {
    add(Kind::kPtahMigration, SpecOf<api::PtahMigrationApproval>(object).migration_ref());
  } else if (key.kind == Kind::kPtahMigrationRunAcknowledgment) {
    add(Kind::kPtahMigration, SpecOf<api::PtahMigrationRunAcknowledgment>(object).migration_ref());
  } else {
    for (const api::OwnerReference& owner : api::MetaOf(object).owner_references()) {
      for (const Kind kind : {Kind::kPtahSchema, Kind::kPtahMigration}) {
        if (owner.kind() == api::KindName(kind)) add(kind, owner);
      }
    }
  }
}

// `key` is a PtahRealm or a ConfigMap.
bool DependsOn(const api::PtahSchemaSpec& spec, const api::Key& key) {
  if (key.kind == Kind::kPtahRealm) return spec.target().realm_ref().name() == key.name;
  return spec.desired().verification_policy_from().name() == key.name;
}

bool DependsOn(const api::PtahMigrationSpec& spec, const api::Key& key) {
  return key.kind == Kind::kPtahRealm ||
         spec.artifact().verification_policy_from().name() == key.name;
}

template <class Resource>
void AddDependents(const api::Key& key, const runtime::Cache& cache, std::set<api::Key>& keys) {
  for (const kube::Decoded& entry : cache.Entries(api::KindOf<Resource>(), key.namespace_)) {
    if (entry.ok() && DependsOn(SpecOf<Resource>(*entry->object), key))
      keys.insert(api::KeyOf(*entry->object));
  }
}

}  // namespace

std::vector<kube::Collection> WatchedCollections() {
  std::vector<kube::Collection> collections;
  for (const auto& [kind, is_cached] : api::kWatchedKinds)
    collections.push_back({.kind = kind, .identity_only = !is_cached});
  return collections;
}

bool IsCached(Kind kind) {
  for (const kube::Collection& watched : WatchedCollections()) {
    if (watched.kind == kind) return !watched.identity_only;
  }
  return false;
}

std::set<api::Key> TriggeredBy(const runtime::Change& change, const runtime::Cache& cache) {
  const api::Key& key = change.key;
  std::set<api::Key> keys;
  if (key.kind == Kind::kPtahSchema || key.kind == Kind::kPtahMigration) {
    if (TriggersItself(change)) keys.insert(key);
  } else if (key.kind == Kind::kPtahRealm || key.kind == Kind::kConfigMap) {
    AddDependents<api::PtahSchema>(key, cache, keys);
    AddDependents<api::PtahMigration>(key, cache, keys);
  } else {
    if (change.before != nullptr) AddReferenced(key, *change.before, keys);
    if (change.after != nullptr) AddReferenced(key, *change.after, keys);
  }
  return keys;
}

}  // namespace ptah::manager

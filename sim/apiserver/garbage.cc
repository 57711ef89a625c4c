// Garbage collection: dependents all of whose owners are gone.

#include <algorithm>
#include <string>
#include <vector>

#include "lifecycle/api/kind.h"
#include "lifecycle/api/meta.pb.h"
#include "sim/apiserver/api_server.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// An owner must match by name and UID. A namespaced owner must be in the dependent's namespace.
bool OwnerExists(const Cluster& cluster, const api::Key& dependent,
                 const api::OwnerReference& owner) {
  const std::optional<api::Kind> kind = api::KindByName(owner.kind());
  if (!kind.has_value()) return true;  // Assume that owners of unknown kinds exist.
  const std::string& namespace_ = api::IsNamespaced(*kind) ? dependent.namespace_ : std::string();
  const Entry* entry = cluster.Find(api::Key{*kind, namespace_, owner.name()});
  return entry != nullptr && api::MetaOf(*entry->object->message).uid() == owner.uid();
}

// Whether the object can be collected and is not being deleted yet.
bool IsGarbage(const Cluster& cluster, const StoredObject& object) {
  const api::ObjectMeta& meta = api::MetaOf(*object.message);
  if (meta.owner_references().empty() || meta.deletion_timestamp_ms() != 0) return false;
  return std::none_of(
      meta.owner_references().begin(), meta.owner_references().end(),
      [&](const api::OwnerReference& owner) { return OwnerExists(cluster, object.key, owner); });
}

std::vector<Handle> GarbageOf(const Cluster& cluster) {
  std::vector<Handle> garbage;
  for (const Entry& entry : cluster.objects) {
    if (IsGarbage(cluster, *entry.object)) garbage.push_back(entry.object);
  }
  std::sort(garbage.begin(), garbage.end(), [](Handle a, Handle b) {
    if (a->key.namespace_ != b->key.namespace_) return a->key.namespace_ < b->key.namespace_;
    if (a->key.name != b->key.name) return a->key.name < b->key.name;
    return a->key.kind < b->key.kind;
  });
  return garbage;
}

}  // namespace

bool ApiServer::HasGarbage(const Cluster& cluster) const { return !GarbageOf(cluster).empty(); }

std::vector<api::Key> ApiServer::Garbage(const Cluster& cluster) const {
  std::vector<api::Key> keys;
  for (const Handle object : GarbageOf(cluster)) keys.push_back(object->key);
  return keys;
}

void ApiServer::Collect(Cluster& cluster, const api::Key& key) const {
  api::Request request;
  request.verb = api::Verb::kDelete;
  request.key = key;
  request.uid = api::MetaOf(*cluster.Find(key)->object->message).uid();
  request.sender = kGarbageCollectorUser;
  Store(cluster, Admitted{.request = request});
}

void ApiServer::CollectGarbage(Cluster& cluster) const {
  // Each round collects one level of the ownership tree.
  for (std::vector<Handle> garbage = GarbageOf(cluster); !garbage.empty();
       garbage = GarbageOf(cluster)) {
    for (const Handle object : garbage) Collect(cluster, object->key);
  }
}

}  // namespace sim

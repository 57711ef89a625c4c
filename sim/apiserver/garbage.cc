// The garbage collector and the namespace controller.
//
// See: docs/internals/design.md#the-simulated-api-server.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <vector>

#include "absl/algorithm/container.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "sim/apiserver/api_server.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

bool IsBeingDeletedWith(const api::ObjectMeta& meta, const char* finalizer) {
  return meta.deletion_timestamp_ms() != 0 && absl::c_linear_search(meta.finalizers(), finalizer);
}

enum class OwnerState { kAlive, kGone, kWaitsForDependents, kOrphansDependents };

// An owner must match by name and UID. A namespaced owner must be in the dependent's namespace.
OwnerState StateOfOwner(const Cluster& cluster, const api::Key& dependent,
                        const api::OwnerReference& owner) {
  const std::optional<api::Kind> kind = api::KindByName(owner.kind());
  if (!kind.has_value()) return OwnerState::kAlive;  // Assume that owners of unknown kinds exist.
  const std::string& namespace_ = api::IsNamespaced(*kind) ? dependent.namespace_ : std::string();
  const Entry* entry = cluster.Find(api::Key{*kind, namespace_, owner.name()});
  if (entry == nullptr) return OwnerState::kGone;
  const api::ObjectMeta& meta = api::MetaOf(*entry->object->message);
  if (meta.uid() != owner.uid()) return OwnerState::kGone;
  if (IsBeingDeletedWith(meta, api::kForegroundFinalizer)) return OwnerState::kWaitsForDependents;
  if (IsBeingDeletedWith(meta, api::kOrphanFinalizer)) return OwnerState::kOrphansDependents;
  return OwnerState::kAlive;
}

enum class Dependents { kAny, kBlocking };

bool HasDependents(const Cluster& cluster, const api::ObjectMeta& owner, Dependents which) {
  const auto counts = [&](const api::OwnerReference& reference) {
    return reference.uid() == owner.uid() &&
           (which == Dependents::kAny || reference.block_owner_deletion());
  };
  return absl::c_any_of(cluster.objects, [&](const Entry& entry) {
    return absl::c_any_of(api::MetaOf(*entry.object->message).owner_references(), counts);
  });
}

api::Request CollectorDelete(const Entry& entry, const char* sender, api::Propagation propagation) {
  api::Request request;
  request.verb = api::Verb::kDelete;
  request.key = entry.object->key;
  request.uid = api::MetaOf(*entry.object->message).uid();
  request.sender = sender;
  request.propagation = propagation;
  return request;
}

api::Request CollectorUpdate(const Entry& entry, absl::FunctionRef<void(api::ObjectMeta&)> edit) {
  std::shared_ptr<google::protobuf::Message> next(entry.object->message->New());
  next->CopyFrom(*entry.object->message);
  edit(*api::MutableMetaOf(next.get()));
  api::Request request;
  request.verb = api::Verb::kUpdate;
  request.key = entry.object->key;
  request.body = std::move(next);
  request.version = entry.version;
  request.sender = kGarbageCollectorUser;
  return request;
}

api::Request OwnerRemoval(const Entry& entry, int index) {
  return CollectorUpdate(entry, [index](api::ObjectMeta& next) {
    next.mutable_owner_references()->DeleteSubrange(index, 1);
  });
}

// Returns the write that removes the finalizer of a propagation policy whose work is done.
std::optional<api::Request> EndOfPropagation(const Cluster& cluster, const Entry& entry) {
  const api::ObjectMeta& meta = api::MetaOf(*entry.object->message);
  const bool orphans = IsBeingDeletedWith(meta, api::kOrphanFinalizer);
  if (!orphans && !IsBeingDeletedWith(meta, api::kForegroundFinalizer)) return std::nullopt;
  if (HasDependents(cluster, meta, orphans ? Dependents::kAny : Dependents::kBlocking)) {
    return std::nullopt;
  }
  return CollectorUpdate(entry, [&](api::ObjectMeta& next) {
    const char* finalizer = orphans ? api::kOrphanFinalizer : api::kForegroundFinalizer;
    next.mutable_finalizers()->erase(absl::c_find(next.finalizers(), finalizer));
  });
}

// Returns whether the namespace controller sends a delete that changes the object. That includes
// replacing the policy of an earlier delete.
bool IsDeletedWithNamespace(const Cluster& cluster, const Entry& entry, const StoreHooks& hooks) {
  const api::ObjectMeta& meta = api::MetaOf(*entry.object->message);
  if (!hooks.IsTerminating(cluster, meta.namespace_())) return false;
  const auto is_pod = [&](const Entry& other) {
    const api::Key& key = other.object->key;
    return key.kind == api::Kind::kPod && key.namespace_ == meta.namespace_();
  };
  // All other objects stay until the Pods are gone (KEP-5080, ordered namespace deletion).
  if (!is_pod(entry) && absl::c_any_of(cluster.objects, is_pod)) return false;
  return meta.deletion_timestamp_ms() == 0 || IsBeingDeletedWith(meta, api::kForegroundFinalizer) ||
         IsBeingDeletedWith(meta, api::kOrphanFinalizer);
}

// Returns the next write of either controller to the object, or nullopt if they leave it alone.
std::optional<api::Request> CollectorWrite(const Cluster& cluster, const Entry& entry,
                                           const StoreHooks& hooks) {
  const api::ObjectMeta& meta = api::MetaOf(*entry.object->message);
  bool has_live_owner = false;
  bool has_waiting_owner = false;
  std::optional<int> deleted_owner;
  for (int at = 0; at < meta.owner_references_size(); ++at) {
    const OwnerState owner = StateOfOwner(cluster, entry.object->key, meta.owner_references(at));
    if (owner == OwnerState::kOrphansDependents) return OwnerRemoval(entry, at);
    if (owner != OwnerState::kAlive) deleted_owner = at;
    has_live_owner |= owner == OwnerState::kAlive;
    has_waiting_owner |= owner == OwnerState::kWaitsForDependents;
  }
  if (IsDeletedWithNamespace(cluster, entry, hooks)) {
    return CollectorDelete(entry, kNamespaceControllerUser, api::Propagation::kBackground);
  }
  if (meta.deletion_timestamp_ms() != 0) return EndOfPropagation(cluster, entry);
  if (!deleted_owner) return std::nullopt;
  if (has_live_owner) return OwnerRemoval(entry, *deleted_owner);
  const bool waits = has_waiting_owner && HasDependents(cluster, meta, Dependents::kAny);
  return CollectorDelete(entry, kGarbageCollectorUser,
                         waits ? api::Propagation::kForeground : api::Propagation::kBackground);
}

}  // namespace

std::vector<api::Key> ApiServer::Garbage(const Cluster& cluster) const {
  std::vector<api::Key> keys;
  for (const Entry& entry : cluster.objects) {
    const std::optional<api::Request> write = CollectorWrite(cluster, entry, hooks_);
    // A rejected write is retried, which changes nothing until it is admitted.
    if (write && Admit(cluster, *write).ok()) keys.push_back(entry.object->key);
  }
  absl::c_sort(keys, [](const api::Key& a, const api::Key& b) {
    return std::tie(a.namespace_, a.name, a.kind) < std::tie(b.namespace_, b.name, b.kind);
  });
  return keys;
}

bool ApiServer::HasGarbage(const Cluster& cluster) const { return !Garbage(cluster).empty(); }

void ApiServer::Collect(Cluster& cluster, const api::Key& key) const {
  if (const auto write = CollectorWrite(cluster, *cluster.Find(key), hooks_))
    Write(cluster, *write);
}

void ApiServer::CollectGarbage(Cluster& cluster) const {
  // Each round collects one level of the ownership tree.
  for (std::vector<api::Key> keys = Garbage(cluster); !keys.empty(); keys = Garbage(cluster)) {
    for (const api::Key& key : keys) Collect(cluster, key);
  }
}

}  // namespace sim

#include "operator/runtime/cache.h"

#include <utility>

#include "base/status_macros.h"
#include "lifecycle/api/errors.h"

namespace ptah::runtime {

Change Cache::PutLocked(const api::Key& key, kube::Decoded object) {
  Change change{key, nullptr, object.ok() ? object->object : nullptr};
  if (const auto old = objects_.extract(key); old && old.mapped().ok())
    change.before = old.mapped()->object;
  if (!object.ok() || object->object != nullptr) objects_.emplace(key, std::move(object));
  return change;
}

Change Cache::Put(const api::Key& key, kube::Decoded object) {
  const std::lock_guard lock(mutex_);
  return PutLocked(key, std::move(object));
}

std::vector<Change> Cache::Replace(api::Kind kind,
                                   const std::map<api::Key, kube::Decoded>& objects) {
  const std::lock_guard lock(mutex_);
  std::vector<api::Key> deleted;
  for (const auto& [key, object] : objects_) {
    if (key.kind == kind && !objects.contains(key)) deleted.push_back(key);
  }
  std::vector<Change> changes;
  for (const api::Key& key : deleted) changes.push_back(PutLocked(key, api::AnyStored{}));
  for (const auto& [key, object] : objects) {
    const auto old = objects_.find(key);
    const bool is_unchanged = old != objects_.end() && old->second.ok() && object.ok() &&
                              old->second->version == object->version;
    if (!is_unchanged) changes.push_back(PutLocked(key, object));
  }
  return changes;
}

kube::Decoded Cache::Get(const api::Key& key) const {
  const std::lock_guard lock(mutex_);
  const auto found = objects_.find(key);
  if (found != objects_.end()) return found->second;
  return api::ToStatus({404, api::kNotFound, kube::Describe(key) + " not found"});
}

absl::StatusOr<std::vector<api::AnyStored>> Cache::List(api::Kind kind,
                                                        const std::string& namespace_) const {
  std::vector<api::AnyStored> objects;
  for (const kube::Decoded& entry : Entries(kind, namespace_)) {
    RETURN_IF_ERROR(entry.status());
    objects.push_back(*entry);
  }
  return objects;
}

std::vector<kube::Decoded> Cache::Entries(api::Kind kind, const std::string& namespace_) const {
  const std::lock_guard lock(mutex_);
  std::vector<kube::Decoded> entries;
  for (auto at = objects_.lower_bound({kind, namespace_, ""}); at != objects_.end(); ++at) {
    if (at->first.kind != kind || (!namespace_.empty() && at->first.namespace_ != namespace_))
      break;
    entries.push_back(at->second);
  }
  return entries;
}

}  // namespace ptah::runtime

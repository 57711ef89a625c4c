// Simulates restoring an object from a backup, bypassing admission webhooks.

#ifndef SIM_USERS_BACKUP_H_
#define SIM_USERS_BACKUP_H_

#include <memory>
#include <utility>

#include "base/check.h"
#include "lifecycle/api/meta.pb.h"
#include "sim/state/actor.h"

namespace sim {

// Deletes the object and recreates it with a new UID and without its status. Returns the stored
// object. `key` must identify an existing Object. Aborts if the create fails.
template <class Object>
lifecycle::api::MessagePtr RestoreWithNewUid(const ApiServer& server, World& world,
                                             const lifecycle::api::Key& key) {
  auto object = std::make_shared<Object>(world.Find(key)->object->As<Object>());
  if (object->metadata().finalizers_size() > 0) {
    // A restore does not wait for finalizers.
    auto bare = std::make_shared<Object>(*object);
    bare->mutable_metadata()->clear_finalizers();
    Update(server, world, kRestoreUser, std::move(bare), lifecycle::api::Subresource::kMain);
  }
  Remove(server, world, key);
  object->mutable_metadata()->clear_uid();
  object->mutable_metadata()->clear_generation();
  const lifecycle::api::Response response = Restore(server, world, std::move(object));
  STOPGAP_CHECK(response.status.ok(), response.status.message());
  return response.stored.object;
}

}  // namespace sim

#endif  // SIM_USERS_BACKUP_H_

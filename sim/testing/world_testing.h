// A test fixture with a World, an API server, and typed helpers for requests.

#ifndef SIM_TESTING_WORLD_TESTING_H_
#define SIM_TESTING_WORLD_TESTING_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/realm.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/apiserver/api_server.h"
#include "sim/apiserver/interner.h"
#include "sim/state/names.h"
#include "sim/state/truth.h"
#include "sim/state/world.h"
#include "sim/state/world_hooks.h"

namespace sim {

// Returns an empty T with the given name, in namespace "ns" unless T is cluster-scoped.
template <class T>
T Named(const std::string& name) {
  T object;
  object.mutable_metadata()->set_name(name);
  if (lifecycle::api::IsNamespaced(lifecycle::api::KindOf<T>())) {
    object.mutable_metadata()->set_namespace_("ns");
  }
  return object;
}

// Makes `owner` the controller of `object`.
template <class Owner, class T>
void SetOwner(const Owner& owner, T* object) {
  auto* reference = object->mutable_metadata()->add_owner_references();
  reference->set_api_version(lifecycle::api::ApiVersionOf(lifecycle::api::KindOf<Owner>()));
  reference->set_kind(lifecycle::api::KindName(lifecycle::api::KindOf<Owner>()));
  reference->set_name(owner.metadata().name());
  reference->set_uid(owner.metadata().uid());
  reference->set_controller(true);
  reference->set_block_owner_deletion(true);
}

struct TestStore {
  Interner interner{&ContentOfAnyAttempt};
  ApiServer server;
  World world;

  explicit TestStore(std::vector<const lifecycle::api::Admission*> webhooks = {})
      : server(interner, std::move(webhooks), WorldHooks()) {
    world.now_ms = 1'000'000;
  }

  template <class T>
  static lifecycle::api::Request CreateRequest(const T& object) {
    lifecycle::api::Request request;
    request.verb = lifecycle::api::Verb::kCreate;
    request.key = lifecycle::api::KeyOf(object);
    request.body = std::make_shared<T>(object);
    request.sender = "tester";
    return request;
  }
  // Returns a patch from the stored object to `next`, with the current resourceVersion.
  template <class T>
  lifecycle::api::Request PatchRequest(
      const T& next,
      lifecycle::api::Subresource subresource = lifecycle::api::Subresource::kMain) const {
    lifecycle::api::Request request;
    request.verb = lifecycle::api::Verb::kPatch;
    request.key = lifecycle::api::KeyOf(next);
    request.subresource = subresource;
    request.body = std::make_shared<T>(next);
    request.sender = "tester";
    if (const Entry* entry = world.Find(request.key); entry != nullptr) {
      request.changed = lifecycle::api::Diff(*entry->object->message, next);
      request.version = entry->version;
    }
    return request;
  }
  template <class T>
  lifecycle::api::Request UpdateRequest(
      const T& next,
      lifecycle::api::Subresource subresource = lifecycle::api::Subresource::kMain) const {
    lifecycle::api::Request request = PatchRequest(next, subresource);
    request.verb = lifecycle::api::Verb::kUpdate;
    request.changed.clear();
    return request;
  }
  template <class T>
  static lifecycle::api::Request DeleteRequest(const std::string& name) {
    lifecycle::api::Request request;
    request.verb = lifecycle::api::Verb::kDelete;
    request.key = lifecycle::api::KeyOf(Named<T>(name));
    request.sender = "tester";
    return request;
  }

  lifecycle::api::Response Send(const lifecycle::api::Request& request) {
    return server.Write(world, request);
  }
  // These send a request and abort on error. All but Delete return the stored object.
  template <class T>
  T Create(const T& object) {
    return Result<T>(Send(CreateRequest(object)));
  }
  template <class T>
  T Patch(const T& next) {
    return Result<T>(Send(PatchRequest(next)));
  }
  template <class T>
  T PatchStatus(const T& next) {
    return Result<T>(Send(PatchRequest(next, lifecycle::api::Subresource::kStatus)));
  }
  template <class T>
  void Delete(const std::string& name) {
    Require(Send(DeleteRequest<T>(name)).status);
  }

  // Returns the stored object, or nullptr.
  template <class T>
  const T* Get(const std::string& name) const {
    const Entry* entry = world.Find(lifecycle::api::KeyOf(Named<T>(name)));
    return entry == nullptr ? nullptr : &entry->object->As<T>();
  }
  // Returns the object's resource version, or 0 if it does not exist.
  template <class T>
  lifecycle::api::Version VersionOf(const std::string& name) const {
    const Entry* entry = world.Find(lifecycle::api::KeyOf(Named<T>(name)));
    return entry == nullptr ? 0 : entry->version;
  }

  // Aborts unless `status` is OK.
  static void Require(const absl::Status& status);

 private:
  template <class T>
  static T Result(const lifecycle::api::Response& response) {
    Require(response.status);
    return static_cast<const T&>(*response.stored.object);
  }
};

// Return a newly started manager process, and a work queue entry for `resource`.
Process Manager();
Work WorkOn(const lifecycle::api::Key& resource);

// Formats an API status as "409 Conflict" or "OK".
std::string StatusText(const absl::Status& status);

}  // namespace sim

#endif  // SIM_TESTING_WORLD_TESTING_H_

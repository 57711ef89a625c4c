// The state of a simulated API server: objects, container logs and the current time.
//
// A simulation with more state, such as processes or databases, derives from Cluster and connects
// that state to the server through StoreHooks (sim/apiserver/hooks.h).
//
// See: docs/internals/design.md#layout.

#ifndef SIM_APISERVER_CLUSTER_H_
#define SIM_APISERVER_CLUSTER_H_

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "base/hash.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "sim/apiserver/interner.h"
#include "sim/values/cow_map.h"

namespace sim {

// A stored object and its resourceVersion. Versions are per object and may be renumbered between
// steps.
struct Entry {
  Handle object = nullptr;
  lifecycle::api::Version version = 1;
};

// The log of a Pod's main container.
struct PodLog {
  std::shared_ptr<const std::string> text;  // Null until the container has written output.
  base::Hash128 content;
  bool lost = false;        // Deleted: reads return NotFound.
  bool unreadable = false;  // Reads fail because the node does not respond.
  bool faulted = false;     // A permanent log fault has been injected.
};

struct Cluster {
  int64_t now_ms = 0;
  std::vector<Entry> objects;  // Ordered by key.
  CowMap<PodLog> logs;         // By Pod UID.
  // The largest version of any object removed in the current step, so that a recreated object gets
  // a higher one. 0 between steps.
  lifecycle::api::Version removed_version = 0;

  // Returns the entry of `key`, or nullptr.
  const Entry* Find(const lifecycle::api::Key& key) const;
  Entry* Find(const lifecycle::api::Key& key);
  // Put inserts or replaces an entry, and Erase removes one. Both preserve the key order.
  void Put(const Entry& entry);
  void Erase(const lifecycle::api::Key& key);

  // Returns the stored object, or nullptr.
  template <class T>
  const T* Get(const std::string& namespace_, const std::string& name) const {
    const Entry* entry = Find(lifecycle::api::Key{lifecycle::api::KindOf<T>(), namespace_, name});
    return entry == nullptr ? nullptr : &entry->object->As<T>();
  }
};

// Returns a UUID derived deterministically from `key` and `n`.
std::string MakeUid(const lifecycle::api::Key& key, uint32_t n);

}  // namespace sim

#endif  // SIM_APISERVER_CLUSTER_H_

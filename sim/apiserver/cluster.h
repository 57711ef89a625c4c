// What an API server keeps: objects, the logs of containers, and the time.
//
// Nothing here knows what the objects are about. Whoever has more to a world, such as processes,
// databases and what really happened, makes a struct of its own out of this one, and tells the
// server of it by hooks (sim/apiserver/hooks.h).
//
// See: docs/internals/design.md#folders-and-which-way-they-point.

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

// One object in the store. A version counts per object and is renumbered when a step ends.
struct Entry {
  Handle object = nullptr;
  lifecycle::api::Version version = 1;
};

// A container's log as the API server would serve it: by Pod UID, part of the view.
struct PodLog {
  std::shared_ptr<const std::string> text;  // Null while nothing was written.
  base::Hash128 content;
  bool lost = false;        // Gone for good: the read answers NotFound.
  bool unreadable = false;  // For now: the node does not answer.
  bool faulted = false;     // Cut or mixed up; its content says how.
};

struct Cluster {
  int64_t now_ms = 0;
  std::vector<Entry> objects;  // Ordered by key.
  CowMap<PodLog> logs;         // By Pod UID.
  // Within a step: the largest version of an object that was removed in it, so that one of the same
  // name made later in the step has another. 0 between steps.
  lifecycle::api::Version removed_version = 0;

  // Returns the entry of `key`, or nullptr.
  const Entry* Find(const lifecycle::api::Key& key) const;
  Entry* Find(const lifecycle::api::Key& key);
  // Inserts or replaces; removes. Keep the order.
  void Put(const Entry& entry);
  void Erase(const lifecycle::api::Key& key);

  template <class T>
  const T* Get(const std::string& namespace_, const std::string& name) const {
    const Entry* entry = Find(lifecycle::api::Key{lifecycle::api::KindOf<T>(), namespace_, name});
    return entry == nullptr ? nullptr : &entry->object->As<T>();
  }
};

// Returns a UID in its usual form that is a function of the key and `n`.
std::string MakeUid(const lifecycle::api::Key& key, uint32_t n);

}  // namespace sim

#endif  // SIM_APISERVER_CLUSTER_H_

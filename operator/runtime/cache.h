// The last known state of the watched objects.

#ifndef OPERATOR_RUNTIME_CACHE_H_
#define OPERATOR_RUNTIME_CACHE_H_

#include <map>
#include <mutex>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "operator/kube/api_client.h"

namespace ptah::runtime {

namespace api = lifecycle::api;

// A change to a cached object. A side is null if the object is absent or cannot be decoded.
struct Change {
  api::Key key;
  api::MessagePtr before;
  api::MessagePtr after;
};

// All methods are thread-safe. An empty namespace selects all namespaces.
class Cache {
 public:
  // Stores an object, or removes it if it is null.
  Change Put(const api::Key& key, kube::Decoded object);
  // Atomically replaces all objects of a kind, and returns the differences.
  std::vector<Change> Replace(api::Kind kind, const std::map<api::Key, kube::Decoded>& objects);

  // Errors: the ApiError NotFound; the object's decoding error.
  kube::Decoded Get(const api::Key& key) const;
  // Returns objects in key order. Fails if one cannot be decoded, because a census that omitted it
  // could miss a second claimant of a database.
  absl::StatusOr<std::vector<api::AnyStored>> List(api::Kind kind,
                                                   const std::string& namespace_) const;
  // Like List, but returns each decoding error in place of its object.
  std::vector<kube::Decoded> Entries(api::Kind kind, const std::string& namespace_) const;

 private:
  Change PutLocked(const api::Key& key, kube::Decoded object);

  mutable std::mutex mutex_;
  std::map<api::Key, kube::Decoded> objects_;
};

}  // namespace ptah::runtime

#endif  // OPERATOR_RUNTIME_CACHE_H_

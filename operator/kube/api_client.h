// Uncached reads, writes and watches of the lifecycle's kinds.
//
// See: https://kubernetes.io/docs/reference/using-api/api-concepts/

#ifndef OPERATOR_KUBE_API_CLIENT_H_
#define OPERATOR_KUBE_API_CLIENT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lifecycle/api/env.h"
#include "operator/kube/codec.h"
#include "operator/kube/http_client.h"
#include "operator/kube/paths.h"

namespace ptah::kube {

// An object, or the reason why it cannot be decoded.
using Decoded = absl::StatusOr<api::AnyStored>;

struct Collection {
  api::Kind kind;
  std::string namespace_ = "";  // Empty: all.
  // Reduces each object to its name, namespace, UID and owners.
  bool identity_only = false;
};

// The contents of a collection at one resourceVersion.
struct Listing {
  std::map<api::Key, Decoded> objects;
  std::string version;
};

// Receives the new state of an object; a null AnyStored::object means that it was deleted.
using WatchHandler = std::function<void(const api::Key&, Decoded)>;

// Each thread needs its own client. No method retries. Errors are ApiErrors
// (lifecycle/api/errors.h), or InvalidArgument for a response that cannot be decoded.
class ApiClient {
 public:
  // See HttpClient for the arguments.
  ApiClient(const Credentials& credentials, const Latch& cancel) : http_(credentials, cancel) {}

  // Limits each later request, except watches.
  void set_timeout_ms(int64_t timeout_ms) { timeout_ms_ = timeout_ms; }

  // Returns the longest Retry-After of the errors since the last call, or 0.
  int64_t TakeRetryAfterMs();

  absl::StatusOr<api::AnyStored> Get(const api::Key& key);
  // Returns the objects sorted by namespace and name. Fails if any cannot be decoded.
  absl::StatusOr<std::vector<api::AnyStored>> List(api::Kind kind, const std::string& namespace_);
  // Returns the stored object, which is null after a delete.
  absl::StatusOr<api::AnyStored> Write(const api::Request& write);
  // Returns the first 64 MiB of a container's log. Fails after 10 s without any data.
  absl::StatusOr<std::string> ReadLog(const api::LogCall& log);
  // Creates an Event for the object with the given UID.
  absl::Status CreateEvent(const api::EventCall& event, const std::string& uid, int64_t wall_ms);
  // Returns the resources of a named API group, such as "jobs" and "jobs/status" for "batch/v1".
  absl::StatusOr<std::set<std::string>> Discover(const std::string& group_version);
  // Returns the versions in which an API group is served, such as "batch/v1" for "batch".
  absl::StatusOr<std::set<std::string>> VersionsOf(const std::string& group);
  // Returns the installed CustomResourceDefinition of a custom kind.
  absl::StatusOr<Json> ReadDefinition(api::Kind kind);

  // Reads all pages of a collection.
  absl::StatusOr<Listing> ReadCollection(const Collection& collection);
  // Delivers the changes after `version`, and advances it, until the server ends the watch. After
  // an error that says more than that the server is busy or away, such as 410 Gone, the caller must
  // read the collection again.
  absl::Status Watch(const Collection& collection, std::string& version,
                     const WatchHandler& handler);

 private:
  // Returns the body of a successful response.
  absl::StatusOr<std::string> Fetch(HttpRequest request);

  HttpClient http_;
  int64_t timeout_ms_ = 60'000;
  int64_t retry_after_ms_ = 0;
};

}  // namespace ptah::kube

#endif  // OPERATOR_KUBE_API_CLIENT_H_

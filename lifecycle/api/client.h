// A typed Kubernetes client for controllers, built on Env (env.h).
//
// Reads return shared, immutable objects. To patch an object, copy it, modify the copy and pass
// both to Patch. API errors are described in errors.h. The trailing `site` parameter of each method
// records the caller's source location for reports.
//
// See: docs/lifecycle/objects.md#reading-and-writing.

#ifndef LIFECYCLE_API_CLIENT_H_
#define LIFECYCLE_API_CLIENT_H_

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "base/status_macros.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/kind.h"

namespace lifecycle::api {

// An object and the resource version at which it was read.
template <class T>
struct Stored {
  std::shared_ptr<const T> object;
  Version version = 0;

  const T& operator*() const { return *object; }
  const T* operator->() const { return object.get(); }
};

class Client {
 public:
  // `env` must outlive the client. `sender` is the user name for all writes.
  Client(Env& env, std::string sender) : env_(env), sender_(std::move(sender)) {}

  // Returns the object, or NotFound. After any other error the object may or may not exist.
  template <class T>
  absl::StatusOr<Stored<T>> Get(absl::string_view namespace_, absl::string_view name,
                                Freshness freshness = Freshness::kDirect,
                                Site site = Site::Here()) {
    return Typed<T>(GetAny(KeyFor<T>(namespace_, name), freshness, site));
  }

  // Returns the objects of type T in `namespace_` (empty: all), sorted by namespace and name.
  template <class T>
  absl::StatusOr<std::vector<Stored<T>>> List(absl::string_view namespace_,
                                              Freshness freshness = Freshness::kDirect,
                                              Site site = Site::Here()) {
    ASSIGN_OR_RETURN(std::vector<AnyStored> any, ListAny(KindOf<T>(), namespace_, freshness, site));
    std::vector<Stored<T>> typed;
    typed.reserve(any.size());
    for (AnyStored& one : any) typed.push_back(Cast<T>(std::move(one)));
    return typed;
  }

  // Creates `object` and returns it as stored. An error does not always mean that nothing was
  // stored; see errors.h.
  template <class T>
  absl::StatusOr<Stored<T>> Create(T object, Site site = Site::Here()) {
    return Typed<T>(CreateAny(KindOf<T>(), std::make_shared<T>(std::move(object)), site));
  }

  // Sends the difference between `read` and `next` as a merge patch and returns the stored object.
  // Ignores fields outside `subresource`. If nothing differs, returns `read` without a request.
  // Errors: Conflict if the object changed since `read`; DataLoss if the server accepted a status
  // patch but dropped a field (outdated CRD); any other API error.
  template <class T>
  absl::StatusOr<Stored<T>> Patch(const Stored<T>& read, T next, Subresource subresource,
                                  Site site = Site::Here()) {
    return Typed<T>(PatchAny(KindOf<T>(), AnyStored{read.object, read.version},
                             std::make_shared<T>(std::move(next)), subresource, site));
  }

  // Replaces the object or its status and returns the stored object. Fails with Conflict if the
  // object changed since `read`.
  template <class T>
  absl::StatusOr<Stored<T>> Update(const Stored<T>& read, T next, Subresource subresource,
                                   Site site = Site::Here()) {
    return Typed<T>(UpdateAny(KindOf<T>(), AnyStored{read.object, read.version},
                              std::make_shared<T>(std::move(next)), subresource, site));
  }

  // Deletes the object. Errors: Conflict if it changed or was replaced since `read`; NotFound if it
  // is gone; any other API error.
  template <class T>
  absl::Status Delete(const Stored<T>& read, Site site = Site::Here()) {
    return DeleteAny(KindOf<T>(), AnyStored{read.object, read.version}, site);
  }

  // Returns the container's log so far. Errors: NotFound if the Pod or its log is gone; other API
  // errors may be transient.
  absl::StatusOr<std::string> ReadLog(absl::string_view namespace_, absl::string_view pod,
                                      absl::string_view container, Site site = Site::Here());

  // Returns this node's wall-clock time in Unix milliseconds.
  int64_t WallMs(Site site = Site::Here());
  // Returns the milliseconds since this process started, on a monotonic clock.
  int64_t MonotonicMs(Site site = Site::Here());
  // Returns 16 random bytes. The arguments identify the draw to the simulator (see RandomCall).
  std::string Random16(absl::string_view resource_uid, absl::string_view purpose,
                       Site site = Site::Here());

  // Emits a Kubernetes Event for the object `about`. Failures are ignored.
  void Event(const Key& about, bool warning, absl::string_view reason, absl::string_view message,
             Site site = Site::Here());
  // Adds 1 to a telemetry counter. Never fails.
  void Count(CountCall count, Site site = Site::Here());

  // Logs the name of the lifecycle rule being applied, such as "look-up-the-job". `rule` must be a
  // string literal.
  void Journal(absl::string_view rule, Site site = Site::Here());

 private:
  template <class T>
  static Key KeyFor(absl::string_view namespace_, absl::string_view name) {
    return Key{KindOf<T>(), std::string(namespace_), std::string(name)};
  }
  template <class T>
  static Stored<T> Cast(AnyStored any) {
    return Stored<T>{std::static_pointer_cast<const T>(std::move(any.object)), any.version};
  }
  template <class T>
  static absl::StatusOr<Stored<T>> Typed(absl::StatusOr<AnyStored> any) {
    RETURN_IF_ERROR(any.status());
    return Cast<T>(*std::move(any));
  }

  absl::StatusOr<AnyStored> GetAny(Key key, Freshness freshness, Site site);
  absl::StatusOr<std::vector<AnyStored>> ListAny(Kind kind, absl::string_view namespace_,
                                                 Freshness freshness, Site site);
  absl::StatusOr<AnyStored> CreateAny(Kind kind, MessagePtr object, Site site);
  absl::StatusOr<AnyStored> PatchAny(Kind kind, AnyStored read, MessagePtr next,
                                     Subresource subresource, Site site);
  absl::StatusOr<AnyStored> UpdateAny(Kind kind, AnyStored read, MessagePtr next,
                                      Subresource subresource, Site site);
  absl::Status DeleteAny(Kind kind, const AnyStored& read, Site site);

  Env& env_;
  std::string sender_;
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_CLIENT_H_

// MemoryEnv is a fake API server for the unit tests of components.
//
// It stores objects in a map, assigns versions and UIDs, and records writes. It has no webhook,
// watches or built-in controllers; tests edit objects directly. The full simulator in sim/ is
// independent of it.

#ifndef LIFECYCLE_TESTING_MEMORY_ENV_H_
#define LIFECYCLE_TESTING_MEMORY_ENV_H_

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/kind.h"

namespace lifecycle::testing {

class MemoryEnv final : public api::Env, public api::DirectReader {
 public:
  api::Response Execute(const api::Call& call) override;

  // DirectReader, for the webhook and for tests.
  api::AnyStored Read(const api::Key& key) const override;
  std::vector<api::AnyStored> List(api::Kind kind, const std::string& namespace_) const override;
  int64_t WallMs() const override { return wall_ms; }

  // Stores `object` directly, bypassing the write log. Assigns a UID if it has none.
  template <class T>
  void Put(T object) {
    Store(std::make_shared<T>(std::move(object)));
  }
  // The same for an object of any kind.
  void Store(std::shared_ptr<google::protobuf::Message> object);
  // Returns a stored object. Aborts when there is none.
  template <class T>
  const T& At(const std::string& namespace_, const std::string& name) const {
    return static_cast<const T&>(Find(api::Key{api::KindOf<T>(), namespace_, name}));
  }
  template <class T>
  void Erase(const std::string& namespace_, const std::string& name) {
    objects_.erase(api::Key{api::KindOf<T>(), namespace_, name});
  }
  void Remove(const api::Key& key) { objects_.erase(key); }
  // Applies `edit` to a copy of a stored object and stores it with Put. Aborts if it is missing.
  template <class T>
  void Edit(const std::string& namespace_, const std::string& name,
            const std::function<void(T&)>& edit) {
    T object = At<T>(namespace_, name);
    edit(object);
    Put(std::move(object));
  }

  // The writes that were stored, in order, such as "patch schema/a status".
  const std::vector<std::string>& writes() const { return writes_; }
  void ForgetWrites() { writes_.clear(); }
  // The rules that were journaled, in order.
  const std::vector<std::string>& journal() const { return journal_; }
  // The reasons of the Events, in order.
  const std::vector<std::string>& events() const { return events_; }
  // Advances the wall clock and the monotonic clock.
  void Advance(int64_t ms) {
    wall_ms += ms;
    monotonic_ms += ms;
  }

  int64_t wall_ms = 1'000'000;
  int64_t monotonic_ms = 1'000;
  // Logs by Pod name. Reading any other Pod's log returns NotFound.
  std::map<std::string, std::string> logs;
  std::optional<absl::Status> log_error;  // If set, every log read fails with this error.

  // Fault injection hooks. A hook may reassign itself while it runs.

  // Called before each write. An error becomes the response, and nothing is stored.
  std::function<absl::Status(const api::Request&)> refuse;
  // Called before each read of a single object. An error becomes the response.
  std::function<absl::Status(const api::Key&)> refuse_read;
  // Called after a write is stored and before its response is returned.
  std::function<void(const api::Request&)> after_write;

 private:
  const google::protobuf::Message& Find(const api::Key& key) const;
  api::Response HandleRead(const api::ReadCall& call) const;
  api::Response HandleLog(const api::LogCall& call) const;
  api::Response Write(const api::Request& request);
  absl::Status Apply(const api::Request& request);

  std::map<api::Key, api::AnyStored> objects_;
  api::Version last_version_ = 0;
  int last_uid_ = 0;
  int last_random_ = 0;
  std::vector<std::string> writes_;
  std::vector<std::string> journal_;
  std::vector<std::string> events_;
};

}  // namespace lifecycle::testing

#endif  // LIFECYCLE_TESTING_MEMORY_ENV_H_

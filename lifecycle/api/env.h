// Env is a controller's only interface to the API server, clocks, randomness and logging.
//
// Every interaction is a Call that gets a Response. This lets the model checker record, pause and
// branch a pass (one Reconcile call): rerunning the controller with the same responses brings it to
// the same call. Controllers use the typed Client (client.h) instead of building Calls.
//
// A write with an OK response is one durable write. The process may crash before the write is
// stored, or after it is stored but before the response arrives. Only some errors guarantee that
// nothing was stored; see errors.h.
//
// See: docs/lifecycle/objects.md#reading-and-writing, docs/internals/design.md#the-env-interface.

#ifndef LIFECYCLE_API_ENV_H_
#define LIFECYCLE_API_ENV_H_

#include <cstdint>
#include <memory>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/patch.h"

namespace google::protobuf {
class Message;
}

namespace lifecycle::api {

using MessagePtr = std::shared_ptr<const google::protobuf::Message>;

// A resource version. Clients may only compare it for equality. 0 means unset.
using Version = int64_t;

// A shared, immutable object of any kind; `object` is null if it does not exist. The version is
// stored separately, so that versions with equal content can share one message.
struct AnyStored {
  MessagePtr object;
  Version version = 0;
};

// The source location of a call. Used in reports, never in state comparison.
struct Site {
  const char* file = "";
  int line = 0;
  const char* function = "";
  static constexpr Site Here(const char* file = __builtin_FILE(), int line = __builtin_LINE(),
                             const char* function = __builtin_FUNCTION()) {
    // Files included in a unity build (tools/build_defs/units.bzl) have a "./" prefix.
    return Site{file[0] == '.' && file[1] == '/' ? file + 2 : file, line, function};
  }
};

enum class Freshness {
  kDirect,  // Straight from the API server.
  kCached,  // Possibly stale; see docs/lifecycle/objects.md#reading-and-writing.
};

struct ReadCall {
  Key key;
  Freshness freshness = Freshness::kDirect;
};

// Lists objects of one kind, sorted by namespace and name.
struct ListCall {
  Kind kind = Kind::kPtahSchema;
  std::string namespace_;  // Empty: every namespace.
  Freshness freshness = Freshness::kDirect;
};

enum class Verb { kCreate, kUpdate, kPatch, kDelete };

// Returns the verb as RBAC names it, such as "patch".
constexpr absl::string_view VerbName(Verb verb) {
  switch (verb) {
    case Verb::kCreate:
      return "create";
    case Verb::kUpdate:
      return "update";
    case Verb::kPatch:
      return "patch";
    case Verb::kDelete:
      return "delete";
  }
  return "";
}

enum class Subresource { kMain, kStatus };
// What the garbage collector does with the dependents of a deleted object: it deletes them after
// the object, deletes them before it, or removes their owner references.
enum class Propagation { kBackground, kForeground, kOrphan };

// A write request from any client. It is self-contained because the API server admits and stores it
// in two separate steps (sim/apiserver/api_server.h).
struct Request {
  Verb verb = Verb::kPatch;
  Key key;
  Subresource subresource = Subresource::kMain;
  // Create and update: the object. Patch: an object that holds the values of `changed`.
  MessagePtr body;
  // Patch only: the list of changed fields (JSON merge patch: absent in `body` deletes).
  std::vector<FieldPath> changed;
  // Preconditions. 0 and the empty string disable the respective check.
  Version version = 0;
  std::string uid;
  // The authenticated user name, such as the manager's service account.
  std::string sender;
  Propagation propagation = Propagation::kBackground;  // Delete only.
};

struct LogCall {
  std::string namespace_;
  std::string pod;
  std::string container;
};
struct WallClockCall {};
struct MonotonicClockCall {};

// Requests 16 random bytes. `resource` (a UID) and `purpose` identify the draw, so that the
// simulator can respond deterministically. An Env for a real cluster would ignore them.
struct RandomCall {
  std::string resource;
  std::string purpose;
};

// A Kubernetes Event, emitted after the write it describes and never read back
// (report-after-writing).
struct EventCall {
  Key about;
  bool warning = false;
  std::string reason;
  std::string message;
};

// Logs the name of the lifecycle rule being applied. Controllers never read the log.
struct JournalCall {
  absl::string_view rule;
};

// Adds 1 to a telemetry counter, after the write that it counts (report-after-writing). The views
// must point to string literals. Controllers never read a counter.
struct CountCall {
  absl::string_view counter;  // A Prometheus metric name.
  absl::string_view family;   // Label: "schema" or "migration".
  std::string operation;      // Label: the claim's type, such as "Apply".
};

using CallBody = std::variant<ReadCall, ListCall, Request, LogCall, WallClockCall,
                              MonotonicClockCall, RandomCall, EventCall, JournalCall, CountCall>;

struct Call {
  CallBody body;
  Site site;
};

// The result of a Call. Only the fields relevant to the call's type are set.
struct Response {
  absl::Status status;          // OK, or an ApiError (errors.h).
  AnyStored stored;             // Read, or the stored object after a successful write.
  std::vector<AnyStored> list;  // List.
  std::string bytes;            // Log, random.
  int64_t time_ms = 0;          // Wall clock or monotonic clock.
};

class Env {
 public:
  virtual ~Env() = default;
  // Performs `call` synchronously. Failures are returned in Response::status.
  virtual Response Execute(const Call& call) = 0;
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_ENV_H_

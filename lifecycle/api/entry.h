// An entry point is a function that the manager calls and that may write, such as a reconciler or
// the handler of a request. lifecycle/entries.cc lists them for the manager and the simulator.
//
// See: docs/gate/add-a-handler.md.

#ifndef LIFECYCLE_API_ENTRY_H_
#define LIFECYCLE_API_ENTRY_H_

#include "absl/strings/string_view.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/reconcile.h"

namespace lifecycle::dispatch {
struct Context;
}  // namespace lifecycle::dispatch

namespace lifecycle::api {

enum class Trigger {
  // It runs at start-up, for each watch event of its resource (docs/lifecycle/objects.md#watches),
  // and when its PassResult asks for that.
  kWatch,
  // It runs for each request. OK accepts the request, and FailedPrecondition refuses it for good.
  // After any other error, or without a reply, the sender may send it again.
  kRequest,
};

struct Input {
  Key resource;                  // It may no longer exist.
  MessagePtr request = nullptr;  // Null for Trigger::kWatch.
};

using EntryFunction = PassResult (*)(const dispatch::Context& context, const Input& input);

struct EntryPoint {
  absl::string_view name = {};       // Starts the label of its steps. Unique for its subject.
  absl::string_view worker = {};     // A worker has one Memory, and runs one call at a time.
  Kind subject = Kind::kPtahSchema;  // It is called for one PtahSchema or PtahMigration.
  Trigger trigger = Trigger::kWatch;
  bool is_reconciler = false;                     // It drives the status of its subject.
  bool (*is_on)(const Configuration&) = nullptr;  // Null for an entry that is always on.
  EntryFunction run = nullptr;

  bool IsOn(const Configuration& configuration) const {
    return is_on == nullptr || is_on(configuration);
  }
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_ENTRY_H_

// PassRecord describes one pass (one Reconcile call) as plain data. PassRunner produces it; the
// property checker and the coverage counters read it after the pass has returned.
//
// Writes are recorded individually, with the simulated world before and after each. Reads are far
// more frequent, so they are only summarized in PassTrace.

#ifndef MODEL_PASSES_PASS_RECORD_H_
#define MODEL_PASSES_PASS_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "base/check.h"
#include "engine/run.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/timing.h"
#include "model/catalog/concessions.h"
#include "model/catalog/writes.h"
#include "sim/state/world.h"

namespace model {

// The fault injected into a write request.
enum class WriteFault : uint8_t {
  kNone,           // The API server handles the request normally.
  kConflict,       // 409; nothing is stored.
  kLostNotStored,  // 504; nothing is stored.
  kLostStored,     // The same 504, but the server handled the request.
  kRefused,        // The request is refused before storage (sim/apiserver/refusals.h).
  kErrorStored,    // 500, but the server handled the request.
  kLate,           // 504; the request stays in flight and is stored later or never.
  kForbidden,      // This and later requests of its kind are rejected (sim/users/rejections.h).
  kThrottled,      // This and all later writes are rejected.
};

// Identifies a manager process, and one of its entry points for one resource.
struct PassId {
  size_t process = 0;  // Index into World::processes.
  size_t work = 0;     // Index into Process::work.
};

class PassRunner;

// Summarizes the calls and responses of a pass up to some point, including those before a pause.
struct PassTrace {
  const Concessions* concessions = &ConcessionsOf();  // Of the design that runs the pass.

  const lifecycle::api::Timing* timing = nullptr;  // Of the manager. Not owned.
  const PassRunner* runner = nullptr;              // The one that runs the pass. Not owned.
  PassId id;
  lifecycle::api::Key resource;
  const lifecycle::api::EntryPoint* entry = &sim::kAnyReconciler;
  std::shared_ptr<const sim::SentRequest> request;  // Null unless the entry handles requests.
  const sim::World* start = nullptr;  // The world in which the pass started or resumed. Not owned.
  bool resumed = false;               // The pass was paused, so its earlier reads may be stale.
  bool stale_clock = false;           // The clock has advanced since it was read before the pause.
  bool marked_before = false;         // It stored the dispatch mark before it was paused.
  bool faulted = false;               // It met an injected fault or a persistent rejection.
  bool lost_reply = false;            // Its reply to `request` did not arrive.

  WriteSet writes;                // The durable writes stored since `start`.
  bool create_sent = false;       // It sent a Job create.
  bool create_stored = false;     // The Job was stored.
  bool create_refused = false;    // The create was rejected before storage.
  bool create_ambiguous = false;  // The response did not show whether the Job was stored.
  std::string forbidden;          // The server's message for the last persistent rejection, if any.

  bool read_job = false;                 // A direct get of a Job returned, possibly with NotFound.
  bool found_job = false;                // A direct get returned a Job.
  bool listed_pods = false;              // A direct list of Pods returned.
  bool read_result = false;              // It asked for a result (result.h), and was answered.
  bool cached = false;                   // It read from an informer cache.
  bool read_failed = false;              // A get or list timed out. Log reads do not count.
  bool evidence_read_failed = false;     // The same, ignoring checks for a still-running executor.
  bool wrote_after_failed_read = false;  // Lease renewals do not count.

  // The number of timeline events up to and including its first cached read of an object that needs
  // a direct read, if any, and up to its last failed read.
  std::optional<size_t> cached_wrongly_at;
  size_t read_failed_at = 0;

  // Its first request that RBAC denied, if any, and the number of timeline events up to that.
  std::string denied;
  size_t denied_at = 0;

  std::vector<std::string> decisions;  // UIDs of approvals and acknowledgments read directly.
  std::vector<std::string> warnings;   // Messages of the Warning Events emitted.
  // The same for RequestFailed, which promises a retry and so announces no loss.
  std::vector<std::string> retries;

  bool Reconciles() const { return entry->is_reconciler; }
};

// One write request and its effect.
struct SentWrite {
  lifecycle::api::Request request;
  lifecycle::api::Response response;  // As seen by the controller.
  WriteFault fault = WriteFault::kNone;
  uint8_t refusal =
      0;  // For kRefused, kForbidden and kThrottled: an index into RecordedRefusals().
  uint8_t unclear_answer = 0;  // For kLostNotStored and kLostStored: 0 is the 504 (faults.cc).
  bool stored = false;
  bool refused = false;  // The API server rejected it: admission, validation or a precondition.
  // The persistent rejection that refused it: kForbidden, kThrottled or kNone.
  WriteFault rejection = WriteFault::kNone;
  WriteSet writes;  // The durable writes it performs. Empty if and only if it is not stored.
  lifecycle::api::Site site;  // The call that sent it.

  // The target object and the whole world around the request. A missing object is null.
  sim::Handle before = nullptr;
  sim::Handle after = nullptr;
  std::shared_ptr<const sim::World> world_before;
  std::shared_ptr<const sim::World> world_after;

  PassTrace trace;                 // Up to and including this write.
  engine::Run::Position position;  // Findings about this write are reported here.

  // Returns "lifecycle/migration/settle.cc:199".
  std::string source() const { return absl::StrCat(site.file, ":", site.line); }

  // Returns the memo of the written object. Requires `stored`.
  sim::Memo& memo() const {
    STOPGAP_CHECK(before != nullptr || after != nullptr, "the write has no object");
    return *(before != nullptr ? before : after)->memo;
  }
};

// One increment of a telemetry counter.
struct SentCount {
  lifecycle::api::CountCall call;
  size_t writes_before = 0;  // The number of write requests that preceded it in the record.
};

struct PassSegment;

struct PassRecord {
  PassTrace trace;  // For the whole pass. Only `id`, `resource` and `start` apply if it was paused.
  std::vector<SentWrite> writes;
  std::vector<SentCount> counts;
  // The lifecycle rules that the controller logged, except those that an earlier execution of this
  // step already counted. The views point to string literals.
  std::vector<absl::string_view> rules;
  std::optional<lifecycle::api::PassResult> result;  // nullopt if the pass was paused.
  sim::World end;  // Not yet canonicalized: see PassRunner::NextState.
  // The parts of a resumed pass before its pauses, oldest first (paused.h).
  std::vector<std::shared_ptr<const PassSegment>> earlier;
};

}  // namespace model

#endif  // MODEL_PASSES_PASS_RECORD_H_

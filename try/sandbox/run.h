// The input and output of a run: one execution of the controller, starting from a snapshot.

#ifndef TRY_SANDBOX_RUN_H_
#define TRY_SANDBOX_RUN_H_

#include <compare>
#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "try/sandbox/fault.h"
#include "try/sandbox/sandbox.pb.h"

namespace try_ {

// What a run may omit. Each level includes those before it. protocol::RunRequest has the rules.
enum class Shortcuts : uint8_t {
  kNone,
  kLearned,    // It uses the reference run's `longest_wait_ms` and `locks`, and predicts commits.
  kLongJumps,  // Jumps grow while the controller is silent.
};

// Identifies a run. Equal requests share one cached result.
struct RunRequest {
  std::string snapshot;  // ID of the snapshot to start from.
  Fault fault = {};
  // Selects the random values, together with the campaign's seed. Faults are injected with 0, so
  // that a run repeats the reference run up to its fault.
  uint32_t seed = 0;
  uint32_t repetition = 0;  // Distinguishes executions that should be equal.
  Shortcuts shortcuts = Shortcuts::kLongJumps;
  bool old_version = false;       // Run the upgrade-from command instead of the controller.
  bool replaces_pod = false;      // The controller starts in a new Pod.
  uint32_t skipped_versions = 0;  // Shifts all new resourceVersions.
  uint32_t skipped_seconds = 0;   // Shifts the clock.
                                  // See protocol::RunRequest.
  bool without_controller = false;
  int32_t extended_step = 0;
  uint32_t extended_seconds = 0;
  std::vector<int32_t> omitted_steps = {};
  int32_t last_step = 0;

  bool has_fault() const { return !fault.action().empty(); }
  friend auto operator<=>(const RunRequest&, const RunRequest&) = default;
};

using protocol::WriteRecord;

// WriteRecord::actor of the writes that a fault makes.
inline constexpr char kOtherActor[] = "another actor";

// Returns the written object's group and kind: "apps/StatefulSet", or "/Pod" for the core group.
inline std::string KindOf(const WriteRecord& write) { return write.group() + "/" + write.kind(); }

// Everything that a sandbox reported during one run.
struct RunRecord {
  enum class End : uint8_t {
    kConverged,   // The system converged after the last workload step.
    kTerminated,  // An injected SIGTERM ended the run.
    kExited,      // The controller is in a crash loop.
    kTimeout,     // The system did not converge.
    kError,       // The sandbox failed; `detail` has the reason.
  };
  End end = End::kError;
  protocol::Observations observations = {};  // Empty after kError.
  std::vector<WriteRecord> writes = {};
  std::vector<protocol::Converged> converged = {};  // The convergence points, in order.
  std::vector<std::string> watched = {};            // Watched kinds, formatted as by KindOf.
  std::vector<std::string> stale_readable = {};     // Kinds whose reads permitted a stale response.
  std::vector<std::string> read_directly = {};      // Kinds read other than by an informer.
  std::vector<std::string> listed_custom = {};      // Those of them that are custom, and listed.
  std::vector<std::string> locks = {};              // See protocol::Ended.
  std::vector<std::string> notified = {};           // Watched kinds that had an event.
  bool streams_lists = false;
  bool was_preempted = false;
  bool was_cut = false;            // It has converged, and its fault omits the later steps.
  bool has_pod_files = false;      // See protocol::Ended.
  bool has_silent_timers = false;  // See protocol::Ended.
  std::vector<int64_t> longest_wait_ms = {};  // See protocol::Ended.
  std::string known_commits = {};             // See protocol::Ended.
  bool was_mispredicted = false;              // It had to be repeated without known commits.
  bool fault_fired = false;                   // Whether the requested fault was injected.
  std::string fault_obstacle = {};            // See protocol::Ended.
  int64_t horizon_ms = 0;                     // See protocol::Ended.
  uint32_t restarts = 0;                      // Exits after which the controller restarted.

  std::string snapshot = {};             // ID of the last snapshot.
  int64_t code = 0;                      // The controller's exit code.
  std::vector<std::string> output = {};  // The controller's last lines of output.
  std::string log = {};                  // Names all of it; see SnapshotStore::LogOf.
  std::string detail = {};               // See protocol::Ended.
  int64_t ms = 0;                        // Virtual duration of the run.
};

// A whole run, or the prefix of a run up to a crash.
struct Segment {
  RunRequest request;
  const RunRecord* record = nullptr;  // Owned by the runner.
  size_t writes = 0;                  // The length of the prefix of `record->writes`.
  size_t converged = 0;               // The length of the prefix of `record->converged`.
  std::string snapshot = {};          // The state at the end, from which the next segment starts.
  // If set, `record->end` and the rest of the run are not part of the history.
  bool crashed = false;
  // Clauses for reports; empty if there is no fault or no crash.
  std::string fault_text = {};  // `the response to "create Job default/a" is lost`.
  std::string crash_text = {};  // `the controller crashes after "create Job default/a"`.
};

// Returns the segment that covers all of `record`.
inline Segment WholeRun(const RunRequest& request, const RunRecord& record) {
  return {.request = request,
          .record = &record,
          .writes = record.writes.size(),
          .converged = record.converged.size(),
          .snapshot = record.snapshot};
}

// An execution from the initial snapshot across restarts, oldest segment first. Each segment starts
// from the exact snapshot at which the previous one ended, so UIDs and random values carry over.
using History = std::vector<Segment>;

}  // namespace try_

#endif  // TRY_SANDBOX_RUN_H_

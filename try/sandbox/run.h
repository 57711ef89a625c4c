// The input and output of a run: one execution of the workload, with a seed and a list of faults.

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
  Faults faults = {};
  // Selects the random values, together with the campaign's seed. Faults are injected with 0, so
  // that a run repeats the reference run up to its fault.
  uint32_t seed = 0;
  uint32_t repetition = 0;  // Distinguishes executions that should be equal.
  Shortcuts shortcuts = Shortcuts::kLongJumps;
  bool old_version = false;       // It starts with the upgrade-from command.
  uint32_t walk = 0;              // The number of the random walk that it belongs to, from 1.
  uint32_t skipped_versions = 0;  // Shifts all new resourceVersions.
  uint32_t skipped_seconds = 0;   // Shifts the clock.
                                  // See protocol::RunRequest.
  bool without_controller = false;
  int32_t extended_step = 0;
  uint32_t extended_seconds = 0;
  bool awaits_timed_work = false;
  std::vector<int32_t> omitted_steps = {};
  int32_t last_step = 0;
  int32_t first_omitted_step = 0;  // With 0, see WorkerPool::EndBefore.

  friend auto operator<=>(const RunRequest&, const RunRequest&) = default;
};

using protocol::Position;
using protocol::WriteRecord;

// WriteRecord::actor of the writes that a fault makes.
inline constexpr char kOtherActor[] = "another actor";

// Returns the written object's group and kind: "apps/StatefulSet", or "/Pod" for the core group.
inline std::string KindOf(const WriteRecord& write) { return write.group() + "/" + write.kind(); }

// A request, and everything that a sandbox reported about it.
struct RunRecord {
  enum class End : uint8_t {
    kConverged,  // The system converged after the last workload step.
    kExited,     // The controller is in a crash loop.
    kTimeout,    // The system did not converge.
    kError,      // The sandbox failed; `detail` has the reason.
  };
  RunRequest request = {};
  End end = End::kError;
  protocol::Observations observations = {};  // Empty after kError.
  std::vector<WriteRecord> writes = {};
  std::vector<protocol::Converged> converged = {};   // The convergence points, in order.
  std::vector<protocol::Start> starts = {};          // At least one.
  std::vector<protocol::Injection> injections = {};  // One for each of the request's faults.
  std::vector<std::string> watched = {};             // Watched kinds, formatted as by KindOf.
  std::vector<std::string> stale_readable = {};  // Kinds whose reads permitted a stale response.
  std::vector<std::string> read_directly = {};   // Kinds read other than by an informer.
  std::vector<std::string> listed_custom = {};   // Those of them that are custom, and listed.
  std::vector<protocol::Call> calls = {};
  std::vector<std::string> locks = {};     // See protocol::Ended.
  std::vector<std::string> notified = {};  // Watched kinds that had an event.
  bool streams_lists = false;
  bool was_preempted = false;
  bool was_cut = false;            // It has converged, and its fault omits the later steps.
  bool has_pod_files = false;      // See protocol::Ended.
  bool has_silent_timers = false;  // See protocol::Ended.
  std::vector<int64_t> longest_wait_ms = {};  // See protocol::Ended.
  std::string known_commits = {};             // See protocol::Ended.
  bool was_mispredicted = false;              // It had to be repeated without known commits.
  int64_t horizon_ms = 0;                     // See protocol::Ended.
  uint32_t restarts = 0;                      // Exits after which the controller restarted.

  std::string snapshot = {};             // ID of the last snapshot.
  int64_t code = 0;                      // The controller's exit code.
  std::vector<std::string> output = {};  // The controller's last lines of output.
  std::string log = {};                  // Names all of it; see SnapshotStore::LogOf.
  std::string detail = {};               // See protocol::Ended.
  int64_t ms = 0;                        // Virtual duration of the run.

  const std::string& initial_snapshot() const { return starts.at(0).snapshot(); }

  // Whether the last fault has had an effect, if there is any. The earlier ones have then begun.
  bool has_fired() const { return injections.empty() || injections.back().fired(); }
};

}  // namespace try_

#endif  // TRY_SANDBOX_RUN_H_

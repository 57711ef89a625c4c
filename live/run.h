// The input and output of a run: one execution of the controller, starting from a snapshot.

#ifndef LIVE_RUN_H_
#define LIVE_RUN_H_

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "live/faults/fault.h"
#include "live/sandbox.pb.h"

namespace live {

// Identifies a run. Equal requests share one cached result.
struct RunRequest {
  std::string snapshot;  // ID of the snapshot to start from.
  Fault fault = {};
  // Distinguishes repetitions, since a real controller is not deterministic.
  uint32_t attempt = 0;
  // Wait for the controller's timers even if the state is already as expected.
  bool wait_for_timers = false;
  friend auto operator<=>(const RunRequest&, const RunRequest&) = default;
};

// Returns a request to repeat the run, allowing time for periodic reconciles.
inline RunRequest Rerun(RunRequest request) {
  ++request.attempt;
  request.wait_for_timers = true;
  return request;
}

using protocol::WriteRecord;

// Returns the written object's group and kind: "apps/StatefulSet", or "/Pod" for the core group.
inline std::string KindOf(const WriteRecord& write) { return write.group() + "/" + write.kind(); }

// Everything that a sandbox reported during one run.
struct RunRecord {
  enum class End : uint8_t {
    kConverged,   // The controller became idle after the last workload step.
    kTerminated,  // An injected SIGTERM ended the run.
    kExited,      // The controller exited unexpectedly.
    kTimeout,     // The controller did not become idle in time.
    kError,       // The sandbox failed; `hint` has the reason.
  };
  // The time between two workload steps.
  struct Stage {
    std::string first_snapshot, last_snapshot;  // At its first and last idle point.
    int64_t waited_ms = 0;                      // For unfinished work.
  };
  End end = End::kError;
  std::map<int32_t, Stage> stages;  // By the number of steps left.
  protocol::Health health;
  std::vector<WriteRecord> writes;
  std::vector<std::string> idle_snapshots;  // The snapshot ID at each idle point, in order.
  std::vector<int64_t> waits_ms;            // The wait for timers before each idle point.
  std::vector<std::string> watched;         // Watched kinds, formatted as by KindOf.
  std::vector<protocol::InvariantResult> violations;  // At the last idle point.

  std::string snapshot;             // ID of the last snapshot.
  int64_t code = 0;                 // The controller's exit code.
  std::vector<std::string> output;  // The controller's last lines of output.
  std::string hint;                 // Advice for the user if the run failed.
  int64_t next_timer_ms = 0;        // Time from the last idle point to the next timer; 0 if none.
  int64_t ms = 0;                   // Duration of the run.
};

}  // namespace live

#endif  // LIVE_RUN_H_

// Converts a run of `stopgap try` into the timeline format that reports render.

#ifndef TRY_SEARCH_TIMELINE_H_
#define TRY_SEARCH_TIMELINE_H_

#include <string>
#include <vector>

#include "engine/timeline.pb.h"
#include "try/search/cause.h"
#include "try/state/snapshot.h"

namespace try_ {

// A start of the controller, one of its writes, consecutive writes of another actor, a convergence
// point, or the end of a run that did not converge. Periodic writes are not steps.
struct HistoryStep {
  // Equal for the steps of two runs that correspond. Occurrences are counted from each start
  // of the controller, and the built-in controllers' writes are grouped by timing, so it omits
  // both.
  struct Key {
    enum class Type : uint8_t { kStart, kRestart, kWrites, kConvergence, kEnd };
    Type type;
    int32_t step = 0;  // Of kConvergence.
    std::vector<WriteTarget> writes = {};
    std::string response = {};
    friend bool operator==(const Key&, const Key&) = default;
  };
  Key key;
  size_t process = 0;  // Counts the controller's starts, from 1.
  std::string actor;   // "controller", "user", "cluster" or "external".
  std::string label;
  std::vector<const WriteRecord*> named = {};  // The writes that `label` names, in its order.
  bool is_own_write = false;
  std::string response = {};  // Set if the controller's write was lost or rejected.
  std::vector<std::string> faults = {};
  std::string snapshot;  // ID of the state after the step.
  size_t log_lines = 0;  // The lines of the run's log up to the end of the step; may exceed it.
};

// Describes the write with this index, without its step: "Task sets `job` (default/a)".
std::string LabelWithName(const RunRecord& run, size_t index, SnapshotStore& snapshots,
                          const std::string& function = "");

// Returns a panic or else the first error line of `run` that `reference` does not have, or "".
std::string FirstNewError(const RunRecord& run, const RunRecord& reference);

// Returns the steps of `run`. Reports and `replay --pause-at` number them from 0.
std::vector<HistoryStep> StepsOf(const RunRecord& run, SnapshotStore& snapshots);

// Returns the steps of the result's run. Its differences are attached to the last one.
engine::Timeline TimelineOf(const RunResult& result, SnapshotStore& snapshots);

// Returns up to eight final lines of the controller's output.
std::vector<std::string> LastOutput(const RunResult& result);

}  // namespace try_

#endif  // TRY_SEARCH_TIMELINE_H_

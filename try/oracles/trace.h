// Reduces a history to its convergence points and the events that a state does not show.
//
// An object or random value is *established* if it existed at the latest convergence point, or in
// the initial snapshot. A controller may redo unfinished work, but must not undo established work.

#ifndef TRY_ORACLES_TRACE_H_
#define TRY_ORACLES_TRACE_H_

#include <compare>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "try/oracles/snapshot.h"
#include "try/sandbox/run.h"

namespace try_ {

struct Effect {
  enum class Type : uint8_t {
    kDeletion,   // An object, identified by UID, disappears or starts deletion.
    kRestart,    // A Pod template changes only in timestamps or random values.
    kValueLoss,  // A random value disappears from a field.
    kJob,        // A Job or one-off Pod is created.
    kJobSpec,    // The same, identified by its containers instead of its name.
    kExec,       // A command is executed in a Pod.
  };
  Type type;
  std::string subject;    // The family, the command, or a description of the containers.
  std::string path = {};  // The generic path for kValueLoss, or all container fields for kJobSpec.
  friend auto operator<=>(const Effect&, const Effect&) = default;
};

struct Tally {
  int64_t all = 0;
  int64_t established = 0;  // For kRestart, those that affect existing Pods.
};

// The part of a history from a workload step to a convergence point. It covers several steps if
// the later ones were applied early.
struct Stage {
  int64_t first = 0, last = 0;  // Step 0 is the initial objects.
  const Snapshot* before = nullptr;
  const Snapshot* state = nullptr;                 // At the end.
  const protocol::Converged* converged = nullptr;  // Null if the history ends before convergence.
  const Snapshot* stalled = nullptr;  // The state that lasted longest before `converged`, if any.
  bool after_early_deletion =
      false;  // The user deleted something early, here or in an earlier stage.
  std::map<Effect, Tally> effects = {};

  bool is_coalesced() const { return last > first; }
  Tally Count(const Effect& effect) const;
};

// If the controller restarts and converges again at the same step, the next stage repeats the
// previous one with the additional effects. Only the last stage can be unconverged.
using Trace = std::vector<Stage>;

// Returns whether the object is a Job, or a Pod that runs to completion.
bool IsOneOff(const Object& object);

// Returns whether a built-in controller creates and replaces the Pods of objects of this kind.
bool ManagesPods(const std::string& kind);

// Returns whether the name in an object's title contains one of `texts`.
bool NameContains(const std::string& title, const std::vector<std::string>& texts);

class Tracer {
 public:
  // `start` is the ID of the initial snapshot. The store's mask must not change after a TraceOf.
  // Jobs whose name contains a text of `may_repeat` have no kJobSpec effect.
  Tracer(SnapshotStore& snapshots, std::string start, std::vector<std::string> may_repeat)
      : snapshots_(snapshots), start_(std::move(start)), may_repeat_(std::move(may_repeat)) {}

  // Returns at least one stage.
  Trace TraceOf(const History& history);

  // An effect and the UID or value that it concerns.
  using Changes = std::vector<std::pair<Effect, std::string>>;

 private:
  void Advance(const std::string& snapshot, Trace& trace);

  SnapshotStore& snapshots_;
  const std::string start_;
  const std::vector<std::string> may_repeat_;
  std::map<std::pair<const Snapshot*, const Snapshot*>, Changes> changes_;  // A cache.
};

}  // namespace try_

#endif  // TRY_ORACLES_TRACE_H_

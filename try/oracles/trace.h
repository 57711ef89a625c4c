// Reduces a run to its convergence points and the events that a state does not show.
//
// An object or random value is *established* if it existed at the latest convergence point, or in
// the initial snapshot. A controller may redo unfinished work, but must not undo established work.

#ifndef TRY_ORACLES_TRACE_H_
#define TRY_ORACLES_TRACE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "try/state/snapshot.h"

namespace try_ {

struct Effect {
  enum class Type : uint8_t {
    kDeletion,       // An object, identified by UID, disappears or starts deletion.
    kRollout,        // A workload's Pod template changes.
    kValueLoss,      // A fresh value disappears from a field.
    kJob,            // A Job or one-off Pod is created.
    kContainers,     // The same, identified by its containers instead of its name.
    kEntryDeletion,  // An entry of the external state disappears.
    kEntryCreation,  // A record appears there. Its path is a FamilyOfEntry.
    kCommand,
    kCall,
    kAtMostOnce,  // A command or call contains a text of `at-most-once`.
  };
  Type type;
  Subject subject = {};   // The family, command or call. Empty if `text` is set.
  std::string path = {};  // The generic path for kValueLoss, or the entry.
  std::string text = {};  // The containers for kContainers, and the text for kAtMostOnce.

  // Whether it takes something away, as opposed to running something.
  bool is_loss() const {
    return type == Type::kDeletion || type == Type::kRollout || type == Type::kValueLoss;
  }
  bool is_about_entry() const {
    return type == Type::kEntryDeletion || type == Type::kEntryCreation;
  }
  bool is_command_or_call() const { return type == Type::kCommand || type == Type::kCall; }

  friend auto operator<=>(const Effect&, const Effect&) = default;
};

struct Tally {
  int64_t all = 0, established = 0;
  Subject last = {};      // The last object or command.
  bool had_pods = false;  // Whether a deleted object was a Pod that had started, or owned a Pod.
};

// The part of a run from a workload step to a convergence point. It covers several steps if
// the later ones were applied early.
struct Stage {
  int64_t first = 0, last = 0;  // Step 0 is the initial objects.
  const Snapshot* before = nullptr;
  const Snapshot* state = nullptr;                 // At the end.
  const protocol::Converged* converged = nullptr;  // Null if the run ends before convergence.
  const protocol::ClusterView* view = nullptr;  // That of `converged`, if the run has reported it.
  const Snapshot* stalled = nullptr;  // The state that lasted longest before `converged`, if any.
  int64_t delay_ms = 0;               // See protocol::Converged.
  int64_t last_deletion = -1;         // The last step so far in which the user deletes an object.
  bool after_early_deletion = false;  // By the user, here or in an earlier stage.
  std::map<Effect, Tally> effects = {};
  // These cover the run up to here, in Unix milliseconds. By family and generic path: each time
  // that a field has held before it came, and when that was first stored.
  std::map<Place, std::map<int64_t, int64_t>> future_times = {};
  std::map<int64_t, int64_t> ended_ms = {};  // The time of the last state of each step.

  bool is_coalesced() const { return last > first; }
  Tally Count(const Effect& effect) const;
};

// If the controller restarts and converges again at the same step, the next stage repeats the
// previous one with the additional effects. Only the last stage can be unconverged.
using Trace = std::vector<Stage>;

// Returns what `trace` does during the steps of `stage`, if it converges after the last of them.
std::optional<Stage> PartOf(const Trace& trace, const Stage& stage);

// Returns whether a built-in controller creates and replaces the Pods of objects of this kind.
bool ManagesPods(const std::string& kind);

class Tracer {
 public:
  // The store's mask must not change after a TraceOf.
  Tracer(SnapshotStore& snapshots, std::vector<std::string> at_most_once)
      : snapshots_(snapshots), at_most_once_(std::move(at_most_once)) {}

  // These return at least one stage.
  Trace TraceOf(const RunRecord& run);
  Trace TraceUpTo(const Position& end, const RunRecord& run);

  struct Change {
    Effect effect;
    Subject subject;
    std::string id = {};  // The UID or value that it concerns.
  };

 private:
  void Advance(const std::string& snapshot, Trace& trace);

  SnapshotStore& snapshots_;
  const std::vector<std::string> at_most_once_;
  using Transition = std::pair<const Snapshot*, const Snapshot*>;  // Before and after.
  std::map<Transition, std::vector<Change>> changes_;              // A cache.
};

}  // namespace try_

#endif  // TRY_ORACLES_TRACE_H_

// What has happened to the Pods of a run, and which other objects refer to them.
// requirements.h uses these facts.
#ifndef TRY_ORACLES_CHECKS_POD_HISTORY_H_
#define TRY_ORACLES_CHECKS_POD_HISTORY_H_

#include <map>
#include <string>
#include <vector>

#include "try/oracles/checks/lineage.h"
#include "try/oracles/difference.h"
#include "try/sandbox/run.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns whether a canonical text has the name or the address of a long-running Pod of `state`.
bool NamesPodOf(const Snapshot& state, const std::string& text);

// Returns whether the object is a Pod that always restarts.
bool IsLongRunningPod(const Object& object);

// Returns whether the object is a Pod that is ready and not terminating.
bool IsReadyPod(const Object& object);

// Returns whether a Pod or a template mounts a claim whose name fits the pattern.
bool MountsClaimNamed(const Object& pod, const std::string& pattern);

// Returns a text that is equal for Pods with alike images and commands.
std::string ProgramOf(const Object& pod);

// Returns a text that is equal for the fields or entries that hold the same for different Pods.
std::string PlaceOfAddress(const std::string& path);

// One object, identified by its UID, throughout a run. Times are indexes of
// PodHistory::states.
struct Life {
  const Object* last = nullptr;  // Its last version.
  // These three are from before the deletion of an owner.
  Subject family = {};
  Lineage lineage = {};
  std::vector<const Object*> owners = {};  // The nearest first.
  size_t created = 0;
  std::optional<size_t> deleted = {};  // The first state in which it is terminating or gone.
  bool is_victim = false;              // It is a Pod that the fault has hit.

  // Returns whether this is the object of `other`, or one that it owns, directly or not.
  bool IsPartOf(const Life& other) const;
  // Returns whether it is a Pod or a Job that has succeeded.
  bool HasSucceeded() const;
};

class PodHistory {
 public:
  // The store's mask must not change. A run without a fault of the cluster has no victims.
  PodHistory(const RunRecord& run, SnapshotStore& snapshots);
  PodHistory(const PodHistory&) = delete;

  // The snapshots of the run, oldest first, and the write that has led to each but the first.
  const std::vector<const Snapshot*>& states() const { return states_; }
  const WriteRecord& WriteBefore(size_t state) const { return *writes_.at(state - 1); }

  // The index of the last state before the fault, and before the end of a fault that keeps Pods
  // unready.
  size_t fault_begin() const { return fault_begin_; }
  std::optional<size_t> fault_end() const { return fault_end_; }

  // All objects, and the Pods that the fault has hit, in the order of their creation.
  const std::vector<Life>& lives() const { return lives_; }
  const std::vector<const Life*>& victims() const { return victims_; }

  // `object` must be from one of the states.
  const Life& LifeOf(const Object& object) const { return lives_[indexes_.at(object.uid)]; }

  // Returns whether any object of the run has this lineage.
  bool Has(const Lineage& lineage) const;

  // Returns whether the object, field or command of a difference has ever had the name or the
  // address of a long-running victim.
  bool NamesVictim(const Difference& difference) const;

  // Returns a difference for each field of `found` that has the address of a Pod that is gone or
  // has failed, where `expected` has the address of a Pod. That Pod's own entries do not count.
  Differences StaleAddresses(const Snapshot& expected, const Snapshot& found) const;

 private:
  void AddState(const Snapshot& state);
  bool IsOwnEntry(const Subject& holder, const std::string& path, const Object& pod,
                  const Snapshot& found) const;

  std::vector<const Snapshot*> states_;
  std::vector<const WriteRecord*> writes_;
  size_t fault_begin_ = 0;
  std::optional<size_t> fault_end_;
  std::vector<Life> lives_;
  std::map<std::string, size_t> indexes_;  // Of `lives_`, by UID.
  std::vector<const Life*> pods_, victims_;
  std::map<std::string, const WriteRecord*> creators_;  // Of the external entries, by their place.
};

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_POD_HISTORY_H_

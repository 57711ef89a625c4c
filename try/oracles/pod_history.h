// What has happened to the Pods of a history, and which other objects refer to them. recovery.h
// uses these facts.
#ifndef TRY_ORACLES_POD_HISTORY_H_
#define TRY_ORACLES_POD_HISTORY_H_

#include <map>
#include <string>
#include <vector>

#include "try/oracles/difference.h"
#include "try/sandbox/run.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns whether a canonical text has the name or the address of a long-running Pod of `state`.
bool NamesPodOf(const Snapshot& state, const std::string& text);

class PodHistory {
 public:
  // `impact` is that of the history's fault of the cluster. The store's mask must not change.
  PodHistory(const History& history, const protocol::Impact& impact, SnapshotStore& snapshots);

  // The snapshots of the history, oldest first.
  const std::vector<const Snapshot*>& states() const { return states_; }

  // The last versions of the Pods that the fault has hit.
  const std::vector<const Object*>& victims() const { return victims_; }

  // Returns a victim that should have run to completion, if neither that Pod nor a later Pod with
  // the same containers has succeeded. Otherwise returns null.
  const Object* UnfinishedWork() const;

  // Returns whether the object or entry of a difference belongs to the work for one Pod: it has
  // ever named a long-running Pod, or a request to a Pod has created it.
  bool NamesPod(const Difference& difference) const { return NamesOneOf(pods_, difference); }

  // The same for the victims, and for successors with their names.
  bool NamesVictim(const Difference& difference) const { return NamesOneOf(victims_, difference); }

  // Returns a difference for each field of `found` that has the address of a Pod that is gone or
  // has failed, where `expected` has the address of a Pod. That Pod's own entries do not count.
  Differences StaleAddresses(const Snapshot& expected, const Snapshot& found) const;

 private:
  bool NamesOneOf(const std::vector<const Object*>& pods, const Difference& one) const;
  bool IsOwnEntry(const Subject& holder, const std::string& path, const Object& pod,
                  const Snapshot& found) const;

  std::vector<const Snapshot*> states_;
  std::vector<const Object*> pods_;  // The last version of each, in the order of their creation.
  std::vector<const Object*> victims_;
  std::map<std::string, const WriteRecord*> creators_;  // Of the external entries, by their place.
};

}  // namespace try_

#endif  // TRY_ORACLES_POD_HISTORY_H_

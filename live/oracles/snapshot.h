// Loads the snapshots that sandboxes store and converts them to a canonical, comparable form.
//
// A snapshot is the state that survives a controller crash: the cluster's objects, the commands
// executed in Pods, and the external dependency's state. In canonical form, generated values become
// symbols: a UID becomes "<Task default/a>", and a name generated from "a-" becomes "a-*". An
// object is identified by its title, such as "Task default/a".

#ifndef LIVE_ORACLES_SNAPSHOT_H_
#define LIVE_ORACLES_SNAPSHOT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "live/run.h"
#include "model/engine/key.h"

namespace live {

struct Snapshot {
  model::Key128 key;                           // Hash of the canonical content.
  std::map<std::string, std::string> objects;  // Title to canonical JSON.
  std::vector<std::string> execs;             // "rabbitmqctl ... in Pod default/hello-0", in order.
  std::string external;                       // Output of --dependency-dump.
  int64_t steps_done = 0;                     // Workload steps already applied.
  std::set<std::string> cluster_faults = {};  // Cluster faults already injected.
};

// Values that differ between reference runs and are therefore excluded from comparisons.
struct Mask {
  std::map<std::string, std::set<std::string>> fields;  // Title to field paths.
  std::set<std::string> names;  // Title prefixes with a random suffix: "Task default/a-".
  friend bool operator==(const Mask&, const Mask&) = default;
};

class SnapshotStore {
 public:
  // Reads from the sandboxes' shared `directory`. Repeating a Pod command changes a snapshot's key
  // only if the command contains one of the strings in `at_most_once`.
  explicit SnapshotStore(std::string directory, std::vector<std::string> at_most_once = {})
      : directory_(std::move(directory)), at_most_once_(std::move(at_most_once)) {}

  // Returns the snapshot, which is valid until the next SetMask. Aborts if `id` cannot be read.
  const Snapshot& Get(const std::string& id);
  // Returns Get(id).key without keeping the snapshot in memory.
  model::Key128 KeyOf(const std::string& id);

  // Replaces the mask and discards all cached snapshots.
  void SetMask(Mask mask);
  const Mask& mask() const { return mask_; }

  // Returns the title of the written object.
  std::string TitleOf(const WriteRecord& write);

 private:
  struct Stored;  // A canonicalized object, shared between snapshots.
  class Renamer;

  const Stored& Read(const std::string& hash);
  Snapshot Load(const std::string& id);
  model::Key128 KeyOf(const Snapshot& snapshot) const;
  std::string GeneratedFrom(const std::string& kind, const std::string& name_space,
                            const std::string& name, const std::string& generated) const;

  std::string directory_;
  std::vector<std::string> at_most_once_;
  Mask mask_;
  std::map<std::string, std::shared_ptr<const Stored>> stored_;
  std::map<std::string, Snapshot> snapshots_;
  std::map<std::string, model::Key128> keys_;
  std::map<std::string, std::string>
      canonical_names_;  // The latest symbol for each generated name.
};

}  // namespace live

#endif  // LIVE_ORACLES_SNAPSHOT_H_

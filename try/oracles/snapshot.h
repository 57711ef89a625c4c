// Loads the snapshots that sandboxes store and converts them to a canonical, comparable form.
//
// A snapshot is the state that survives a controller crash: the cluster's objects, the commands
// executed in Pods, and the external dependency's state. The canonical form omits times, leader
// election locks and periodic changes, and has symbols for generated names and random values.

#ifndef TRY_ORACLES_SNAPSHOT_H_
#define TRY_ORACLES_SNAPSHOT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "engine/key.h"
#include "try/oracles/fields.h"
#include "try/oracles/mask.h"
#include "try/oracles/renamer.h"
#include "try/sandbox/run.h"

namespace try_ {

// The title of the object that represents the output of dependency-dump. Its kind is "external".
// Output other than a JSON object or array is the list field "lines".
inline constexpr char kExternalState[] = "external state";

struct Object : Content {
  std::string kind, name, uid;
  std::string family;  // The title without numbers, shared by objects with alike generated names.
  std::string owner;   // The first owner's title; a ReplicaSet stands for its Deployment.
  std::string owner_uid;
  bool is_garbage = false;   // An owner, direct or not, no longer exists.
  bool is_deleting = false;  // It has a deletionTimestamp.
  std::string pod_template;  // Including timestamps and random values.
  base::Hash128 hash;        // Of `fields`, with little weight for cosmetic ones.

  // Returns the field's text, or "" if it is not set.
  std::string Text(const std::string& path) const;
};

struct Snapshot {
  engine::Key128 key;  // Hash of the canonical content.
  // By title, such as "Task default/a". The store owns the objects.
  std::map<std::string, const Object*> objects;
  // In order: `"rabbitmqctl ..." in Pod default/hello-0` or `POST Service default/hello /users`.
  std::vector<std::string> execs;
  int64_t steps_done = 0;          // Workload steps already applied.
  std::set<std::string> versions;  // The objects' resourceVersions. Not part of `key`.

  // These return null if there is no such object.
  const Object* Find(const std::string& title) const;
  const Object* FindUid(const std::string& uid) const;

  // Returns the random values that the objects of `family` hold at a generic path.
  std::set<std::string> SymbolsAt(const std::string& family, const std::string& path) const;
};

class SnapshotStore {
 public:
  // Reads from the sandboxes' shared `directory`.
  explicit SnapshotStore(std::string directory) : directory_(std::move(directory)) {}

  // Returns the snapshot, which is valid until the next SetMask. Aborts if `id` cannot be read.
  const Snapshot& Get(const std::string& id);
  engine::Key128 KeyOf(const std::string& id) { return Get(id).key; }

  // Returns whether an object disappears, starts deletion or is scaled down between two snapshots.
  bool Removes(const std::string& before_id, const std::string& after_id);

  // Returns the snapshot's objects as the API server stored them, in key order. Aborts as Get does.
  std::vector<Json> StoredObjects(const std::string& id) const;
  // Returns the decoded values of the snapshot's Secrets, apart from dates with a time and those
  // that are part of an object's name or of the Secret's keys.
  std::set<std::string> SecretValues(const std::string& id);

  // Returns the lines of the controller's output in a run, or none if they were discarded.
  std::vector<std::string> LogOf(const RunRecord& run) const;
  // Returns the lines of the run's trace, as protocol::Ended::log describes them.
  std::vector<std::string> TraceOf(const RunRecord& run) const;
  void DiscardLog(const RunRecord& run) const;

  // Replaces the mask and discards all cached snapshots.
  void SetMask(Mask mask);
  const Mask& mask() const { return mask_; }

  // These return the written object's name or title, with "*" for each random part.
  std::string NameOf(const WriteRecord& write);
  std::string TitleOf(const WriteRecord& write);
  // The same for any object of a snapshot that has been loaded.
  std::string TitleOf(const std::string& kind, const std::string& name_space,
                      const std::string& name) const;

 private:
  using ByUid = std::map<std::string, const StoredObject*>;

  protocol::Snapshot ReadSnapshot(const std::string& id) const;
  Snapshot Load(const std::string& id);
  const StoredObject& Read(const std::string& digest);
  std::vector<std::string> ReadLog(const std::string& name) const;
  std::string ReadBlob(const std::string& digest) const;
  bool IsCompared(const StoredObject& object, const ByUid& all) const;
  const Object& Convert(const std::string& digest, const ByUid& all, const Renamer& renamer);
  const Object& ConvertExternal(const std::string& dump);
  void Fill(const Json& value, Object& object) const;
  std::string StableName(const std::string& kind, const std::string& name) const;

  std::string directory_;
  Mask mask_;
  std::map<std::string, StoredObject> stored_;  // By digest.
  std::map<std::string, Object> objects_;       // By all inputs of the conversion.
  std::map<std::string, Snapshot> snapshots_;
  std::map<std::string, std::string> generated_names_;  // See Renamer.
};

}  // namespace try_

#endif  // TRY_ORACLES_SNAPSHOT_H_

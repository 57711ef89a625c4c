// Loads the snapshots that sandboxes store and converts them to a canonical, comparable form.
//
// A snapshot is the state that survives a controller crash: the cluster's objects, the commands
// executed in Pods, and the external dependency's state. The canonical form omits times, leader
// election locks and periodic changes, and has symbols for generated names and random values.

#ifndef TRY_STATE_SNAPSHOT_H_
#define TRY_STATE_SNAPSHOT_H_

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "base/hash.h"
#include "engine/key.h"
#include "try/state/renamer.h"

namespace try_ {

struct Object : Content {
  std::string kind, name, uid;
  std::string address;  // See protocol::Facts.
  Subject family;       // See FamilyOf.
  Subject stem;         // The same, also without the parts that merely look numbered or random.
  std::optional<Subject> owner;     // The first one. A ReplicaSet stands for its Deployment.
  bool is_garbage = false;          // An owner, direct or not, no longer exists.
  bool is_deleting = false;         // It has a deletionTimestamp.
  bool is_one_off = false;          // See protocol::Facts.
  bool is_interchangeable = false;  // See protocol::Facts.
  bool has_no_pods = false;         // See protocol::Facts.
  base::Hash128 pod_template;       // Including timestamps and random values.
  base::Hash128 hash;               // Of `fields`.
  base::Hash128 field_owners;       // See protocol::Facts.

  // Returns the field's text, or "" if it is not set.
  std::string Text(const std::string& path) const;
};

struct Snapshot {
  engine::Key128 key;                        // Hash of the canonical content.
  std::map<Subject, const Object*> objects;  // With the external state. The store owns them.
  std::vector<std::reference_wrapper<const Subject>> commands;  // With the calls, in order.
  int64_t steps_done = 0;                                       // Workload steps already applied.
  int64_t time_ms = 0;             // The Unix time at which it was taken. Not part of `key`.
  std::vector<uint64_t> versions;  // The objects' resourceVersions. Not part of `key`.
  // Hash of the objects' field owners. No oracle compares them, but equal content has an equal
  // future only if they are equal too.
  base::Hash128 field_owners;
  // Of the external state as it is stored. Its canonical form also changes when an object goes
  // that it names.
  std::string external_digest;
  // Whether it includes running programs or volumes. No other snapshot then has its key.
  bool has_hidden_state = false;
  // The last states of the objects that the run has created and deleted, if an expression reads
  // them. No oracle compares them, and they are not part of `key`.
  std::vector<const Object*> deleted;

  // These return null if there is no such object.
  const Object* Find(const Subject& subject) const;
  const Object* FindUid(const std::string& uid) const;

  // Returns the existing owners of an object, direct or not, the nearest first.
  std::vector<const Object*> OwnersOf(const Object& object) const;
  // Returns the object and all that it owns, directly or not.
  std::vector<const Object*> WithDependents(const Object& object) const;

  // Returns the fresh values that the objects of `family` hold at a generic path.
  Texts SymbolsAt(const Subject& family, const std::string& path) const;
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

  // Returns the object that `write` has left, even if snapshots omit it, or null. Its fields have
  // no symbols for other objects.
  const Object* WrittenObject(const WriteRecord& write);

  // Returns the snapshot's objects in JSON, in key order. Aborts as Get does.
  std::vector<std::string> StoredObjects(const std::string& id) const;
  // Returns the decoded values of the snapshot's Secrets, apart from dates with a time and those
  // that are part of an object's name or of the Secret's keys.
  std::set<std::string> SecretValues(const std::string& id);

  // Returns the lines of the controller's output in a run, or none if they were discarded.
  std::vector<std::string> LogOf(const RunRecord& run) const;
  // Returns the lines of the run's trace, as protocol::Ended::log describes them.
  std::vector<std::string> TraceOf(const RunRecord& run) const;
  // Returns the Events of a run without faults, in JSON.
  std::vector<std::string> EventsOf(const RunRecord& run) const;
  void DiscardLog(const RunRecord& run) const;

  // Replaces the mask and discards all cached snapshots.
  void SetMask(Mask mask);
  const Mask& mask() const { return mask_; }

  // Returns the Subject::kind for "GROUP/KIND"; see protocol::Facts::kind.
  std::string KindOf(const std::string& group_kind) const;

  // Returns the written object, with "*" for each random part of its name.
  Subject SubjectOf(const WriteRecord& write);
  // The same for any object of a snapshot that has been loaded.
  Subject SubjectOf(const std::string& kind, const std::string& name_space,
                    const std::string& name) const;

 private:
  std::string ReadFile(const std::string& path) const;
  std::vector<std::string> ReadLog(const std::string& name) const;
  protocol::Snapshot ReadSnapshot(const std::string& id) const;
  const StoredObject& Read(const std::string& digest);
  Snapshot Load(const std::string& id);
  Object& Convert(const StoredObject& stored, const Subject& family, const Renames& renames,
                  const std::string& context);
  const Object& ConvertDeleted(const StoredObject& stored);
  Subject CommandOf(const protocol::ExecRecord& exec, const Renamer& renamer) const;
  std::string GeneratedName(const std::string& kind, const std::string& name) const;
  std::string StableName(const std::string& kind, const std::string& name) const;

  std::string directory_;
  Mask mask_;
  Texts kinds_;                                 // Of all objects so far.
  std::map<std::string, StoredObject> stored_;  // By digest.
  std::map<std::string, Object> objects_;       // By all inputs of the conversion.
  std::set<Subject> commands_;                  // Each snapshot has all earlier ones of its run.
  std::map<std::string, Snapshot> snapshots_;
  SymbolsByObject generated_objects_;  // Of all snapshots so far.
  // The same by name, for the labels of writes and commands. Each of these names has a random
  // suffix, a hash or a time, so no other history has it as a literal one.
  std::map<std::string, std::string> generated_names_;
};

}  // namespace try_

#endif  // TRY_STATE_SNAPSHOT_H_

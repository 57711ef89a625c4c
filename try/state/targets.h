// Names the writes of a run in a way that is stable across executions, so that faults and schedules
// can refer to them even if the controller reorders unrelated writes or generates names.

#ifndef TRY_STATE_TARGETS_H_
#define TRY_STATE_TARGETS_H_

#include <map>
#include <string>
#include <vector>

#include "try/sandbox/run.h"
#include "try/state/snapshot.h"

namespace try_ {

// Returns whether a fault or crash at `write` is worth testing: it changed the state, and is
// neither periodic nor part of leader election.
bool IsSignificant(const WriteRecord& write);

// Returns whether `write` is the first use of a command that the controller keeps sending to a
// container. It is a crash point although it is not significant: nothing shows that it only reads.
bool IsPoll(const WriteRecord& write);

// Returns whether the write has created an object, also by a server-side apply.
bool IsCreation(const WriteRecord& write);

// Returns whether the write is significant and --focus does not exclude it.
bool IsFaultTarget(const WriteRecord& write);

// Returns text that is equal for writes that do the same to similar objects: their writer, verb,
// kind, name pattern and changed fields.
std::string GroupOf(const WriteRecord& write);

// Returns text that is equal for writes from the same lines of the controller; empty without a
// stack.
std::string CallSiteOf(const WriteRecord& write);

// Returns whether the controller makes a significant write after it has acquired a lock.
bool WorksAsLeader(const RunRecord& record);

// Returns the ID of the snapshot before the write with this index.
const std::string& StateBefore(const RunRecord& run, size_t index);

// Returns whether the write with this index changes an object that snapshots omit, such as one that
// is created periodically.
bool ChangesUncomparedObject(const RunRecord& run, size_t index, SnapshotStore& snapshots);

// Returns the target of a write, without its occurrence.
WriteTarget TargetOf(const WriteRecord& write, SnapshotStore& snapshots);

// These return the target of one or each write, as protocol::WriteTarget defines it. The occurrence
// is 0 for a write that changed nothing. Only TargetsOf sets `title`.
WriteTarget TargetAt(const RunRecord& record, size_t index, SnapshotStore& snapshots);
std::vector<WriteTarget> TargetsOf(const RunRecord& record, SnapshotStore& snapshots);

// Returns the type of a condition for its path or that of its status, and otherwise `path`.
std::string FieldTitle(const std::string& path);

// Returns "1st", "2nd" and so on.
std::string Ordinal(uint32_t number);

// Returns a label such as "create Job default/a-*" or "Task sets `job` (default/a, in Reconcile),
// after step 1", or "" for an empty target. A repetition is numbered: ", 3rd time".
std::string LabelOf(const WriteTarget& write);
// The same without "the user: " or "the cluster: ".
std::string LabelWithoutWriter(const WriteTarget& write);

// Returns, by label, the controller's writes whose last attempt failed with an error other than a
// conflict. The pointers refer to `record`.
std::map<std::string, const WriteRecord*> RejectedWrites(const RunRecord& record,
                                                         SnapshotStore& snapshots);

// Returns the new values of the fields that the user's writes of a step change. `before` is the
// state before that step.
Texts ValuesOfStep(int64_t step, const RunRecord& run, const Snapshot& before,
                   SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_STATE_TARGETS_H_

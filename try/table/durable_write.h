// The writes of a run that a table is about, with their wording.

#ifndef TRY_TABLE_DURABLE_WRITE_H_
#define TRY_TABLE_DURABLE_WRITE_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "try/sandbox/run.h"
#include "try/state/snapshot.h"

namespace try_ {

// One thing that a write does. A recovery may group the same ones into other writes.
struct Deed {
  std::string text;      // "sets the Task's `job`", or "creates Job `a-*`".
  bool is_named = true;  // Whether the write's name has it.
  bool counts = false;   // Whether each repetition has an effect of its own, as a creation has.
  bool is_external = false;
};

struct DurableWrite {
  size_t index = 0;  // In the run.
  int32_t step = 0;
  int64_t ms = 0;
  std::string name = {};  // A clause: "Task sets `job`", or "the database commits a transaction".
  // None for a periodic object, whose number follows from the length of the run.
  std::vector<Deed> deeds = {};
};

// Returns the controller's writes and the changes outside the cluster, without those that only
// renew a time or change a message.
std::vector<DurableWrite> DurableWritesOf(const RunRecord& run, SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_TABLE_DURABLE_WRITE_H_

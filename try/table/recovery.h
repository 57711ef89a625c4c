// Describes a recovery by how it differs from the run without faults: a longer wait, what only one
// of the two does, and another ending.

#ifndef TRY_TABLE_RECOVERY_H_
#define TRY_TABLE_RECOVERY_H_

#include <cstdint>
#include <string>
#include <vector>

#include "try/table/durable_write.h"

namespace try_ {

// A shorter pause is not worth a word, and may be a back-off or the restart itself.
inline constexpr int64_t kNotableWaitMs = 20'000;

// What a run does in one step of the workload, from the fault on.
struct Course {
  int64_t start_ms = 0;  // From when the controller is able to write.
  std::vector<DurableWrite> writes = {};
};

// Returns sentences whose first lacks its subject, such as "waits about a minute. It never creates
// Job `a`.", or "" if `found` equals `usual`. `earlier` has the writes before both. `ending` is a
// clause of ending.h, or empty.
std::string RecoveryText(Course usual, Course found, const std::vector<DurableWrite>& earlier,
                         const std::string& ending);

}  // namespace try_

#endif  // TRY_TABLE_RECOVERY_H_

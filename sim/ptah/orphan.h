// Orphaned statements: SQL that the database goes on executing after its client was killed.
//
// The server notices a dead client only when it next talks to it, so the statement may commit long
// after its Pod is reported as terminated. Until then, its session keeps the database lock.
//
// Only the lock of a dead client is simulated. If live executors held it too, it would hide the
// bugs of the Lease.
//
// See: hold-the-database-lock, sim/ptah/interrupted_files.tsv.

#ifndef SIM_PTAH_ORPHAN_H_
#define SIM_PTAH_ORPHAN_H_

#include <cstdint>
#include <vector>

#include "sim/ptah/runner.h"
#include "sim/state/step.h"

namespace sim {

// What an executor reports if it gives up waiting for the database lock.
inline constexpr char kLockedMessage[] = "another session holds the database lock";

// Whether every client that wants to look at Truth::databases[`database`] must wait for its lock.
bool IsLocked(const World& world, int32_t database);

// Whether the run has not looked at its database yet, and must wait for the lock first.
bool WaitsForLock(const RunView& view);

// Records that a client looks at or changes Truth::databases[`database`] now.
void NoteAccess(World& world, int32_t database);

// List and apply RunStep::kCommitOrphan and RunStep::kRollBackOrphan.
void OfferOrphanSteps(const World& world, std::vector<WorldStep>& steps);
void TakeOrphanStep(World& world, const WorldStep& step);

}  // namespace sim

#endif  // SIM_PTAH_ORPHAN_H_

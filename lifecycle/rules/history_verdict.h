// Classifies a migration's history, as read from the database's revision table.
//
// The checks have a fixed order: a history that needs manual repair, an unresolved run that this
// reading does not settle, a database that is ahead of the artifact, and finally pending files.
// Moving a tag back to an artifact with fewer files therefore blocks instead of settling a run.
//
// See: classify-the-history.

#ifndef LIFECYCLE_RULES_HISTORY_VERDICT_H_
#define LIFECYCLE_RULES_HISTORY_VERDICT_H_

#include <cstdint>

#include "absl/strings/string_view.h"

namespace lifecycle::rules {

struct HistoryFacts {
  bool dirty = false;         // A revision row is dirty.
  bool modified = false;      // Applied migrations were modified.
  bool out_of_order = false;  // A pending file is below the current version.
  bool unresolved_run = false;
  bool settled = false;  // Result of SettledByReading. Used only if unresolved_run.
  bool ahead = false;    // The artifact lacks an applied file, at any position.
  bool pending = false;
};

enum class HistoryVerdict {
  kDirty,
  kModified,
  kOutOfOrder,
  kUnresolved,
  kAhead,
  kInSync,    // Any unresolved run moves to resolvedRun.
  kPlanning,  // Files are pending and no run is unresolved.
};

// Returns the first verdict that applies, in the order described above.
HistoryVerdict VerdictOfHistory(const HistoryFacts& facts);

// Returns the phase for `verdict`: Blocked, InSync or Planning.
const char* HistoryPhase(HistoryVerdict verdict);
// Returns the condition reason if the phase is Blocked, or an empty string.
const char* HistoryBlockedReason(HistoryVerdict verdict);

// Returns true if the reading settles the unresolved run: it is from the run's database and no
// files are pending. A record without a target digest can only be settled by an acknowledgment.
bool SettledByReading(int64_t pending_count, absl::string_view record_target_digest,
                      absl::string_view history_target_digest);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_HISTORY_VERDICT_H_

// The operations of a PtahMigration: numbered SQL files, recorded in a history table.
//
// See: expect-the-approved-sequence, docs/operator.md#migrations.

#ifndef OPERATOR_RUNNER_MIGRATIONS_H_
#define OPERATOR_RUNNER_MIGRATIONS_H_

#include "lifecycle/api/frame.pb.h"
#include "operator/runner/artifact.h"
#include "operator/runner/database.h"

namespace ptah_runner {

inline constexpr char kHistoryTable[] = "ptah_history";

// Compares the history table with `files`. Errors: the Failure InvalidArtifact; those of Database.
absl::StatusOr<api::MigrationHistoryReport> ReadHistory(const Files& files, Database& database);

// Runs the pending files if they are exactly the approved sequence. Records the run in `frame`,
// also on error.
absl::Status ApplyMigrations(const Settings& settings, const Files& files, Database& database,
                             api::FramePayload& frame);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_MIGRATIONS_H_

// Runs one file of a migration, and decides what it has left in the database.
//
// The runner parses no SQL. It learns what a file has done from the server's answers.
//
// See: docs/operator.md#migrations.

#ifndef OPERATOR_RUNNER_MIGRATION_FILE_H_
#define OPERATOR_RUNNER_MIGRATION_FILE_H_

#include <string>

#include "absl/status/status.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "operator/runner/database.h"

namespace ptah_runner {

struct FileResult {
  absl::Status status;
  const char* outcome = api::report_outcome::kFailed;  // Of the run, if `status` is an error.
};

// Commits a dirty row to the history, runs `sql`, and marks the row clean. As in Ptah, the row
// stays dirty if the file fails. It is removed if the runner refuses the file and none of it is
// committed. After a success, the session is as it was before.
FileResult RunFile(const Settings& settings, const api::PlannedMigration& migration,
                   const std::string& sql, Database& database);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_MIGRATION_FILE_H_

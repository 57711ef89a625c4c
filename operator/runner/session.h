// Opens the runner's PostgreSQL session, and keeps its settings and its lock.
//
// See: hold-the-database-lock, docs/operator.md#the-session.

#ifndef OPERATOR_RUNNER_SESSION_H_
#define OPERATOR_RUNNER_SESSION_H_

#include <string>

#include "absl/status/statusor.h"
#include "operator/runner/database.h"
#include "operator/runner/settings.h"

namespace ptah_runner {

// Opens a session on a primary, which is read-only unless the operation is an Apply. Errors: the
// Failures UnsupportedServer and UnsupportedSearchPath, before any setting is changed; those of
// Database.
absl::StatusOr<Database> OpenSession(const Settings& settings);

// Returns the statements that make the server end the session if its client falls silent. They
// contain no quotes, so they cannot complete a text that precedes them.
std::string SilenceLimits(const Settings& settings);

// Returns the statements that undo what a migration file has done to the session. Unlike DISCARD
// ALL, they keep the lock and can run in a transaction.
std::string SessionReset(const Settings& settings);

// Takes the database lock for the rest of the session: exclusive for an Apply, and shared for a
// reading. Errors: the Failure DatabaseLocked after the lock timeout, at the deadline or on
// SIGTERM.
absl::Status TakeLock(const Settings& settings, Database& database);

// Returns whether the session still has the lock, which any SQL can release.
absl::StatusOr<bool> HoldsLock(Database& database);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_SESSION_H_

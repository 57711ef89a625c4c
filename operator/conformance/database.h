// Translates a simulated database into artifacts for the reference runner and SQL for PostgreSQL.
//
// A schema's statement N adds the column cN to the table `declared`. Statement N of a migration's
// file inserts a row into `replay.executed`, so that a second execution is visible.
//
// See: docs/operator.md#the-reference-runner, operator/example/ledger.sql.

#ifndef OPERATOR_CONFORMANCE_DATABASE_H_
#define OPERATOR_CONFORMANCE_DATABASE_H_

#include <cstdint>
#include <map>
#include <string>

#include "sim/state/truth.h"

namespace conformance {

// Later statements grant privileges or drop columns; see sim/ptah/database.cc.
inline constexpr int32_t kSchemaStatementsMax = 3;

// Returns the contents of the artifact's files, by name.
std::map<std::string, std::string> ArtifactOf(const sim::Database& database,
                                              const sim::Content& content);

// Returns SQL that puts PostgreSQL into the state of `database`, from any state. The history
// gets the checksums of the files in `content`.
std::string StateSql(const sim::Database& database, const sim::Content& content);

// DescribeState returns one line with the tables, the applied statements, the history, and whether
// any statement ran twice. The query kDescribeStateSql prints this line for PostgreSQL.
std::string DescribeState(const sim::Database& database);
extern const char kDescribeStateSql[];

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_DATABASE_H_

// The operations of a PtahSchema: a declared set of tables and columns.
//
// See: docs/operator.md#schemas.

#ifndef OPERATOR_RUNNER_SCHEMA_H_
#define OPERATOR_RUNNER_SCHEMA_H_

#include <string>
#include <vector>

#include "lifecycle/api/frame.pb.h"
#include "operator/runner/artifact.h"
#include "operator/runner/database.h"

namespace ptah_runner {

// One difference between the database and the declaration, and the statement that removes it.
struct SchemaChange {
  std::string table;
  std::string category;  // As in api::DriftFinding, such as "columns_added".
  std::string statement;
  std::vector<std::string> partitions = {};  // Those of the table that are in the schema `public`.
};
using SchemaChanges = std::vector<SchemaChange>;

struct SchemaComparison {
  // A digest of the tables and columns that are not excluded. Equal schemas in two databases have
  // the same one.
  std::string fingerprint;
  SchemaChanges changes;
};

// Compares the schema `public` with `files`. Errors: the Failure InvalidArtifact; those of
// Database.
absl::StatusOr<SchemaComparison> CompareSchema(const Settings& settings, const Files& files,
                                               Database& database);

// Adds the result of an Observe to `frame`.
void ReportDrift(const SchemaChanges& changes, api::FramePayload& frame);

// Adds the result of a Plan to `frame`. Errors: the Failure ProtectedTable.
absl::Status ReportPlan(const Settings& settings, const SchemaComparison& comparison,
                        api::FramePayload& frame);

// Runs the mounted plan, and records in `frame` whether it began and ended.
// Errors: the Failure PlanMismatch; the Failure StalePlan, before any change, unless the schema has
// the plan's fingerprint; those of ReadFiles and Database.
absl::Status ApplyPlan(const Settings& settings, Database& database, api::FramePayload& frame);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_SCHEMA_H_

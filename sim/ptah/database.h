// Queries on the simulated databases and their releases: schema plans, migration history and
// digests.
//
// The runner and scenario setup share these pure functions, so a plan that a scenario starts with
// is byte for byte the one that the runner would produce.
//
// See: expect-the-approved-sequence, lifecycle/api/frame.proto.

#ifndef SIM_PTAH_DATABASE_H_
#define SIM_PTAH_DATABASE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/frame.pb.h"
#include "sim/state/truth.h"

namespace sim {

// The protected table, changed by the sixth statement of a schema. The "$$" exercises the kubelet's
// variable expansion.
inline constexpr char kAuditTable[] = "audit$$log";

// ---- Releases ----

// Adds the statement or the file of the next release, unless `family` does not use the database.
void AddRelease(Family family, Database& database);
// Returns `database` as a run with the artifact of `release` sees it, without the later statements
// and files. The later statements and files that have been applied remain.
Database AsOfRelease(const Database& database, int32_t release);

// Returns `content` with `defect` in the statements that its release adds to `database`. A later
// release of a schema has only one statement, which is both its first and its last.
Content WithDefect(Content content, Defect defect, const Database& database);
// Whether a resource of `family` cannot reach the release of `content` in `database`, because a
// statement that is still to be applied always fails.
bool HasFailingStatement(Family family, const Database& database, const Content& content);
// Whether `database` has all that `content` declares for a resource of `family`.
bool HasRelease(Family family, const Database& database, const Content& content);

// ---- Schema ----

// The output of a Plan operation: the changes that bring a database to the declared schema.
struct SchemaPlan {
  std::string bytes;           // Format: lifecycle/api/plan_content.h.
  std::string content_digest;  // The digest of `bytes`.
  std::string dialect;
  bool destructive = false;
  std::vector<std::string> privilege_changes;
  int64_t statement_count = 0;  // 0: nothing to change, and `bytes` is empty.
};
// Returns a plan of the statements not yet applied to `database`. `engine` determines its dialect.
// `fails_at` is Content::schema_fails_at.
SchemaPlan PlanToDeclared(const Database& database, absl::string_view engine,
                          int32_t fails_at = -1);

// The statements of a plan, from the index `first` to `end` - 1. A simulated schema is determined
// by Database::in_force, so `first` is also the plan's fingerprint. As in Ptah, the fingerprint
// does not cover the database's identity.
struct PlannedStatements {
  int32_t first = 0;
  int32_t end = 0;
  int32_t fails_at = -1;  // The index of the one that the database rejects, or -1.
};
// Returns the statements of the plan with this content digest, or nullopt if no state and release
// of `database` has that plan.
std::optional<PlannedStatements> StatementsOfPlan(const Database& database,
                                                  absl::string_view engine,
                                                  absl::string_view content_digest);

// Returns true if the plan changes kAuditTable, either as declared or to revert manual drift.
bool ChangesAudit(const Database& database, const SchemaPlan& plan);

// Returns true if the database matches the declared schema.
bool IsDeclared(const Database& database);
// Returns the digest of an Observe operation's drift report. Equal database states have equal
// digests.
std::string DriftReportDigest(const Database& database);

// ---- Migration ----

// Returns the file's version as a number. Aborts if it is not numeric.
int64_t VersionNumber(const Database::File& file);
// Returns the indexes of the files not recorded as applied, in order.
std::vector<int32_t> PendingFiles(const Database& database);
// Returns the files that `ptah migrations up` would apply, as comma-separated "version:checksum"
// pairs (lifecycle/api/runner_contract.h).
std::string PendingSequence(const Database& database, const Content& content = {});
// Returns the report of a History operation, which compares the revision table with `content`.
lifecycle::api::MigrationHistoryReport ReadHistory(const Database& database,
                                                   const Content& content = {});
// Returns true if a row of the revision table is dirty.
bool IsDirty(const Database& database);

// Returns the database state that a read-only Job with this artifact would observe now.
Reading ReadingOf(const Database& database, const Content& content);

}  // namespace sim

#endif  // SIM_PTAH_DATABASE_H_

// Queries on the simulated databases and artifact registry: schema plans, migration history and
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

// Resolves an OCI reference. Returns its pinned digest, or a digest derived from the reference and
// `pushes` (Truth::pushes).
std::string ArtifactDigestOf(absl::string_view reference, int32_t pushes);
// Returns true if `digest` belongs to an earlier push of `reference`, which the registry has
// dropped.
bool IsGoneFromTheRegistry(absl::string_view digest, absl::string_view reference, int32_t pushes);

// Variants of a migration artifact, selected by tag: the original, one without the last file, and
// one with a modified first file. Users switch only after the affected file is applied, so all
// variants have the same pending files.
enum class Artifact { kFirst, kWithoutLast, kFirstRewritten };
inline constexpr char kTagWithoutLast[] = "v0";
inline constexpr char kTagFirst[] = "v1";
inline constexpr char kTagFirstRewritten[] = "v1-rewritten";
// Returns the variant that the tag of an OCI reference selects; kFirst for an unrecognized tag.
Artifact ArtifactOf(absl::string_view reference);

// ---- Releases ----

// Returns the number of the release that the tag of an OCI reference names: 1 for "orders:v1", and
// 2 for "orders:release2-v1".
int32_t ReleaseOf(absl::string_view reference);
// Returns `reference` with the tag of another release and variant, such as 2 and kTagFirst.
std::string WithTag(absl::string_view reference, int32_t release, absl::string_view variant);
// Adds the statement or the file of the next release, unless `family` does not use the database.
void AddRelease(Family family, Database& database);
// Returns `database` as a run with the artifact of `release` sees it, without the later statements
// and files. The later statements and files that have been applied remain.
Database AsOfRelease(const Database& database, int32_t release);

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
SchemaPlan PlanToDeclared(const Database& database, absl::string_view engine);

// The statements of a plan, from the index `first` to `end` - 1. A simulated schema is determined
// by Database::in_force, so `first` is also the plan's fingerprint. As in Ptah, the fingerprint
// does not cover the database's identity.
struct PlannedStatements {
  int32_t first = 0;
  int32_t end = 0;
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
// Returns a checksum of the file's content.
std::string ChecksumOf(const Database::File& file);
// Returns the indexes of the files not recorded as applied, in order.
std::vector<int32_t> PendingFiles(const Database& database);
// Returns the files that `ptah migrations up` would apply, as comma-separated "version:checksum"
// pairs (lifecycle/api/runner_contract.h).
std::string PendingSequence(const Database& database);
// Returns the report of a History operation, which compares the revision table with the artifact at
// `reference`.
lifecycle::api::MigrationHistoryReport ReadHistory(const Database& database,
                                                   absl::string_view reference = kTagFirst);
// Returns true if a row of the revision table is dirty.
bool IsDirty(const Database& database);

// Returns the database state that a read-only Job with the artifact at `reference` would observe
// now.
Reading ReadingOf(const Database& database, absl::string_view reference);

}  // namespace sim

#endif  // SIM_PTAH_DATABASE_H_

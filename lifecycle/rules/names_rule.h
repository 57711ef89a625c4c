// Derives the names and identifiers of Jobs, Leases, plans and operations.
//
// Names are deterministic, so a restarted controller can find the objects it created. A name
// changes whenever one of its inputs does, so two claims never share a Job name.
//
// See: name-the-claim, expect-an-epoch, docs/lifecycle/objects.md#ptahschemaplan,
// lifecycle/api/schema.proto, lifecycle/api/realm.proto, docs/lifecycle/objects.md#lease,
// docs/lifecycle/objects.md#job.

#ifndef LIFECYCLE_RULES_NAMES_RULE_H_
#define LIFECYCLE_RULES_NAMES_RULE_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace lifecycle::rules {

// Jobs ---------------------------------------------------------------------------------------

struct JobNameInputs {
  absl::string_view operation_type = "";
  absl::string_view resource_name = "";
  absl::string_view resource_uid = "";
  absl::string_view operation_id = "";
  absl::string_view epoch = "";  // The execution binding epoch.
  absl::string_view input_fingerprint = "";
  int64_t attempt = 1;
};

// Returns the Job name, a DNS label of at most 63 characters: "ptah-<type>-<resource>-<hash>". The
// hash is the first 16 hex digits of SHA-256 over the UID, type, operation ID, epoch, input
// fingerprint and attempt, joined by NUL. Aborts if one of these contains a NUL.
std::string NameFor(const JobNameInputs& inputs);

// Returns the operation ID: the digest of the input fingerprint and a fresh nonce of 16 bytes.
std::string OperationId(absl::string_view input_fingerprint, absl::string_view nonce);

// Label values of a Job. A label value is at most 63 characters and ends in a letter or digit.
std::string OperationLabel(absl::string_view operation_type);    // In lower case.
std::string ShortOperationHash(absl::string_view operation_id);  // 16 hex digits.
std::string LabelValue(absl::string_view resource_name);         // Truncated.

// Realms and Leases ---------------------------------------------------------------------------

struct RealmIdentity {
  absl::string_view engine = "";
  // Either a key inside a namespace, or the name of a PtahRealm.
  absl::string_view namespace_ = "";
  absl::string_view coordination_key = "";
  absl::string_view realm_name = "";
};

// Returns the digest that identifies a realm. The engine name is canonicalized; the coordination
// key is used verbatim. A key and a PtahRealm name never give the same digest.
std::string CoordinationDigest(const RealmIdentity& realm);

// Returns "postgresql" for postgres, postgresql or pgx, and "mysql" for mysql or mariadb, ignoring
// case. Returns any other name unchanged.
absl::string_view CanonicalEngine(absl::string_view engine);
// Returns true if CanonicalEngine(engine) is "postgresql" or "mysql".
bool IsSupportedEngine(absl::string_view engine);

// Returns the name of a realm's Lease. Aborts if the argument is not a digest.
std::string LeaseName(absl::string_view coordination_digest);

// Returns the Lease holder identity, unique to (resource UID, operation ID).
std::string HolderIdentity(absl::string_view resource_uid, absl::string_view operation_id);

// Returns the placeholder epoch that a claim stores until it acquires its Lease. It is derived from
// the operation ID, so it never equals a randomly assigned epoch (expect-an-epoch). Aborts unless
// `operation_id` is a digest.
std::string ExpectedLeaseToken(absl::string_view operation_id);

// Formats 16 random bytes as an epoch. Aborts on any other length.
std::string EpochFromRandom(absl::string_view sixteen_bytes);

// Plans --------------------------------------------------------------------------------------

// Return a plan's object name. It depends only on the fingerprint, so publishing is idempotent.
// Both abort unless `fingerprint` is a digest.
std::string PlanName(absl::string_view fingerprint);
std::string MigrationPlanName(absl::string_view fingerprint);
// Returns the name of a plan chunk and of its ConfigMap, such as "<plan>-007". Aborts unless
// `index` is in [0, 999].
std::string ChunkName(absl::string_view plan_name, int64_t index);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_NAMES_RULE_H_

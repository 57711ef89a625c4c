// What a migration's claims and plans are decided from, as digests.
//
// See: fingerprint-the-inputs, docs/lifecycle/objects.md#ptahmigrationplan,
// docs/lifecycle/objects.md#ptahrealm, docs/lifecycle/objects.md#verification-policy.

#ifndef LIFECYCLE_MIGRATION_INPUTS_H_
#define LIFECYCLE_MIGRATION_INPUTS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/dispatch/verification_policy.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

using dispatch::PolicyIn;
using dispatch::VerificationPolicy;

// A direct read. None: there is no such object or key. Errors: the read itself failed.
absl::StatusOr<std::optional<VerificationPolicy>> ReadVerificationPolicy(Pass& pass);

// The policy that the artifact in status was verified under; empty texts until it was.
VerificationPolicy VerifiedUnder(const api::PtahMigration& migration);

// fingerprint-the-inputs: the digest of everything a claim of this type is decided from. `policy`
// is looked at for Verify alone.
std::string InputFingerprint(absl::string_view type,
                             const std::optional<VerificationPolicy>& policy, const Pass& pass);

// What is known of a claim's inputs now, compared with what it was decided from.
enum class Inputs { kHold, kMoved, kUnreadable };
// Errors: a read failed, so nothing is known.
absl::StatusOr<Inputs> InputsOf(Pass& pass);

// The realm's digest of the resource's own spec.
std::string CoordinationDigestOf(const Pass& pass);
std::string CoordinationDigestOf(const api::PtahMigration& migration);
// What of the spec decides how a plan is run.
std::string PolicyFingerprintOf(const api::PtahMigrationSpec& spec);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_INPUTS_H_

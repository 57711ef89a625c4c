// Computes fingerprints of a PtahMigration's inputs, to detect outdated claims and plans.
//
// See: fingerprint-the-inputs, docs/lifecycle/objects.md#ptahmigrationplan,
// lifecycle/api/realm.proto, docs/lifecycle/objects.md#verification-policy.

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

// Reads the verification policy, uncached. Returns nullopt if the ConfigMap or its key is missing,
// and propagates other errors.
absl::StatusOr<std::optional<VerificationPolicy>> ReadVerificationPolicy(Pass& pass);

// Returns the policy that verified status.artifact. Its fields are empty before verification.
VerificationPolicy VerifiedUnder(const api::PtahMigration& migration);

// Returns the fingerprint of the current inputs for a claim of `type` (fingerprint-the-inputs).
// `policy` is used only for Verify.
std::string InputFingerprint(absl::string_view type,
                             const std::optional<VerificationPolicy>& policy, const Pass& pass);

// Whether a claim's inputs are unchanged, changed, or unknown because the verification policy is
// missing.
enum class Inputs { kHold, kMoved, kUnreadable };
// Compares the current inputs with the active claim's fingerprint. Propagates API errors.
absl::StatusOr<Inputs> InputsOf(Pass& pass);

// Return the digest that identifies the migration's realm.
std::string CoordinationDigestOf(const Pass& pass);
std::string CoordinationDigestOf(const api::PtahMigration& migration);
// Returns a digest of the settings that a plan is bound to: the engine, transaction mode, lock and
// connect timeouts, approver rule, and the means of access to the artifact and the database.
std::string PolicyFingerprintOf(const api::PtahMigrationSpec& spec);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_INPUTS_H_

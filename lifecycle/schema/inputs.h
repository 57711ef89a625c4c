// Computes the fingerprint of a PtahSchema claim's inputs.
//
// The fingerprint is stored in the claim and recomputed before dispatch and after the Job finishes.
// If it differs, the claim is not dispatched or its result is not read. Outside a proof it includes
// metadata.generation, so any spec edit changes it, including suspension.
//
// See: fingerprint-the-inputs, changed-inputs-void-the-result.

#ifndef LIFECYCLE_SCHEMA_INPUTS_H_
#define LIFECYCLE_SCHEMA_INPUTS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/verification_policy.h"

namespace lifecycle::schema {

// The UID and content digest of a verification policy.
using PolicyIdentity = dispatch::VerificationPolicy;

// Returns the fingerprint of the current inputs for a claim of `type`. `policy` is used only for
// Verify.
std::string InputFingerprint(const api::PtahSchema& schema, absl::string_view type,
                             const PolicyIdentity& policy);

// Returns true if the claim's inputs are unchanged since it was written.
bool InputsHold(const api::PtahSchema& schema, const api::ActiveOperation& claim);

// Returns the resolved artifact from status, with the registry settings from the spec.
api::OciAccess SourceAccess(const api::PtahSchema& schema);
// Returns whether status.source was resolved for the spec's reference. A generation counts as
// observed from its first claim on, so it does not show that.
bool HasSourceOfSpec(const api::PtahSchema& schema);
// Returns the database engine and URL reference from the spec.
api::TargetBinding TargetOf(const api::PtahSchema& schema);
// Returns the digest that identifies the schema's realm
// (docs/lifecycle/overview.md#naming-a-realm).
std::string CoordinationDigest(const api::PtahSchema& schema);
// Returns a digest of spec.policy, the engine and the connect timeout.
std::string PolicyFingerprint(const api::PtahSchema& schema);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_INPUTS_H_

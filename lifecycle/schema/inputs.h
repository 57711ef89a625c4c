// What a claim is decided from, as one digest.
//
// The fingerprint is stored in the claim and computed again before the dispatch and once the Job is
// done: a claim whose inputs moved is not dispatched, and a run whose inputs moved is not read. It
// digests the generation, so any edit of the spec moves it, suspension included.
//
// See: fingerprint-the-inputs, moved-inputs-are-not-harvested.

#ifndef LIFECYCLE_SCHEMA_INPUTS_H_
#define LIFECYCLE_SCHEMA_INPUTS_H_

#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/verification_policy.h"

namespace lifecycle::schema {

// What a Verify is claimed under.
using PolicyIdentity = dispatch::VerificationPolicy;

// Returns the digest of what a claim of `type` would be decided from now. `policy` is looked at for
// a Verify only.
std::string InputFingerprint(const api::PtahSchema& schema, absl::string_view type,
                             const PolicyIdentity& policy);

// True when the claim's inputs are what they were when it was claimed.
bool InputsHold(const api::PtahSchema& schema, const api::ActiveOperation& claim);

// The artifact as status pins it, with the access the spec gives to it.
api::OciAccess SourceAccess(const api::PtahSchema& schema);
// The database the spec names.
api::TargetBinding TargetOf(const api::PtahSchema& schema);
// The realm the spec names (docs/lifecycle/objects.md#ptahrealm).
std::string CoordinationDigest(const api::PtahSchema& schema);
// Policy, engine and connect timeout, folded into one digest
// (docs/lifecycle/objects.md#spec-of-a-schema).
std::string PolicyFingerprint(const api::PtahSchema& schema);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_INPUTS_H_

// Derives operation IDs and Lease holder identities.
//
// The controllers generate these identifiers, and the simulator recomputes them to track the ground
// truth about each operation.
//
// See: name-the-claim, docs/lifecycle/objects.md#lease.

#ifndef LIFECYCLE_API_IDENTITY_H_
#define LIFECYCLE_API_IDENTITY_H_

#include <string>

#include "absl/strings/string_view.h"

namespace lifecycle::api {

// Values for the `purpose` argument of Client::Random16.
inline constexpr char kOperationPurpose[] = "operation id";  // A claim's nonce.
inline constexpr char kLeaseEpochPurpose[] = "lease epoch";  // The epoch of an acquisition.

// Returns the operation ID: the digest of a claim's input fingerprint and 16-byte nonce.
std::string OperationId(absl::string_view input_fingerprint, absl::string_view nonce);

// Returns `ptah-h-` and the lowercase base32 of SHA-256(resource UID, zero byte, operation ID).
std::string HolderIdentity(absl::string_view resource_uid, absl::string_view operation_id);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_IDENTITY_H_

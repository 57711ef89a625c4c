// Deterministic UIDs and "random" tokens, and searches for identifiers that are still in use.
//
// Operation IDs, Job names and Lease holders are hashes of each other, so states cannot be
// canonicalized by renaming them. Instead, each identifier is derived from its owner and the
// smallest index not in use. Without a global counter, independent steps commute and discarded
// tokens leave no trace in the state.
//
// See: docs/internals/design.md.

#ifndef SIM_STATE_NAMES_H_
#define SIM_STATE_NAMES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/kind.h"
#include "sim/state/world.h"

namespace sim {

// Returns the UID that the API server will assign to the next object created under `key`.
std::string NextUid(const World& world, const lifecycle::api::Key& key);

// Returns MakeToken() for the smallest unused k. A token is in use if it is in `drawn_this_pass`,
// is the nonce of a tracked operation of the resource, or yields an epoch that the World refers to.
std::string NextToken(const World& world, absl::string_view process, absl::string_view resource_uid,
                      absl::string_view purpose, const std::vector<std::string>& drawn_this_pass);

// Returns 16 bytes derived deterministically from the arguments.
std::string MakeToken(absl::string_view process, absl::string_view resource_uid,
                      absl::string_view purpose, uint32_t k);

// Returns true if the identifier `word` (at least 6 characters) occurs in stored objects, in-flight
// requests, process memory, paused passes or the ground truth.
bool IsMentioned(const World& world, absl::string_view word);
// Like IsMentioned, but ignores stored objects.
bool IsMentionedOutsideStore(const World& world, absl::string_view word);
// Like IsMentioned, but ignores the ground truth.
bool IsNamedOutsideTruth(const World& world, absl::string_view word);
// Like IsNamedOutsideTruth, but also ignores the objects in `but`.
bool IsNamedExcept(const World& world, absl::string_view word, const std::vector<Handle>& but);

// Implements Interner::AnyAttempt. For a resource with a retried claim, returns its content hash
// without the attempt number and Job name. Returns nullopt for other objects, or if that name
// occurs elsewhere in the resource.
std::optional<base::Hash128> ContentOfAnyAttempt(lifecycle::api::Kind kind,
                                                 const google::protobuf::Message& message);

// Returns the Job name of a retried claim if only that claim refers to it so far, otherwise
// nullptr. Digests omit this name so that all retries are one state. Otherwise a read-only
// operation that always fails would make the state space infinite.
const std::string* NameOfNextAttempt(const World& world, const Entry& resource);

}  // namespace sim

#endif  // SIM_STATE_NAMES_H_

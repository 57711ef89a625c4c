// Traits of the operation types (Resolve, Verify, Observe, Plan, History and Apply).
//
// All type-dependent rules use this table. For an unknown type every trait is false, including
// `read_only`. Callers must test `read_only` instead of `!mutating`, because it is not safe to
// retry an unknown operation.
//
// See: leave-unknown-operations-alone.

#ifndef LIFECYCLE_RULES_OPERATION_H_
#define LIFECYCLE_RULES_OPERATION_H_

#include "absl/strings/string_view.h"

namespace lifecycle::rules {

enum class Family { kSchema, kMigration };

// When an operation needs the realm's Lease.
enum class LockUse { kNever, kWhileProving, kAlways };

struct OperationTraits {
  bool known = false;
  bool mutating = false;
  bool read_only = false;
  LockUse lock = LockUse::kNever;
  bool serves_proof = false;  // May carry out a schema's outstanding proof.
  const char* phase = "";     // status.phase while it runs outside a proof.
  const char* runner_operation = "";

  // Returns true if a claim of this type holds the realm. `proof_outstanding` is true if
  // status.pendingObservation is set.
  bool HoldsRealm(bool proof_outstanding) const {
    return lock == LockUse::kAlways || (lock == LockUse::kWhileProving && proof_outstanding);
  }
  // Returns true if a claim of this type is part of the outstanding proof.
  bool ServesOutstandingProof(bool proof_outstanding) const {
    return serves_proof && proof_outstanding;
  }
};

// Return the traits of `type`, or all-false traits if it is unknown.
const OperationTraits& SchemaOperation(absl::string_view type);
const OperationTraits& MigrationOperation(absl::string_view type);
const OperationTraits& OperationOf(Family family, absl::string_view type);

// Returns status.phase for a claim: VerifyingConvergence during a proof, otherwise
// `operation.phase`.
const char* ClaimPhase(const OperationTraits& operation, bool proof_outstanding);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_OPERATION_H_

// Decides whether retiring a claim (removing it from status) also releases the realm's Lease.
//
// The owner (realm_holder.h) must be computed before the claim is removed. A mutating claim that
// was not discarded may have left an executor running, so its realm is released only if no proof
// needs it and nothing can still write.
//
// See: retire-claims-in-one-place, stage-the-release-with-the-claim, release-after-the-proof,
// release-after-the-run.

#ifndef LIFECYCLE_RULES_RETIREMENT_H_
#define LIFECYCLE_RULES_RETIREMENT_H_

#include "lifecycle/rules/operation.h"
#include "lifecycle/rules/realm_holder.h"

namespace lifecycle::rules {

// Why a claim is retired: it is dropped, its result was read, or its outcome is unknown.
enum class Disposition { kDiscard, kAccounted, kUnaccounted };

enum class ReleasedEpoch {
  kNone,
  kClaims,  // The claim's own Lease epoch.
  kProofs,  // The pending observation's epoch, under the Apply's operation ID.
};

struct RetirementFacts {
  RealmOwner owner = RealmOwner::kNone;
  bool ends_proof = false;  // pendingObservation present before the write and absent after it.
  bool mutating = false;
  Disposition disposition = Disposition::kUnaccounted;
  bool record_holds_realm = true;  // RecordHoldsRealm(family).
  bool may_still_write = true;     // Checked before the write. Always false for a schema.
};

// Returns the epoch to release, if any. A placeholder from ExpectedLeaseToken counts as an epoch,
// because releasing an epoch that the Lease does not have is a no-op.
ReleasedEpoch Releases(const RetirementFacts& facts);

// Returns true if the realm stays locked after an Apply. Only schemas need this, for the proof.
constexpr bool RecordHoldsRealm(Family family) { return family == Family::kSchema; }

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_RETIREMENT_H_

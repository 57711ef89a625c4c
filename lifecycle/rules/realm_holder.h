// Decides whether a realm's Lease belongs to the active claim or to a schema's outstanding proof.
//
// A claim that serves a proof only copies the proof's epoch. Retiring that claim must not release
// the Lease while the proof still needs it.

#ifndef LIFECYCLE_RULES_REALM_HOLDER_H_
#define LIFECYCLE_RULES_REALM_HOLDER_H_

namespace lifecycle::rules {

enum class RealmOwner { kNone, kClaim, kProof };

struct RealmFacts {
  bool claim_present = true;
  bool proof_outstanding = false;
  bool serves_proof = false;  // The claim's type may serve a proof (operation.h).
  bool claim_has_epoch = false;
  bool mutating = false;
};

// Returns the owner. Returns kNone if there is no claim or its type is unknown, even if it has an
// epoch.
constexpr RealmOwner RealmHeldBy(const RealmFacts& facts) {
  if (!facts.claim_present) return RealmOwner::kNone;
  if (facts.proof_outstanding && facts.serves_proof) return RealmOwner::kProof;
  const bool may_hold = facts.mutating || (facts.serves_proof && !facts.proof_outstanding);
  return may_hold && facts.claim_has_epoch ? RealmOwner::kClaim : RealmOwner::kNone;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_REALM_HOLDER_H_

// Decides how to end a schema's claim while the schema is being deleted.
//
// An Apply that may have dispatched is never discarded: it becomes a pending observation, which
// blocks deletion until the executor has stopped. Deletion does not wait for a claim that holds no
// realm, because garbage collection removes its Job.
//
// See: delete-a-schema, claim-or-record, deletion-waits-for-executors.

#ifndef LIFECYCLE_RULES_DELETION_RULE_H_
#define LIFECYCLE_RULES_DELETION_RULE_H_

namespace lifecycle::rules {

struct DeletedClaimFacts {
  bool continuity_lost = false;  // leaseContinuityLost is set and the claim holds the realm.
  bool mutating = false;
  bool may_have_dispatched = false;
  bool holds_realm = false;
  // True if the Job exists, is owned by exactly this resource and has the recorded UID, if any.
  bool job_exists = false;
  bool job_terminal = false;  // Used only if job_exists.
};

enum class DeletedClaimAction {
  kSettleContinuity,      // Handle the lost Lease (account-for-a-lost-lease).
  kRecordUnknownOutcome,  // Acquire the realm, then record an unknown outcome without a Job.
  kRenewAndWait,          // Renew the Lease and wait for the Job.
  kAccount,               // Record an unknown outcome with Pod evidence; ignore the result.
  kDiscard,               // Drop the claim; no mutating Job was dispatched.
};

// Returns the next action for the active claim of a schema that is being deleted.
constexpr DeletedClaimAction DecideDeletedClaim(const DeletedClaimFacts& facts) {
  if (facts.continuity_lost) return DeletedClaimAction::kSettleContinuity;
  if (facts.mutating && facts.may_have_dispatched && !facts.job_exists) {
    return DeletedClaimAction::kRecordUnknownOutcome;
  }
  if (!facts.job_exists) return DeletedClaimAction::kDiscard;
  if (!facts.job_terminal && facts.holds_realm) return DeletedClaimAction::kRenewAndWait;
  return facts.mutating ? DeletedClaimAction::kAccount : DeletedClaimAction::kDiscard;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_DELETION_RULE_H_

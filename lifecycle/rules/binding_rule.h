// Decides when to rotate a resource's execution binding, and how to handle work in progress.
//
// The binding records the component versions that run SQL. When they change, it gets a new epoch.
// The outcome of a dispatched Apply is recorded no later than that (record-the-run-and-rotate,
// rebind-the-migration). Other claims of the old epoch are discarded, or retained until their Job
// stops.
//
// See: notice-a-new-binding, finish-one-rotation-first, record-the-first-binding,
// keep-a-run-through-a-rotation, rebind-the-schema, record-the-run-and-rotate,
// rebind-the-migration.

#ifndef LIFECYCLE_RULES_BINDING_RULE_H_
#define LIFECYCLE_RULES_BINDING_RULE_H_

namespace lifecycle::rules {

// Schema ------------------------------------------------------------------------------------------

// How the claim's execution binding epoch compares with the one in status.
enum class ClaimEpoch { kNoClaim, kSame, kOther };

struct SchemaBindingFacts {
  bool pending_retirement = false;
  // The stored binding equals the configured one and its epoch is well formed.
  bool binding_current = false;
  ClaimEpoch claim = ClaimEpoch::kNoClaim;
  bool mutating_and_dispatched = false;  // The claim is an Apply that may have created its Job.
  // True if status has any of activeOperation, pendingObservation, plan, applied,
  // observedGeneration, phase, conditions, source or target.
  bool evidence = false;
};

enum class SchemaBindingAction {
  kWorkOffRetirement,  // Clean up the previous epoch's approvals and Job.
  kNothing,
  kRotateDispatchedApply,  // Also record an unknown outcome (record-the-run-and-rotate).
  kRotate,                 // Start a new epoch (rebind-the-schema).
  kInstall,                // First binding: no retirement (record-the-first-binding).
};

// Returns the schema's next binding action. A pending retirement takes priority.
SchemaBindingAction DecideSchemaBinding(const SchemaBindingFacts& facts);

// Effects of a schema rotation --------------------------------------------------------------------

// The active claim and the pending observation at the time of the rotation. A claim of an unknown
// type has dispatched nothing, or it would have ended the pass (leave-unknown-operations-alone).
enum class RotatedClaim { kNone, kReadOnly, kUndispatchedApply, kDispatchedApply, kUnknownType };

enum class RotatedProof {
  kNone,
  kUnknownOfRetiredEpoch,  // OutcomeUnknown, of the epoch being retired, with a Job name.
  kOther,
};

// The Job to name in pendingBindingRetirement: none, a read-only claim's, or an Apply's.
enum class RetirementJob { kNone, kClaimJob, kApplyJob };
enum class ClaimAfterRotation { kNone, kKept, kDropped, kMovedIntoProof };

struct RotationRecord {
  RetirementJob job = RetirementJob::kNone;
  ClaimAfterRotation claim = ClaimAfterRotation::kNone;
  friend bool operator==(const RotationRecord&, const RotationRecord&) = default;
};

// Returns the Job to record for cleanup and the rotation's effect on the claim.
RotationRecord RecordRotation(RotatedClaim claim, RotatedProof proof);

// Migration ---------------------------------------------------------------------------------------

struct MigrationBindingFacts {
  bool binding_current = false;
  bool claim_present = false;
  bool mutating_and_dispatched = false;
};

enum class MigrationBindingAction {
  kNothing,
  // Record the run under the old binding (leave-a-migration-run-unresolved) and rotate in the next
  // pass.
  kUnresolvedRunFirst,
  kRotate,              // Start a new epoch and clear the plan reference.
  kRotateAndDropClaim,  // Like kRotate, and discard the claim in the same patch.
};

// Returns the migration's next binding action.
MigrationBindingAction DecideMigrationBinding(const MigrationBindingFacts& facts);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_BINDING_RULE_H_

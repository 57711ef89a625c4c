// Decides how to handle a failure to dispatch a Job, read its result or snapshot its Pod template.
//
// If the outcome is unknown, a read-only claim is retried and a mutating claim is recorded as
// unknown (retry-readings-record-runs). Once its dispatch mark is set, a mutating claim can
// dispatch again only if the create was refused before storage.

#ifndef LIFECYCLE_RULES_DISPATCH_FAILURE_H_
#define LIFECYCLE_RULES_DISPATCH_FAILURE_H_

#include "lifecycle/rules/create_class.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::rules {

// Failed dispatch ---------------------------------------------------------------------------------

enum class DispatchStage {
  kCreate,
  kConfirm,  // The read-back failed.
  kIntent,   // The read-back does not match the claim.
  kUnknown,
};

enum class DispatchDisposition {
  kWithdrawMark,  // Clear dispatchStarted, keep the claim and return an error.
  kUnaccounted,   // Record an unknown outcome.
  kRequeue,       // Keep the claim and return an error.
  kRetry,         // Start a new attempt with a new Job name.
};

struct DispatchFailureFacts {
  DispatchStage stage = DispatchStage::kUnknown;
  bool mutating = false;
  CreateClass create = CreateClass::kAmbiguous;  // Used only for kCreate.
};

// Returns the action for a failed dispatch. CreateClass::kStored is treated as kAmbiguous.
DispatchDisposition DispatchFailure(const DispatchFailureFacts& facts);

// Failed harvest (reading a finished Job's result) ------------------------------------------------

enum class HarvestFault {
  kInputsChanged,
  kPodEvidence,       // More than one Pod, or a Pod that does not match the claim.
  kUnreadableResult,  // For a migration Apply, neither frame nor summary is usable.
  kJobNotSucceeded,
  kProtocolRefusal,  // The runner does not support the requested protocol version.
};

// The first three record an unknown outcome, drop the claim, or try again after a delay.
enum class HarvestDisposition {
  kUnaccounted,
  kDiscard,
  kRetry,
  // Ignore the failure and use the result frame or termination summary. Migration Apply only.
  kReadOn,
};

struct HarvestFacts {
  HarvestFault fault = HarvestFault::kUnreadableResult;
  Family family = Family::kSchema;
  bool mutating = false;
};

// Returns the action for a finished Job whose result cannot be used as is.
HarvestDisposition HarvestFailure(const HarvestFacts& facts);

// Refused snapshot --------------------------------------------------------------------------------

enum class JobRefusal {
  kSnapshotInvalid,       // The stored snapshot fails validation.
  kSnapshotUnresolvable,  // There is no snapshot and none can be taken.
  kTemplateUnreadable,    // The rebuilt Pod template's digest is unavailable.
  kTemplateMovedTwice,    // The template changed again after the one permitted refresh.
};

enum class RefusalDisposition {
  kFailureClaimKept,  // Report the failure and retry after the failure interval.
  kDiscard,
  kDiscardPhaseFailed,
};

struct RefusalFacts {
  JobRefusal refusal = JobRefusal::kSnapshotInvalid;
  Family family = Family::kSchema;
  bool mutating = false;
};

// Returns the action for a claim whose snapshot step was refused (snapshot_step.h).
RefusalDisposition RefusalOf(const RefusalFacts& facts);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_DISPATCH_FAILURE_H_

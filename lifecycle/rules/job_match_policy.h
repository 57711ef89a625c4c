// Selects how each caller compares a Job with its claim (job_claim.h).
//
// The specification also adjusts for a Plan's seal key. That is omitted because this implementation
// does not seal payloads (docs/lifecycle/overview.md).

#ifndef LIFECYCLE_RULES_JOB_MATCH_POLICY_H_
#define LIFECYCLE_RULES_JOB_MATCH_POLICY_H_

#include "lifecycle/rules/job_claim.h"

namespace lifecycle::rules {

enum class JobMatchCaller {
  kReadBack,       // Just after creating the Job (confirm-the-job).
  kInputsHold,     // Adoption or supervision, inputs unchanged (hold-the-job-to-its-claim).
  kInputsMoved,    // Adoption or supervision, inputs changed.
  kWebhookCreate,  // Admission of a create.
  kWebhookTtl,     // Admission of a TTL for an active claim of the current epoch.
  kWebhookTtlRetiredReading,  // Admission of a TTL for a read-only Job of a retired epoch.
  kWebhookTtlRetiredApply,    // Admission of a TTL for an Apply of a retired epoch.
  kWebhookPublication,        // Admission of a plan; checks the Job that computed it.
  kRotationCleanup,           // Adoption and TTL after a rotation (finish-the-retired-job).
};

struct JobMatchPolicy {
  MatchMode mode = MatchMode::kEnvelope;
  // The Job must match the current execution binding.
  bool in_force = true;
  // The manager identity is copied from the stored Job's template before comparing.
  bool takes_manager_identity = false;
  // pendingBindingRetirement must name the Job and its epoch.
  bool held_to_record = false;
  // The Job must have succeeded.
  bool succeeded = false;
  friend bool operator==(const JobMatchPolicy&, const JobMatchPolicy&) = default;
};

// Returns the checks that `caller` must apply.
JobMatchPolicy MatchPolicyOf(JobMatchCaller caller);

// Returns true if `caller` compares the Job with a rebuilt one.
inline bool MatchesRebuiltJob(JobMatchCaller caller) {
  return MatchPolicyOf(caller).mode != MatchMode::kEnvelope;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_JOB_MATCH_POLICY_H_

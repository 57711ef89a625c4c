// Decides a claim's next action from the result of looking up its Job by name.
//
// The checks are existence, UID, then owner; the UID comes first because a replacement Job may have
// the same owner. If the Job cannot be trusted, a read-only claim is retried and a mutating claim
// gets an unknown outcome (retry-readings-record-runs). Must not be used for claims of an unknown
// type (leave-unknown-operations-alone).
//
// See: evaluate-the-job.

#ifndef LIFECYCLE_RULES_JOB_VERDICT_H_
#define LIFECYCLE_RULES_JOB_VERDICT_H_

namespace lifecycle::rules {

// In order: create the Job, record its UID, monitor it, start another attempt, or record an unknown
// outcome.
enum class JobVerdict { kDispatch, kAdopt, kSupervise, kRetry, kUnaccounted };
// kReplaced: the Job's UID is not the recorded one. kDisowned: the resource is not its sole owner.
enum class JobCause { kNone, kMissing, kReplaced, kDisowned };

struct JobFacts {
  bool mutating = false;
  bool dispatch_started = false;
  bool uid_recorded = false;
  bool found = false;
  bool uid_equals_recorded = false;  // Used only if found and uid_recorded.
  bool owned_exactly = false;        // Used only if found. See OwnedExactly in job_claim.h.
};

struct JobEvaluation {
  JobVerdict verdict = JobVerdict::kUnaccounted;
  JobCause cause = JobCause::kNone;
  friend bool operator==(const JobEvaluation&, const JobEvaluation&) = default;
};

// Returns the action and, if the Job is missing or untrusted, the cause.
JobEvaluation VerdictFor(const JobFacts& facts);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_JOB_VERDICT_H_

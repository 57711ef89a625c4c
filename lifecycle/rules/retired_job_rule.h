// Decides how to clean up a Job that was dispatched before a schema's execution binding rotated.
//
// The Job's result is ignored. The realm and the retirement record must both be retained while its
// Pods can reach the database.
//
// See: finish-the-retired-job.

#ifndef LIFECYCLE_RULES_RETIRED_JOB_RULE_H_
#define LIFECYCLE_RULES_RETIRED_JOB_RULE_H_

namespace lifecycle::rules {

// The Job of a read-only claim --------------------------------------------------------------------

struct RetiredReadOnlyFacts {
  bool read_error = false;
  bool job_found = false;
  bool uid_known = false;  // The retirement record has the Job's UID.
  bool matches = false;    // The Job matches the claim in envelope mode (job_claim.h).
  // The claim's Job, or a Pod that outlived it, may still read the database
  // (wait-for-the-retired-reading).
  bool not_stopped = false;
};

enum class RetiredReadOnlyAction {
  kError,
  kRecordUid,    // Store the UID in the claim and the retirement record.
  kWait,         // Renew the Lease if it is held, and poll again.
  kTtlThenDrop,  // Set the cleanup TTL if absent, then do kDrop.
  kDrop,         // Clear the claim and retirement.job, and stage the release.
};

// Returns the next cleanup action for a read-only Job of the previous execution binding.
RetiredReadOnlyAction DecideRetiredReadOnly(const RetiredReadOnlyFacts& facts);

// The Job of an Apply -----------------------------------------------------------------------------

enum class RetiredApplyJob {
  kMissing,
  kNoMatch,
  kTtlSet,       // Matches the record and already has a cleanup TTL.
  kNotTerminal,  // Matches the record.
  kTerminal,     // Matches the record.
};

struct RetiredApplyFacts {
  bool uid_known = false;
  bool pods_running = false;  // Used only if uid_known.
  RetiredApplyJob job = RetiredApplyJob::kMissing;
  bool observe_after_reached = false;  // Used only if the UID is unknown.
};

enum class RetiredApplyAction {
  kRecordUid,  // Store the UID in the pending observation and the retirement record.
  kWait,
  kTtlThenClear,
  kClear,  // Clear retirement.job.
};

// Returns the next cleanup action for an Apply Job of the previous execution binding.
RetiredApplyAction DecideRetiredApply(const RetiredApplyFacts& facts);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_RETIRED_JOB_RULE_H_

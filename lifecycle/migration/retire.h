// Retires, discards and retries a PtahMigration's claim.
//
// All claims are removed by RetireClaim. It clears the claim, stores the outcome and records any
// Lease release in one status patch, and only then releases the Lease.
//
// See: retire-claims-in-one-place, stage-the-release-with-the-claim, release-after-the-proof,
// release-after-the-run, account-before-cleanup, discard-the-reading, retry-the-reading,
// take-the-snapshot, job-cleanup-set, run-accounted, claim-discarded, reading-retried,
// history-recorded.

#ifndef LIFECYCLE_MIGRATION_RETIRE_H_
#define LIFECYCLE_MIGRATION_RETIRE_H_

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"
#include "lifecycle/rules/retirement.h"

namespace lifecycle::migration {

using StatusEdit = absl::FunctionRef<void(api::PtahMigrationStatus&)>;

struct Retiring {
  rules::Disposition disposition = rules::Disposition::kUnaccounted;
  // True if the executor may still write, which prevents the release. False for a claim that is
  // discarded or has a known outcome.
  bool may_still_write = false;
  // The write stores the claim's run as unresolved.
  bool leaves_record = false;
};

// Applies `edit`, clears the claim and records any release in one patch. Then removes the
// annotation copy of a settled run (remove-the-copy) and releases the Lease.
//
// Unless `leaves_record` is set, a leftover copy for this claim is removed before the patch.
// Otherwise a crash after the patch would restore that copy as an unresolved run.
//
// Returns errors from the status and annotation patches. A failed release is reported in an Event
// and stays pending.
absl::Status RetireClaim(const Retiring& retiring, StatusEdit edit, Pass& pass,
                         api::Site site = api::Site::Here());

// Discards an undispatched or read-only claim and requeues immediately. `edit` sets the next phase.
// Errors are as for RetireClaim.
api::PassResult Discard(StatusEdit edit, Pass& pass, api::Site site = api::Site::Here());
// Discard the claim and set phase Pending (discard-the-reading), or Failed with a retry deadline
// (take-the-snapshot).
api::PassResult DiscardToPending(Pass& pass, api::Site site = api::Site::Here());
api::PassResult DiscardAsFailed(absl::string_view why, Pass& pass,
                                api::Site site = api::Site::Here());

// Drops a reading that has failed, shows `why`, and restarts from Resolve after the retry delay
// (resolve-the-source-again). `job` may be null; it gets its cleanup TTL first.
api::PassResult FailReading(const api::Stored<api::Job>* job, absl::string_view why, Pass& pass);

// Schedules a new attempt of a reading whose Job is lost or changed (retry-the-reading). `job`
// may be null; it gets its cleanup TTL first if MayGetCleanupTtl allows. Returns FailedPrecondition
// if the claim is not read-only.
api::PassResult RetryReadOnly(const api::Stored<api::Job>* job, absl::string_view why, Pass& pass);

// Sets the Job's ttlSecondsAfterFinished if absent (job-cleanup-set). Also returns OK if the Job is
// gone or the patch is persistently rejected. Propagates other API errors.
absl::Status SetCleanupTtl(const api::Stored<api::Job>& job, Pass& pass,
                           api::Site site = api::Site::Here());

// Returns true if `job` has the recorded UID, is terminal and matches the claim, so that the
// webhook would admit its TTL.
bool MayGetCleanupTtl(const api::Job& job, const Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_RETIRE_H_

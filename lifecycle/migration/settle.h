// Records the outcome of a PtahMigration Apply.
//
// One status patch replaces the claim with its outcome, so exactly one of them exists after any
// crash. A Partial or Unknown outcome also sets status.unresolvedRun, which blocks further Applies.
//
// See: account-for-a-migration-run, leave-a-migration-run-unresolved, write-the-unresolved-record,
// job-cleanup-set, copy-written, run-accounted, lifecycle/rules/settle_rule.h.

#ifndef LIFECYCLE_MIGRATION_SETTLE_H_
#define LIFECYCLE_MIGRATION_SETTLE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"
#include "lifecycle/rules/settle_rule.h"

namespace lifecycle::migration {

// A run's result, from its frame or termination summary.
struct RunAccount {
  rules::RunOutcome outcome = rules::RunOutcome::kUnknown;
  std::vector<int64_t> applied_versions;
  std::string reported_target;  // Target identity digest, or empty if none was reported.
  std::string message;          // User-facing. Never contains SQL or row data.
};

// Sets the cleanup TTL, stores `account`, releases the realm and ends the pass
// (account-for-a-migration-run). The result must come from the finished Job's only Pod, which
// proves that nothing can still write.
api::PassResult AccountRun(const api::Stored<api::Job>& job, const RunAccount& account, Pass& pass);

// Records an Unknown outcome and ends the pass (leave-a-migration-run-unresolved). Releases the
// realm only if nothing can still write. `job` may be null. `reported_target` is the target digest
// that the run reported, or empty.
api::PassResult RecordUncertainRun(const api::Stored<api::Job>* job, absl::string_view why,
                                   absl::string_view reported_target, Pass& pass);

// Like RecordUncertainRun, for a Job that was modified or will never finish. The Job gets no TTL,
// so that the user can inspect it.
api::PassResult RecordRunOfChangedJob(const api::Stored<api::Job>& job, absl::string_view why,
                                      Pass& pass);

// Like RecordUncertainRun, for a caller that has just proven that nothing can still write. Skips
// that check, because a failed read would prevent the release (record-a-deleted-migrations-run).
// Returns an error if the outcome cannot be stored.
absl::Status RecordEndedRun(const api::Stored<api::Job>* job, absl::string_view why, Pass& pass);

// Returns whether the executor of an unresolved run may still write: its deadline has not passed,
// and it was not seen to end (wait-for-an-unresolved-runs-executor). Propagates API errors.
absl::StatusOr<bool> ExecutorMayWrite(const api::UnresolvedRun& run, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_SETTLE_H_

// The account of a migration's Apply: read, or uncertain.
//
// Either way the claim goes in one status patch with whatever record it leaves: never both, never
// neither. A run that ended Partial or Unknown leaves the latch that refuses every further Apply.
//
// See: account-for-a-migration-run, leave-a-migration-run-unresolved,
// write-the-unresolved-record, job-cleanup-set, copy-written, run-accounted,
// docs/lifecycle/tables.md#settling-a-migrations-run.

#ifndef LIFECYCLE_MIGRATION_SETTLE_H_
#define LIFECYCLE_MIGRATION_SETTLE_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"
#include "lifecycle/rules/settle_rule.h"

namespace lifecycle::migration {

// A run's own account of itself, from its frame or the summary that stood in.
struct RunAccount {
  rules::RunOutcome outcome = rules::RunOutcome::kUnknown;
  std::vector<int64_t> applied_versions;
  std::string reported_target;  // Target identity digest; empty when the run named none.
  std::string message;          // For people; never SQL or rows.
};

// account-for-a-migration-run: the outcome was read from the claim's one Pod after its Job ended,
// so nothing of it can write.
api::PassResult AccountRun(const api::Stored<api::Job>& job, const RunAccount& account, Pass& pass);

// leave-a-migration-run-unresolved: nobody can say what the run did. `job` is the Job in hand, or
// null. `reported_target` is the database the run named, empty when it named none.
api::PassResult RecordUncertainRun(const api::Stored<api::Job>* job, absl::string_view why,
                                   absl::string_view reported_target, Pass& pass);

// The same of a run whose Job somebody changed, or never ends. The Job is left as it stands, for
// whoever wants to know what became of it.
api::PassResult RecordRunOfChangedJob(const api::Stored<api::Job>& job, absl::string_view why,
                                      Pass& pass);

// leave-a-migration-run-unresolved where the caller has just proven that nothing the claim
// dispatched can still write: asking again could only lose the release
// (record-a-deleted-migrations-run).
absl::Status RecordEndedRun(const api::Stored<api::Job>* job, absl::string_view why, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_SETTLE_H_

// Helpers that set a PtahMigration's phase and conditions consistently. They modify `status` in
// memory only.
//
// The phase selects the next operation and controls whether admission accepts approvals. It is
// never used for safety decisions (decide-without-phases).
//
// See: decide-without-phases, lifecycle/api/migration.proto.

#ifndef LIFECYCLE_MIGRATION_STATUS_H_
#define LIFECYCLE_MIGRATION_STATUS_H_

#include <cstdint>

#include "absl/strings/string_view.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/dispatch/pod_trouble.h"

namespace lifecycle::migration {

// The time and observed generation to record in conditions.
struct Moment {
  int64_t now_ms = 0;
  int64_t generation = 0;
};

// Sets one condition. lastTransitionTime changes only if `value` does.
void SetCondition(absl::string_view type, bool value, absl::string_view reason,
                  absl::string_view message, const Moment& moment,
                  api::PtahMigrationStatus& status);

// Records that the status describes the current spec. If that spec is new, Ready is False until a
// reading has compared it with the database (resolve-a-new-generation).
void ShowObservedGeneration(const Moment& moment, api::PtahMigrationStatus& status);
// Sets `phase` and Progressing=True, for an active claim.
void ShowProgress(const char* phase, const Moment& moment, api::PtahMigrationStatus& status);
// Sets or clears the Progressing message about the Pod of a running Job (wait-for-a-running-job).
void ShowPodTrouble(const dispatch::PodTrouble& trouble, const Moment& moment,
                    api::PtahMigrationStatus& status);
// Sets the Progressing message about a Pod that has outlived its deadline, or clears it if
// `message` is empty (report-a-lingering-pod).
void ShowLingeringPod(absl::string_view message, const Moment& moment,
                      api::PtahMigrationStatus& status);
// Sets `phase` and Progressing=False, for a migration without a claim.
void ShowPhase(const char* phase, const Moment& moment, api::PtahMigrationStatus& status);
// Sets phase Blocked and the Blocked condition. In later phases, the condition stays True while a
// run is unresolved, and until EndFindingOf if a Verify or a History has found the obstacle.
void ShowBlocked(absl::string_view reason, absl::string_view message, const Moment& moment,
                 api::PtahMigrationStatus& status);
// Sets Blocked for status.unresolvedRun. The message is `what` followed by recovery instructions.
void ShowUnresolved(absl::string_view what, const Moment& moment, api::PtahMigrationStatus& status);
// Records that the `reading`, Verify or History, has found no obstacle.
void EndFindingOf(absl::string_view reading, const Moment& moment,
                  api::PtahMigrationStatus& status);
// Sets phase Suspended. The Ready message mentions any unresolved run.
void ShowSuspended(const Moment& moment, api::PtahMigrationStatus& status);
// Sets phase Failed and the next reconciliation time, `retry_at_ms`.
void ShowFailed(absl::string_view message, int64_t retry_at_ms, const Moment& moment,
                api::PtahMigrationStatus& status);
// Shows the error of status.lastRun in Ready, and sets the next reconciliation time, `retry_at_ms`.
void ShowFailedRun(int64_t retry_at_ms, const Moment& moment, api::PtahMigrationStatus& status);
// Sets phase InSync, Progressing=False and Ready=True.
void ShowInSync(const Moment& moment, api::PtahMigrationStatus& status);
// Sets the phase for a published plan: AwaitingApproval if `approval_required`, otherwise Planning.
void ShowPlan(bool approval_required, const Moment& moment, api::PtahMigrationStatus& status);

// Follows ShowPlan. If `policy` is Never, says in the Ready condition that this withholds the plan.
void ShowWithheldPlan(absl::string_view policy, const Moment& moment,
                      api::PtahMigrationStatus& status);

// Set and test the message of Ready that says that a deletion waits for the executor of an
// unresolved run.
void ShowDelayedDeletion(const Moment& moment, api::PtahMigrationStatus& status);
bool ShowsDelayedDeletion(const api::PtahMigrationStatus& status);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_STATUS_H_

// Builds and inspects the Job that runs a claim's operation.
//
// The Job is a pure function of the resource, claim, plan and configuration, because the controller
// and the webhook rebuild it to validate a stored or submitted Job. A release with a different
// template therefore rejects its predecessor's Jobs. No string in the Job depends on the clock:
// deadlines use EnvVar.time_ms, and are hashed relative to the claim's start.
//
// See: build-the-job, configure-executor-limits, docs/lifecycle/objects.md#job.

#ifndef LIFECYCLE_DISPATCH_WORKLOAD_H_
#define LIFECYCLE_DISPATCH_WORKLOAD_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lifecycle/api/configuration.h"

namespace lifecycle::api {
class ActiveOperation;
class Job;
class ManagerRecord;
class PodTemplateSpec;
class PtahMigration;
class PtahMigrationPlan;
class PtahSchema;
class PtahSchemaPlan;
}  // namespace lifecycle::api

namespace lifecycle::dispatch {

// The key that holds a plan chunk in a projection ConfigMap (docs/lifecycle/objects.md#projection).
inline constexpr char kProjectionKey[] = "plan";

// Returns the Job for a PtahSchema's claim. `plan` is the plan to apply, or null for other
// operations. If the claim has no admission snapshot yet, only the snapshot annotation is missing.
// Errors: FailedPrecondition for an unknown operation type or an Apply without a plan or deadlines.
absl::StatusOr<api::Job> BuildSchemaJob(const api::PtahSchema& schema,
                                        const api::ActiveOperation& claim,
                                        const api::PtahSchemaPlan* plan,
                                        const api::Configuration& configuration);

// Like BuildSchemaJob, for a PtahMigration.
absl::StatusOr<api::Job> BuildMigrationJob(const api::PtahMigration& migration,
                                           const api::ActiveOperation& claim,
                                           const api::PtahMigrationPlan* plan,
                                           const api::Configuration& configuration);

// Returns the Pod template digest for an admission snapshot. It excludes the snapshot annotation
// and generated labels, and takes deadlines relative to the start of `claim`.
std::string TemplateDigestOf(const api::Job& job, const api::ActiveOperation& claim);

// Copies the controller image, controller revision and runner image from `live` into `expected`, so
// that a Job still matches its claim after only these changed. The snapshot's template digest still
// covers them (hold-the-job-to-its-claim).
void TakeManagerIdentity(const api::PodTemplateSpec& live, api::Job& expected);

// Returns the manager that dispatched a Job, as its template records it. Audit only. Values that
// the template lacks are left unset.
api::ManagerRecord DispatchedBy(const api::PodTemplateSpec& live);

// A Job's completion state. `terminal` means Complete or Failed; `succeeded` means Complete.
struct JobEnd {
  bool terminal = false;
  bool succeeded = false;
  int64_t at_ms = 0;  // Transition time of the terminal condition; 0 when it is not known.
  // The transition time of the first True condition other than Suspended, such as FailureTarget. No
  // Pod starts after it. 0 if there is none.
  int64_t decided_at_ms = 0;
  std::string reason = {};  // Of the terminal condition, such as "DeadlineExceeded".
};
// Derives the completion state from the Job's conditions.
JobEnd EndOf(const api::Job& job);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_WORKLOAD_H_

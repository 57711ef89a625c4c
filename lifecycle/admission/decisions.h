// Validates user decisions: plan approvals and acknowledgments of unresolved runs.
//
// A decision is admitted only while the resource is waiting for that exact decision. This uncached
// check, rather than the Stale condition, blocks approvals of outdated plans. All rejections are
// PermissionDenied.
//
// See: one-decision-one-dispatch, acknowledgment-names-its-run,
// docs/lifecycle/objects.md#approvals, lifecycle/api/migration.proto.

#ifndef LIFECYCLE_ADMISSION_DECISIONS_H_
#define LIFECYCLE_ADMISSION_DECISIONS_H_

#include "lifecycle/api/admission.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"

namespace lifecycle::admission {

// Each function reviews the creation of one kind. On success, the mutated object has no status and
// records the sender, time and request UID, overriding any submitted values.
api::AdmissionResponse ReviewSchemaApproval(const api::AdmissionRequest& request,
                                            const api::DirectReader& reader);
api::AdmissionResponse ReviewMigrationApproval(const api::AdmissionRequest& request,
                                               const api::DirectReader& reader);
api::AdmissionResponse ReviewAcknowledgment(const api::AdmissionRequest& request,
                                            const api::DirectReader& reader);

// Returns OK if an Apply is still authorized when its Job is created. The spec, policies or
// approval may have changed since the controller checked them.
absl::Status FenceApply(const api::PtahSchema& schema, const api::PtahSchemaPlan& plan,
                        const api::DirectReader& reader);
absl::Status FenceApply(const api::PtahMigration& migration, const api::PtahMigrationPlan& plan,
                        const api::DirectReader& reader);

// Rejects an update that changes the spec of an approval or acknowledgment. OK for other kinds.
absl::Status ReviewDecisionUpdate(const api::AdmissionRequest& request);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_DECISIONS_H_

// A person's decisions: approvals of a plan, and acknowledgments of a run.
//
// Who decided, when and in which request is stamped here, whatever the submitted object says. A
// decision is admitted only while the resource waits for exactly it, by direct reads: that fence,
// and not the Stale mark, is what keeps an approval of yesterday's plan out.
//
// See: one-decision-one-dispatch, acknowledgment-names-its-run,
// docs/lifecycle/objects.md#approvals, docs/lifecycle/objects.md#ptahmigrationrunacknowledgment.

#ifndef LIFECYCLE_ADMISSION_DECISIONS_H_
#define LIFECYCLE_ADMISSION_DECISIONS_H_

#include "lifecycle/api/admission.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"

namespace lifecycle::admission {

// Creates: stamps and fences. `request.after` is of the kind in the name.
api::AdmissionResponse ReviewSchemaApproval(const api::AdmissionRequest& request,
                                            const api::DirectReader& reader);
api::AdmissionResponse ReviewMigrationApproval(const api::AdmissionRequest& request,
                                               const api::DirectReader& reader);
api::AdmissionResponse ReviewAcknowledgment(const api::AdmissionRequest& request,
                                            const api::DirectReader& reader);

// Whether what an Apply was authorized by still holds when its Job is created: its plan, the
// policies and the decision that it spent. Somebody may have come between the pass that asked and
// its create.
absl::Status FenceApply(const api::PtahSchema& schema, const api::PtahSchemaPlan& plan,
                        const api::DirectReader& reader);
absl::Status FenceApply(const api::PtahMigration& migration, const api::PtahMigrationPlan& plan,
                        const api::DirectReader& reader);

// An update of any of the three may change metadata only.
absl::Status ReviewDecisionUpdate(const api::AdmissionRequest& request);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_DECISIONS_H_

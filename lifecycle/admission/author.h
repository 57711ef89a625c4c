// Enforces requireDistinctApprover: the authors of a PtahMigration's spec cannot approve its plan.
//
// The webhook records the last author of each spec field in an annotation that clients cannot set.
// Fields that only control timing, approval or Pod settings are ignored, so suspending or resuming
// changes no authorship. Editing a spec that is already Ready resets the list. If the annotation is
// missing because the webhook was bypassed, approvals are rejected until a tracked field is edited.
//
// See: lifecycle/api/migration.proto, docs/lifecycle/objects.md#spec-authors.

#ifndef LIFECYCLE_ADMISSION_AUTHOR_H_
#define LIFECYCLE_ADMISSION_AUTHOR_H_

#include <string>

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/migration.pb.h"

namespace lifecycle::admission {

// Admits a PtahMigration create or update, and mutates the authors annotation to its correct value.
api::AdmissionResponse StampAuthor(const api::AdmissionRequest& request);

// Returns OK if `approver` may approve this migration's plans, or else PermissionDenied.
absl::Status FenceDistinctApprover(const api::PtahMigration& migration,
                                   const std::string& approver);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_AUTHOR_H_

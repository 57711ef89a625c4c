// Four eyes: where a migration asks for a distinct approver, its plan is approved by somebody who
// wrote nothing of what it lets run.
//
// Who wrote a part of a spec is known at the write alone, so the webhook stamps it on the resource
// then, in an annotation nobody can set otherwise. What only says when work is done, who may let it
// go on and how its Pods run is no part of what is asked for: to suspend and to resume makes nobody
// an author, and takes the word off nobody. What was in place when somebody wrote has had its two
// persons. A resource without a stamp was stored past this webhook; nobody can approve for it until
// somebody writes what it asks for again.
//
// See: docs/lifecycle/objects.md#spec-of-a-migration, docs/lifecycle/objects.md#who-wrote-what.

#ifndef LIFECYCLE_ADMISSION_AUTHOR_H_
#define LIFECYCLE_ADMISSION_AUTHOR_H_

#include <string>

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/migration.pb.h"

namespace lifecycle::admission {

// Of a create or an update of a PtahMigration: admits it, and sees to it that the stamp says who
// wrote each part of what the migration asks for, whatever was submitted.
api::AdmissionResponse StampAuthor(const api::AdmissionRequest& request);

// OK when `approver` may approve a plan of this migration.
absl::Status FenceDistinctApprover(const api::PtahMigration& migration,
                                   const std::string& approver);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_AUTHOR_H_

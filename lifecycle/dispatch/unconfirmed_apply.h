// Remembers a resource's last Apply until a reading finds that nothing of it is left to do.
//
// An Apply can succeed without any effect that a reading shows. For example, an event trigger may
// drop each new index. Without this record, the policy Always would send that SQL for ever.
//
// See: hold-back-a-repeated-apply, wait-after-a-failed-run, lifecycle/api/operation.proto.

#ifndef LIFECYCLE_DISPATCH_UNCONFIRMED_APPLY_H_
#define LIFECYCLE_DISPATCH_UNCONFIRMED_APPLY_H_

#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"

namespace lifecycle::dispatch {

// Update `record` for the end of the Apply `claim`. A failure does not erase an earlier success of
// the same artifact in the same database.
void NoteSuccess(const api::ActiveOperation& claim, api::UnconfirmedApply& record);
void NoteFailure(const api::ActiveOperation& claim, absl::string_view why,
                 api::UnconfirmedApply& record);

// Return whether an Apply of the artifact in `status`, in the database that was last read, has
// succeeded without a reading that confirms it. A plan would then send the same SQL again.
bool WouldRepeatApply(const api::PtahSchemaStatus& status);
bool WouldRepeatApply(const api::PtahMigrationStatus& status);

// Return what a person must know before approving the plan, or an empty string: that its last Apply
// had no effect, or how that Apply failed.
std::string WarningAboutPlan(const api::PtahSchemaStatus& status);
std::string WarningAboutPlan(const api::PtahMigrationStatus& status);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_UNCONFIRMED_APPLY_H_

// The unresolved run's copy in an annotation: what outlives a restore that drops status.
//
// The copy is on BEFORE the status patch that stores the record and off AFTER the one that settles
// it, so status alone never knows more than the annotation. Reading it is strict: a value this
// binary does not fully understand blocks the resource exactly as a readable one would.
//
// See: hold-copy-and-record-together, remove-the-copy, copy-written, copy-rewritten,
// record-restored, copy-removed, docs/lifecycle/objects.md#copy-of-an-unresolved-run,
// docs/lifecycle/tables.md#copy-of-an-unresolved-run.

#ifndef LIFECYCLE_MIGRATION_UNRESOLVED_COPY_H_
#define LIFECYCLE_MIGRATION_UNRESOLVED_COPY_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Whether the record names a manager in full; one that does not makes a copy unreadable.
bool IsWellFormed(const api::ManagerRecord& manager);

// The annotation's value for a record, and the strict inverse.
// Errors: InvalidArgument that says what is wrong with the value.
std::string WriteCopy(const api::UnresolvedRun& record);
absl::StatusOr<api::UnresolvedRun> ReadCopy(absl::string_view value);

// hold-copy-and-record-together, at the start of a pass: holds the copy and the record to each
// other. Ends the pass when status was written, when the copy is unreadable, or on an error.
dispatch::StepResult ReconcileCopy(Pass& pass);

// announce-the-loss: the unresolved run the resource still holds, in its record or, where only the
// copy is left, in the copy that hold-copy-and-record-together would restore. Nothing when no run
// is unresolved. Errors: a copy stands there that this binary cannot read, so a run is unresolved
// and cannot be named.
std::optional<absl::StatusOr<api::UnresolvedRun>> HeldUnresolvedRun(const Pass& pass);

// Tells people of an unresolved run, or of one whose copy cannot be read, that nothing will name
// any more. `how` is a verb for it: "goes with the resource".
void ReportLostRun(const absl::StatusOr<api::UnresolvedRun>& run, absl::string_view how,
                   Pass& pass);

// Since when the operation's run is recorded: as its copy says, where a pass wrote that and could
// not write the record, else now.
int64_t RecordedSinceMs(absl::string_view operation_id, Pass& pass);

// copy-written, before a status patch that stores `record`: writes the copy unless it is there
// already. The unresolved run that the copy named before, if it was another, is announced as lost.
absl::Status PutCopy(const api::UnresolvedRun& record, Pass& pass);

// remove-the-copy, after a status patch that left no record: removes the copy of the run that
// resolvedRun names.
absl::Status RemoveSettledCopy(Pass& pass);

// remove-the-copy, before a status patch that retires the claim of this operation without a record:
// removes the copy that names it.
absl::Status RemoveCopyOf(absl::string_view operation_id, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_UNRESOLVED_COPY_H_

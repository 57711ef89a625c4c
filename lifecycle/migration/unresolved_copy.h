// Mirrors status.unresolvedRun in an annotation, so that it survives a backup restore that drops
// status.
//
// The copy is written before the record is stored and removed after it is settled, so the record
// never exists without it. Parsing is strict, and an unreadable copy also blocks the migration.
//
// See: hold-copy-and-record-together, remove-the-copy, copy-written, copy-rewritten,
// record-restored, copy-removed, docs/lifecycle/objects.md#copy-of-an-unresolved-run,
// lifecycle/rules/copy_rule.h.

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

// Returns true if all manager fields are valid. ReadCopy rejects an incomplete manager record.
bool IsWellFormed(const api::ManagerRecord& manager);

// Convert a record to and from the annotation's JSON. ReadCopy returns InvalidArgument for
// malformed JSON, unknown fields or invalid values.
std::string WriteCopy(const api::UnresolvedRun& record);
absl::StatusOr<api::UnresolvedRun> ReadCopy(absl::string_view value);

// Reconciles the annotation with status.unresolvedRun at the start of a pass
// (hold-copy-and-record-together). Ends the pass if it restores the record, blocks on an unreadable
// copy or fails. Otherwise returns nullopt.
dispatch::StepResult ReconcileCopy(Pass& pass);

// Returns the unresolved run from status, or from a copy that ReconcileCopy would restore
// (announce-the-loss). Returns nullopt if there is none, and the parse error if only an unreadable
// copy exists.
std::optional<absl::StatusOr<api::UnresolvedRun>> HeldUnresolvedRun(const Pass& pass);

// Emits a warning Event for an unresolved run whose record is about to be lost. `how` is a verb
// phrase, such as "is deleted with the resource".
void ReportLostRun(const absl::StatusOr<api::UnresolvedRun>& run, absl::string_view how,
                   Pass& pass);

// Returns the recordedAt time of an existing copy for this operation, left by an interrupted pass,
// or else the current time.
int64_t RecordedSinceMs(absl::string_view operation_id, Pass& pass);

// Writes the annotation unless it is up to date (copy-written). Call before storing `record` in
// status. Reports the loss of any other unresolved run that it replaces. Returns the API error if
// the patch fails.
absl::Status PutCopy(const api::UnresolvedRun& record, Pass& pass);

// Removes the copy of status.resolvedRun if no run is unresolved (remove-the-copy). Call after the
// status patch. Returns the API error if the patch fails.
absl::Status RemoveSettledCopy(Pass& pass);

// Removes the copy if it is for `operation_id` (remove-the-copy). Call before retiring that claim
// without an unresolved run. Returns the API error if the patch fails.
absl::Status RemoveCopyOf(absl::string_view operation_id, Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_UNRESOLVED_COPY_H_

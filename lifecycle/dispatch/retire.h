// Releases a realm's Lease safely when a claim is retired (removed from status).
//
// The status patch that removes the last record holding the realm also adds pendingLockRelease. The
// Lease is released only afterwards; if the process crashes in between, the next pass completes the
// release. The opposite order would unlock the database while the claim still looks active.
//
// See: retire-claims-in-one-place, stage-the-release-with-the-claim, release-after-the-proof,
// release-after-the-run, account-before-cleanup, release-the-realm, write-before-releasing,
// lease-released, release-cleared, lifecycle/rules/retirement.h.

#ifndef LIFECYCLE_DISPATCH_RETIRE_H_
#define LIFECYCLE_DISPATCH_RETIRE_H_

#include <optional>
#include <utility>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "base/status_macros.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/context.h"
#include "lifecycle/dispatch/stall.h"
#include "lifecycle/rules/retirement.h"

namespace lifecycle::dispatch {

// The state before the status write that retires the claim.
struct Retirement {
  rules::Family family = rules::Family::kSchema;
  const api::ActiveOperation& claim;
  const api::PendingObservation* proof = nullptr;  // Null when none was stored.
  bool ends_proof = false;                         // The write removes the proof.
  rules::Disposition disposition = rules::Disposition::kUnaccounted;
  // Whether a PtahMigration run with an unknown outcome may still write to the database. Otherwise
  // false.
  bool may_still_write = false;
};

// Returns the release to record with the retirement, or nullopt if none is due, as for a claim
// without a Lease epoch (retire-claims-in-one-place).
std::optional<api::PendingLockRelease> OwedRelease(const Retirement& retirement);

// Returns the release of the Lease held by `proof`, for removing a proof during deletion.
api::PendingLockRelease ReleaseOfProof(const api::PendingObservation& proof);

// Sets status.pendingLockRelease to `owed`, if any; the caller writes the status. Returns
// FailedPrecondition if another release is pending. PtahSchema then fails the pass, while
// PtahMigration reports the error and continues (account-before-cleanup).
template <class Status>
absl::Status StageRelease(std::optional<api::PendingLockRelease> owed, Status& status) {
  if (!owed) return absl::OkStatus();
  if (status.has_pending_lock_release()) {
    return absl::FailedPreconditionError("another release of a realm is still pending");
  }
  *status.mutable_pending_lock_release() = *std::move(owed);
  return absl::OkStatus();
}

// Returns a resource with only the status of `read`, as the basis for a status patch. Copying the
// whole object would cost more than the patch.
template <class Resource>
Resource StatusAlone(const Resource& read) {
  Resource next;
  if (read.has_status()) *next.mutable_status() = read.status();
  return next;
}

// Releases the Lease that `release` names, on behalf of `resource`, whose claim is `claim`. If that
// is the same operation's next attempt, it keeps a Lease of another epoch. Emits a Warning Event if
// the Lease has to expire. Errors: as lease::Release.
absl::Status ReleaseRealm(const Context& context, const api::Key& resource,
                          absl::string_view resource_uid, const api::ActiveOperation& claim,
                          const api::PendingLockRelease& release);

// Releases the Lease in status.pendingLockRelease, if any, then clears that field and updates
// `resource` (release-the-realm, lease-released, release-cleared). Returns the error of either
// write; a later pass can safely repeat the release.
template <class Resource>
absl::Status PerformRelease(const Context& context, api::Stored<Resource>& resource) {
  if (!resource->status().has_pending_lock_release()) return absl::OkStatus();
  context.client.Journal("release-the-realm");
  RETURN_IF_ERROR(ReleaseRealm(context, api::KeyOf(*resource), resource->metadata().uid(),
                               resource->status().active_operation(),
                               resource->status().pending_lock_release()));
  Resource next = StatusAlone(*resource);
  next.mutable_status()->clear_pending_lock_release();
  EndStallOnProgress(resource->status(), *next.mutable_status());
  ASSIGN_OR_RETURN(resource,
                   context.client.Patch(resource, std::move(next), api::Subresource::kStatus));
  return absl::OkStatus();
}

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_RETIRE_H_

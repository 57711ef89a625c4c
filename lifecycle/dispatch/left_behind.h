// Warns about a Job or a Lease that the manager stops tracking without having cleaned it up.
//
// The webhook admits a cleanup TTL only for a Job that status names, and for most Jobs only once
// they have finished. A Job that outlives its claim therefore stays until its owner is deleted.
//
// Call these functions before the status write that drops the reference. A crash in between then
// repeats the Warning instead of losing it.
//
// See: report-a-job-left-behind, report-a-lease-left-to-expire, nothing-is-left-in-silence.

#ifndef LIFECYCLE_DISPATCH_LEFT_BEHIND_H_
#define LIFECYCLE_DISPATCH_LEFT_BEHIND_H_

#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/operation.pb.h"

namespace lifecycle::dispatch {

// Returns whether a create of the claim's Job may have been sent. A claim that needs the Lease is
// marked before that; any other only stores its snapshot.
bool MayHaveSentCreate(const api::ActiveOperation& claim);

// Emit a Warning Event about `resource` that names the Job, or the Lease of the realm.
void ReportJobLeftBehind(absl::string_view job_name, const api::Key& resource, api::Client& client);
void ReportLeaseLeftToExpire(absl::string_view coordination_digest, const api::Key& resource,
                             api::Client& client);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_LEFT_BEHIND_H_

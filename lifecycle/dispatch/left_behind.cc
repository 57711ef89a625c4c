#include "lifecycle/dispatch/left_behind.h"

#include "absl/strings/str_cat.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "lifecycle/dispatch/claim.h"
#include "lifecycle/rules/names_rule.h"

namespace lifecycle::dispatch {

bool MayHaveSentCreate(const api::ActiveOperation& claim) {
  if (MayHaveDispatched(claim)) return true;
  const bool is_marked_first = !claim.lease_epoch().empty();
  const bool had_snapshot = claim.has_admission_snapshot() || claim.admission_snapshot_refreshed();
  return !is_marked_first && had_snapshot;
}

void ReportJobLeftBehind(absl::string_view job_name, const api::Key& resource,
                         api::Client& client) {
  client.Journal("report-a-job-left-behind");
  client.Event(resource, true, api::event::kJobLeftBehind,
               absl::StrCat("the manager no longer tracks Job ", job_name,
                            " and will not clean it up; if it exists, delete it after it has "
                            "finished"));
}

void ReportLeaseLeftToExpire(absl::string_view coordination_digest, const api::Key& resource,
                             api::Client& client) {
  client.Journal("report-a-lease-left-to-expire");
  // A damaged claim may have no digest from which the name follows.
  const std::string lease = api::IsDigest(coordination_digest)
                                ? rules::LeaseName(coordination_digest)
                                : "of a claim without a valid coordinationDigest";
  client.Event(
      resource, true, api::event::kLeaseLeftToExpire,
      absl::StrCat("the manager does not release the Lease ", lease,
                   "; other operations on the database may have to wait until it expires"));
}

}  // namespace lifecycle::dispatch

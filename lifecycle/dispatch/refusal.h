// What a refusal of the API server costs, and who hears of it.
//
// A policy of the cluster, a missing right, a full quota or a webhook of somebody else's refuses a
// write for as long as nobody changes that. No waiting helps, and nobody looks into the manager's
// log. So people are told, with the server's own words.
//
// See: report-a-refusal, docs/lifecycle/writes.md#job-cleanup-set.

#ifndef LIFECYCLE_DISPATCH_REFUSAL_H_
#define LIFECYCLE_DISPATCH_REFUSAL_H_

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/reconcile.h"

namespace lifecycle::dispatch {

// Tells people of a refusal that does not end the pass.
void ReportRefusal(const absl::Status& refusal, absl::string_view reason, const api::Key& about,
                   api::Client& client);

// Returns `ended` as it is, and tells people where such a refusal ended the pass.
api::PassResult ReportRefusal(api::PassResult ended, const api::Key& resource, api::Client& client);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_REFUSAL_H_

// Processes the result of a History operation, which reads the database's revision table. The
// result can lead to a plan, block the migration or settle an unresolved run.
//
// History takes no Lease, so its result may be stale. This cannot cause SQL to run twice, because
// each Apply checks its sequence again under the database's own lock.
//
// See: read-history-without-the-realm, classify-the-history, record-the-history,
// read-again-at-the-interval, history-recorded, copy-removed, migration-plan-created,
// migration-plan-recorded, lifecycle/rules/history_verdict.h.

#ifndef LIFECYCLE_MIGRATION_HISTORY_H_
#define LIFECYCLE_MIGRATION_HISTORY_H_

#include <string>

#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Returns the reason why `payload` is not a valid result for the claim, or an empty string if it is
// valid.
std::string RefuseHistory(const api::FramePayload& payload, const Pass& pass);

// Stores a valid History result, retires the claim, publishes a plan if one is needed, and ends the
// pass (record-the-history). `job` is the claim's finished Job.
api::PassResult AccountHistory(const api::Stored<api::Job>& job, const api::FramePayload& payload,
                               Pass& pass);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_HISTORY_H_

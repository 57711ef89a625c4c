// Converts a migration Apply's result frame or termination summary into a recorded outcome.
//
// A summary is converted to a partial frame and handled by the same code, so it can never establish
// more than the frame would.
//
// See: read-a-migration-run, fall-back-to-the-summary, outcome-names-the-right-database,
// summary-never-overstates, lifecycle/api/frame.proto, lifecycle/rules/settle_rule.h.

#ifndef LIFECYCLE_MIGRATION_RUN_REPORT_H_
#define LIFECYCLE_MIGRATION_RUN_REPORT_H_

#include <string>

#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/migration/pass.h"

namespace lifecycle::migration {

// Records the outcome in the valid `payload`, retires the claim and ends the pass. `note` is
// appended to the status message. The Job's exit status is ignored.
api::PassResult SettleRun(const api::Stored<api::Job>& job, const api::FramePayload& payload,
                          absl::string_view note, Pass& pass);

// Converts a summary to a partial frame. The summary has only the first and last applied version,
// so versions are listed only if at most two were applied.
api::FramePayload PayloadOf(const api::TerminationSummary& summary);
// Describes the range of applied versions if there are more than two. Otherwise returns an empty
// string.
std::string RangeOf(const api::TerminationSummary& summary);

}  // namespace lifecycle::migration

#endif  // LIFECYCLE_MIGRATION_RUN_REPORT_H_

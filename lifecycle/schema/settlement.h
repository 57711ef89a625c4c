// Processes the results of a proof: first an Observe, then a Plan that clears the pending
// observation.
//
// A database that matches the desired schema does not prove that this Apply changed it.
// status.applied is therefore set only if the Apply reported success and its Lease was never lost.
//
// See: accept-the-proofs-reading, settle-the-proof, schema-reading-recorded, schema-plan-created,
// plan-chunk-created, plan-made-ready, proof-settled, result-ends-its-claim,
// evidence-or-a-person-settles, only-success-is-credited.

#ifndef LIFECYCLE_SCHEMA_SETTLEMENT_H_
#define LIFECYCLE_SCHEMA_SETTLEMENT_H_

#include <optional>

#include "absl/strings/string_view.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Processes the result of a proof's Observe or Plan and ends the pass (accept-the-proofs-reading,
// settle-the-proof). The claim must serve the outstanding proof.
PassResult AcceptProofReading(Pass& pass, api::Stored<api::Job>& job,
                              const api::FramePayload& frame);

// Returns whether a user's annotation names the Apply of the pending proof. Requires a proof.
bool UserSettledProof(const Pass& pass);

// Ends the proof without a reading or attribution, releases the realm and restarts the readings
// (accept-a-users-settlement). Requires that there is no claim and that the Apply cannot run.
PassResult WaiveProof(Pass& pass);

// Sets DatabaseReachable to True in `next`. The result of each Observe and Plan needs this, because
// a failed earlier attempt has set the condition to False.
void ShowDatabaseReached(Pass& pass, api::PtahSchemaStatus& next);

// Sets the plan, phase and conditions in `next` from a Plan result. If `plan` is nullopt, sets
// InSync with `in_sync_reason`.
void ShowPlanResult(Pass& pass, std::optional<api::PlanRecord> plan,
                    absl::string_view in_sync_reason, api::PtahSchemaStatus& next);

// Sets ApprovalRequired and Ready to False in `next`, for a Blocked schema.
void CloseApproval(Pass& pass, absl::string_view reason, absl::string_view why,
                   api::PtahSchemaStatus& next);

// Clears the plan and sets Blocked in `next`, for a Plan that would change a protected table
// (check-a-reading).
void ShowRefusedPlan(Pass& pass, const api::FrameError& refusal, api::PtahSchemaStatus& next);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_SETTLEMENT_H_

// Validates and stores the results of a PtahSchema's read-only operations. One status patch stores
// the result and clears the claim.
//
// See: check-a-reading, record-a-reading, schema-reading-recorded, schema-plan-recorded,
// docs/lifecycle/overview.md#passes.

#ifndef LIFECYCLE_SCHEMA_RESULTS_H_
#define LIFECYCLE_SCHEMA_RESULTS_H_

#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/frame.pb.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Returns true if the frame's error is a definite result and no failure: verification refused
// the artifact, the plan touches a protected table, or a proof's artifact no longer exists.
bool IsAccountedRefusal(const Pass& pass, const api::FramePayload& frame);

// Validates `frame` against the read-only claim and stores the result, or gives up the claim on a
// mismatch (resolve-the-source-again). `frame` must come from the claim's Job, and have no error
// other than an IsAccountedRefusal. Ends the pass.
PassResult AcceptReading(Pass& pass, api::Stored<api::Job>& job, const api::FramePayload& frame);

// Builds status.target from an accepted Observe result.
api::TargetRecord TargetRecordOf(const Pass& pass, const api::FramePayload& frame, int64_t now_ms);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_RESULTS_H_

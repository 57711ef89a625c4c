// Preconditions for a new PtahSchema claim: a supported engine, valid exclusions, an unchanged
// verification policy and access to the realm.
//
// Each function returns nullopt to continue, or updates status and returns a result that ends the
// pass. They run only when there is no claim or proof, so they cannot interrupt either.
//
// See: refuse-an-unsupported-engine, refuse-an-invalid-exclude, notice-a-moved-policy,
// wait-in-a-refused-realm, show-the-realms-refusal, approval-marked-stale, failure-shown,
// waiting-shown, contested-realm-starts-nothing, no-grant-no-job.

#ifndef LIFECYCLE_SCHEMA_GATES_H_
#define LIFECYCLE_SCHEMA_GATES_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// Blocks a schema with an unsupported engine, which stops new approvals. Later passes mark its
// approvals Stale and drop the plan, one write per pass (refuse-an-unsupported-engine).
dispatch::StepResult GateEngine(Pass& pass);

// Sets phase Failed if spec.policy.exclude has an invalid pattern, and requeues after the retry
// delay (refuse-an-invalid-exclude).
dispatch::StepResult GateExclusions(Pass& pass);

// Forces reverification if the verification policy was deleted, replaced or changed
// (notice-a-moved-policy).
dispatch::StepResult GatePolicy(Pass& pass);

// Blocks the schema until the next recheck if the realm census refuses it (wait-in-a-refused-realm,
// show-the-realms-refusal).
dispatch::StepResult GateCensus(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_GATES_H_

// The gates between what a schema owes and its next ordinary claim: engine, exclusions, policy,
// realm.
//
// Each lets the pass go on, or ends it with its refusal written. None is asked while a claim or a
// proof is open, so none can lose one.
//
// See: refuse-an-unsupported-engine, refuse-an-invalid-exclude, notice-a-moved-policy,
// wait-in-a-refused-realm, show-the-realms-refusal, approval-marked-stale, failure-shown,
// waiting-shown, contested-realm-starts-nothing, no-grant-no-job.

#ifndef LIFECYCLE_SCHEMA_GATES_H_
#define LIFECYCLE_SCHEMA_GATES_H_

#include "lifecycle/dispatch/claim_holder.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

// refuse-an-unsupported-engine. An unsupported engine is shown Blocked first, which closes
// approval; then, one write a pass, its approvals go stale and its plan goes.
dispatch::StepResult GateEngine(Pass& pass);

// refuse-an-invalid-exclude. An exclusion that cannot be understood is a failure, tried again after
// the retry delay.
dispatch::StepResult GateExclusions(Pass& pass);

// notice-a-moved-policy. The artifact was verified under a policy object that is gone, replaced or
// changed.
dispatch::StepResult GatePolicy(Pass& pass);

// wait-in-a-refused-realm, show-the-realms-refusal. A realm that does not admit the schema
// blocks it until the refusal is looked at again.
dispatch::StepResult GateCensus(Pass& pass);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_GATES_H_

// Persistent rejections: faults in which the API server keeps rejecting manager writes until an
// administrator intervenes.
//
// A policy, missing RBAC permission, quota or third-party webhook rejects one combination of verb,
// kind and subresource. An overloaded server rejects all writes. A rejection starts at a request
// that a pass sends (model/passes/pass.h). Reads and other clients are unaffected.
//
// See: report-a-refusal, docs/internals/design.md#simulator-simplifications.

#ifndef SIM_USERS_REJECTIONS_H_
#define SIM_USERS_REJECTIONS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "lifecycle/api/env.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace sim {

// Starts rejecting writes with the verb, kind and subresource of `request`, or all writes if
// `everything`. `refusal` is an index into RecordedRefusals().
void BeginRejection(World& world, const lifecycle::api::Request& request, bool everything,
                    uint8_t refusal);

// Returns the rejection that matches `request`, or nullptr.
const PersistentRejection* RejectionOf(const World& world, const lifecycle::api::Request& request);

// Returns the error response, which guarantees that nothing was stored.
lifecycle::api::Response ResponseOf(const PersistentRejection& rejection,
                                    const lifecycle::api::Request& request);

// Returns a description such as "create Job" or "every write".
std::string DescribeRejection(const PersistentRejection& rejection);

// List and apply Act::kLift, which ends all rejections.
void OfferLift(const World& world, std::vector<WorldStep>& steps);
void TakeLift(World& world);

}  // namespace sim

#endif  // SIM_USERS_REJECTIONS_H_

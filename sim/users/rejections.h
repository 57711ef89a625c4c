// Refusals that last: what the API server takes from no manager until somebody lifts that.
//
// A cluster policy forbids a write, a right is missing, a quota is full, a webhook of somebody
// else's denies: then every later request of the same verb and kind meets the same answer. Or a
// server sheds load, and no write at all gets through. Which requests can meet that is not listed
// anywhere: a ban begins with one that a pass has sent (model/passes/pass.h). Reads go on, and so
// does whoever is no manager.
//
// See: report-a-refusal, docs/internals/decisions.md#the-world.

#ifndef SIM_USERS_REJECTIONS_H_
#define SIM_USERS_REJECTIONS_H_

#include <string>
#include <vector>

#include "lifecycle/api/env.h"
#include "sim/state/step.h"
#include "sim/state/world.h"

namespace sim {

// From now on no manager's request like this one is taken; or none at all, with `everything`.
void BeginRejection(World& world, const lifecycle::api::Request& request, bool everything);

// Returns the ban that the request meets; nullptr when there is none.
const PersistentRejection* RejectionOf(const World& world, const lifecycle::api::Request& request);

// What the API server answers where the ban is met. It proves that nothing was stored.
lifecycle::api::Response ResponseOf(const PersistentRejection& rejection,
                                    const lifecycle::api::Request& request);

// "create jobs".
std::string DescribeRejection(const PersistentRejection& rejection);

// Offers and takes kPerson of kLift.
void OfferLift(const World& world, std::vector<WorldStep>& steps);
void TakeLift(World& world);

}  // namespace sim

#endif  // SIM_USERS_REJECTIONS_H_

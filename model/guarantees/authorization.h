// Derives the grounds for an Apply from the stored policy, plan and approval, and the ground truth.

#ifndef MODEL_GUARANTEES_AUTHORIZATION_H_
#define MODEL_GUARANTEES_AUTHORIZATION_H_

#include <string>

#include "model/catalog/objects.h"
#include "model/guarantees/facts.h"
#include "sim/state/world.h"

namespace model::guarantees {

// `resource` is that of `apply`, and must not be empty.
Authorization AuthorizationOf(const sim::World& world, const ResourceView& resource,
                              const sim::OperationTruth& apply);

// Whether the files that a migration's `apply` has run are not the first files of its plan, in
// order. False for a schema, whose executor runs only a text with the plan's digest, and once the
// plan is gone.
bool HasLeftItsPlan(const sim::World& world, const sim::OperationTruth& apply);

// Returns why the policy forbids the resource's plan, given whether it is `approved`, or an empty
// string if it may run.
std::string NotPermitted(const sim::World& world, const ResourceView& resource, bool approved);

// Whether the status says that an Apply of its artifact has succeeded in its database, and that no
// reading has confirmed it (hold-back-a-repeated-apply).
bool HasUnconfirmedSuccess(const ResourceView& resource);

// Whether the plan's artifact passed its latest verification under the plan's policy.
bool IsVerified(const sim::World& world, const lifecycle::api::PtahSchemaPlanSpec& plan);
bool IsVerified(const sim::World& world, const lifecycle::api::PtahMigrationPlanSpec& plan);

// Returns why the verification policy is no longer the one with this UID and digest, or an empty
// string.
std::string PolicyMoved(const sim::World& world, const std::string& space,
                        const lifecycle::api::ConfigMapKeySelector& selector,
                        const std::string& uid, const std::string& digest);

// Whether the spec has changed since the plan was recorded in status. False for the write that
// records it, which the ground truth does not include yet.
bool IsForAnotherSpec(const sim::World& world, const ResourceView& view, const std::string& plan);

// Whether a distinct approver is required and the approver is one of the migration's authors.
bool IsSelfApproved(const sim::World& world, const lifecycle::api::PtahMigration& migration,
                    const lifecycle::api::PtahMigrationApproval& approval);

}  // namespace model::guarantees

#endif  // MODEL_GUARANTEES_AUTHORIZATION_H_

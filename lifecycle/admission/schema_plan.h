// Validates the manager's creation of schema plans, their chunks and their projections (ConfigMap
// copies of the chunks that an Apply Pod mounts). A non-OK status rejects the write and explains
// why.
//
// See: only-the-authorized-plan, projection-is-exactly-its-plan,
// docs/lifecycle/objects.md#plans-of-a-schema, docs/lifecycle/objects.md#controller-write-webhook.

#ifndef LIFECYCLE_ADMISSION_SCHEMA_PLAN_H_
#define LIFECYCLE_ADMISSION_SCHEMA_PLAN_H_

#include <memory>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/schema.pb.h"

namespace lifecycle::admission {

// Returns OK if `plan` is well formed, names this manager, matches the schema's status, and comes
// from the succeeded Job of its active Plan claim.
absl::Status ReviewSchemaPlan(const api::PtahSchemaPlan& plan, const api::DirectReader& reader,
                              const api::Configuration& configuration);

// Returns OK if the owning plan lists the chunk's name, size and digest. Any manager release may
// create it, so that an interrupted publication can be finished.
absl::Status ReviewChunk(const api::PtahSchemaPlanChunk& chunk, const api::DirectReader& reader);

// Returns OK if `projection` matches a chunk of the plan of an undispatched Apply claim.
absl::Status ReviewProjection(const api::ConfigMap& projection, const api::DirectReader& reader);

// Returns the plan named by status.plan. Errors: PermissionDenied if it is outdated, or if it, a
// chunk or a projection is missing or does not match.
absl::StatusOr<std::shared_ptr<const api::PtahSchemaPlan>> ReadProjectedPlan(
    const api::PtahSchema& schema, const api::DirectReader& reader);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_SCHEMA_PLAN_H_

// Copies a plan's chunks into immutable ConfigMaps (projections) that the Apply Pod mounts.
//
// The Pod has no Kubernetes credentials and cannot mount a custom resource. Each ConfigMap has its
// chunk's name and is owned by the plan. An existing ConfigMap must match; otherwise there is a
// conflict that retrying cannot resolve.
//
// See: stage-the-plan, plan-projected, projection-is-exactly-its-plan,
// docs/lifecycle/objects.md#projection.

#ifndef LIFECYCLE_SCHEMA_PROJECTION_H_
#define LIFECYCLE_SCHEMA_PROJECTION_H_

#include <vector>

#include "absl/status/statusor.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/schema/pass.h"
#include "lifecycle/schema/plan_object.h"

namespace lifecycle::schema {

// Returns the ConfigMap for one verified chunk.
api::ConfigMap ProjectionOf(const api::PtahSchema& schema, const api::PtahSchemaPlan& plan,
                            const api::PtahSchemaPlanChunk& chunk);

// Returns whether a stored ConfigMap may be mounted as `expected`. It compares the owner, the
// operator's labels, the immutability and the data, so other tools may add labels and annotations.
// The manager and the admission of its Job must agree on this, or the create is refused forever.
bool IsProjection(const api::ConfigMap& stored, const api::ConfigMap& expected);

enum class Staged { kAll, kConflict };

// Creates missing projections in index order and verifies existing ones. Returns kConflict if one
// differs. Propagates API errors other than AlreadyExists.
absl::StatusOr<Staged> StageProjections(Pass& pass, const api::PtahSchemaPlan& plan,
                                        const std::vector<StoredChunk>& chunks);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_PROJECTION_H_

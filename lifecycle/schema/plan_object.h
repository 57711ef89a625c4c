// Reads a published PtahSchemaPlan and checks that it still matches the schema.
//
// All reads are uncached. The plan, its chunks and the verification policy are compared by both UID
// and digest, so a plan recreated under the same name counts as a different plan.
//
// See: drop-an-outdated-plan, drop-a-plan-of-another-policy, authorize-the-claim,
// only-the-authorized-plan, lifecycle/api/schema.proto, docs/lifecycle/objects.md#ptahschemaplan,
// docs/lifecycle/objects.md#verification-policy.

#ifndef LIFECYCLE_SCHEMA_PLAN_OBJECT_H_
#define LIFECYCLE_SCHEMA_PLAN_OBJECT_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/schema/inputs.h"
#include "lifecycle/schema/pass.h"

namespace lifecycle::schema {

inline constexpr int64_t kPlanContractVersion = 3;

using StoredPlan = api::Stored<api::PtahSchemaPlan>;
using StoredChunk = api::Stored<api::PtahSchemaPlanChunk>;

// Returns the plan's fingerprint. It excludes the publishing manager's identity, so different
// managers publish the same plan under the same name.
std::string PlanFingerprint(const api::PtahSchemaPlanSpec& plan);

// Returns the status.plan record for `plan`, without an approval.
api::PlanRecord RecordOf(const api::PtahSchemaPlan& plan);

// Returns true if every chunk is published and the plan's Ready condition is True.
bool StorageReady(const api::PtahSchemaPlan& plan);

// Returns true if `plan` is the object in status.plan, is Ready, is not being deleted, and still
// matches the schema's spec and status (drop-an-outdated-plan).
bool PlanIsCurrent(const api::PtahSchema& schema, const api::PtahSchemaPlan& plan);

// Reads the plan named in status.plan. Returns nullopt for NotFound and propagates other errors.
absl::StatusOr<std::optional<StoredPlan>> ReadPlan(Pass& pass);

// Reads the verification policy named in the spec. Returns nullopt if the ConfigMap or its key is
// missing, and propagates other errors.
absl::StatusOr<std::optional<PolicyIdentity>> ReadPolicy(Pass& pass);

// Returns true if `policy` exists and has the UID and digest recorded in `plan`.
bool PolicyBinds(const std::optional<PolicyIdentity>& policy, const api::PlanRecord& plan);

// Reads and verifies the plan's chunks (authorize-the-claim). Returns nullopt if a chunk is
// missing, replaced or changed, or the parsed content contradicts the plan's spec. Propagates other
// API errors.
absl::StatusOr<std::optional<std::vector<StoredChunk>>> ReadVerifiedChunks(
    Pass& pass, const api::PtahSchemaPlan& plan);

}  // namespace lifecycle::schema

#endif  // LIFECYCLE_SCHEMA_PLAN_OBJECT_H_

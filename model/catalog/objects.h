// Queries on stored API objects, shared by write classification and the property checks.

#ifndef MODEL_CATALOG_OBJECTS_H_
#define MODEL_CATALOG_OBJECTS_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/state/lease_watch.h"
#include "sim/state/world.h"

namespace model {

// Whether two messages of one type are equal, field by field.
bool SameMessage(const google::protobuf::Message& a, const google::protobuf::Message& b);

// Whether the list holds a condition of this type whose status is True.
template <class Conditions>
bool IsTrue(const Conditions& conditions, absl::string_view type) {
  for (const auto& condition : conditions) {
    if (absl::string_view(condition.type()) == type) return condition.status() == "True";
  }
  return false;
}

// A uniform, non-owning view of a PtahSchema or PtahMigration. In an empty view every pointer is
// null.
struct ResourceView {
  sim::Family family = sim::Family::kSchema;
  sim::Handle object = nullptr;
  const lifecycle::api::Key* key = nullptr;
  const lifecycle::api::ObjectMeta* meta = nullptr;
  const lifecycle::api::ActiveOperation* claim = nullptr;       // Null: no claim.
  const lifecycle::api::PendingLockRelease* release = nullptr;  // Null: no release is pending.
  const lifecycle::api::PendingObservation* proof = nullptr;    // Schema only.
  const lifecycle::api::UnresolvedRun* unresolved = nullptr;    // Migration only.
  const lifecycle::api::PtahSchema* schema = nullptr;
  const lifecycle::api::PtahMigration* migration = nullptr;
  const std::string* phase = nullptr;
};

// Returns a view of `object`; an empty view if it is null or of another kind.
ResourceView ViewOf(sim::Handle object);

// Whether the claim may have dispatched.
inline bool MayHaveDispatched(const lifecycle::api::ActiveOperation& claim) {
  return claim.dispatch_started() || !claim.job_uid().empty();
}

inline bool IsApply(const lifecycle::api::ActiveOperation& claim) {
  return claim.type() == "Apply";
}

// The Lease of a realm, or null.
const lifecycle::api::Lease* LeaseOf(const sim::World& world,
                                     absl::string_view coordination_digest);
using sim::EpochOf;

// Returns an empty string if the ground truth shows that `job` was created for `operation` and is
// unmodified. Otherwise returns the reason.
std::string WhyNotAsMade(const sim::OperationTruth& operation, const lifecycle::api::Job& job);
// Applies WhyNotAsMade() to the Job with `job_uid` and the stored claim of `resource`.
std::string WhyNotJobOfClaim(const sim::World& world, const lifecycle::api::Key& resource,
                             absl::string_view job_uid);

// Returns why the acknowledgment named in `resolved` cannot settle the unresolved run of `before`,
// or an empty string if it can (acknowledgment-names-its-run).
std::string WhyNotAcknowledged(const sim::World& world, const lifecycle::api::PtahMigration& before,
                               const lifecycle::api::ResolvedRun& resolved);

// Whether `object` is a ConfigMap that a schema's plan owns. False for null.
bool IsProjection(sim::Handle object);

// Whether the Job has a true Complete or Failed condition.
bool IsTerminal(const lifecycle::api::Job& job);

}  // namespace model

#endif  // MODEL_CATALOG_OBJECTS_H_

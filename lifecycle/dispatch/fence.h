// Prevents a manager from acting on state written by a newer version.
//
// A manager must make no write for a resource whose state it cannot interpret, not even a Lease
// release. Every pass therefore checks the state version after each uncached read of the resource.
// All stored objects are also checked at startup and before CRD updates, so that an incompatible
// rollout fails while the current release is still running.
//
// See: refuse-newer-state, fence-first, newer-state-is-untouched, lifecycle/rules/version_fence.h.

#ifndef LIFECYCLE_DISPATCH_FENCE_H_
#define LIFECYCLE_DISPATCH_FENCE_H_

#include <cstdint>
#include <set>

#include "absl/status/status.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::dispatch {

// Returns OK if the controllerStateVersion of each fenced record is between 0 and `supported`,
// ignoring absent records. Otherwise returns FailedPrecondition, naming the object and version.
absl::Status StateSupported(const api::PtahSchema& schema, int64_t supported);
absl::Status StateSupported(const api::PtahMigration& migration, int64_t supported);
absl::Status StateSupported(const api::PtahSchemaPlan& plan, int64_t supported);
absl::Status StateSupported(const api::PtahMigrationPlan& plan, int64_t supported);

// Calls StateSupported with this manager's version and logs refuse-newer-state on failure. The
// caller must then end the pass without writing.
template <class Resource>
absl::Status FencePass(const Resource& resource, const Context& context) {
  absl::Status supported = StateSupported(resource, context.configuration.controller_state_version);
  if (!supported.ok()) context.client.Journal("refuse-newer-state");
  return supported;
}

// Calls StateSupported on all objects of the four kinds above in all namespaces, using uncached
// lists. Skips the kinds in `undefined`, whose CRDs are not installed. Returns the first
// FailedPrecondition or API error.
absl::Status CheckStoredState(api::Client& client, int64_t supported,
                              const std::set<api::Kind>& undefined = {});

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_FENCE_H_

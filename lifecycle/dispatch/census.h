// The realm census checks whether a resource may use its database, given the PtahRealm and the
// other resources that target it.
//
// It runs on cached objects of both families before each new claim, and refuses resources that
// share a database without all opting in. It is not a lock: resources created at the same time may
// miss each other, and suspended or deleting resources are not counted although their Apply may
// still run. The Lease provides mutual exclusion in those cases.
//
// See: take-the-census-late, count-the-claimants, refuse-a-contested-realm,
// show-the-realms-refusal, follow-a-grant, take-the-census-from-the-cache, wait-in-a-refused-realm,
// leave-the-census-when-suspended, lifecycle/rules/realm_census.h.

#ifndef LIFECYCLE_DISPATCH_CENSUS_H_
#define LIFECYCLE_DISPATCH_CENSUS_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/dispatch/conditions.h"
#include "lifecycle/dispatch/context.h"

namespace lifecycle::dispatch {

// The resource being reconciled. It must be neither suspended nor being deleted.
struct Claimant {
  const api::ObjectMeta& metadata;
  const api::TargetSpec& target;
  int64_t now_ms = 0;
  int64_t interval_ms = 0;         // The refresh interval, after defaulting.
  int64_t stored_deadline_ms = 0;  // status.nextReconciliationTime; 0 when there is none.
  const Conditions& conditions;    // Used only for logging.
};

// Returns the Claimant for a PtahSchema or PtahMigration pass.
template <class Pass>
Claimant ClaimantOf(Pass& pass) {
  return {.metadata = pass.metadata(),
          .target = pass.spec().target(),
          .now_ms = pass.NowMs(),
          .interval_ms = pass.IntervalMs(),
          .stored_deadline_ms = pass.status().next_reconciliation_time_ms(),
          .conditions = pass.status().conditions()};
}

struct CensusRefusal {
  std::string reason;  // api::reason::kRealmNotAuthorized or kRealmConflict.
  std::string message;
  // The wall-clock time of the next check (show-the-realms-refusal). It stays the same until it is
  // reached, so that repeating a refusal causes no status write.
  int64_t recheck_at_ms = 0;
};

// Returns the coordination digest that identifies the target's realm and its Lease
// (count-the-claimants).
std::string RealmDigest(const api::ObjectMeta& metadata, const api::TargetSpec& target);

// Returns nullopt if the claimant is admitted, or else the refusal. Fails if a cache read fails;
// the caller must not make a claim then.
absl::StatusOr<std::optional<CensusRefusal>> TakeCensus(const Claimant& claimant,
                                                        const Context& context);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_CENSUS_H_

// ClaimHolder gives shared code access to the claim of a PtahSchema or PtahMigration.
//
// An implementation holds the resource in memory and replaces it with the server's response after
// each write, so later steps of the pass see the stored state.
//
// See: refuse-a-second-dispatch, take-the-realm.

#ifndef LIFECYCLE_DISPATCH_CLAIM_HOLDER_H_
#define LIFECYCLE_DISPATCH_CLAIM_HOLDER_H_

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/reconcile.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/rules/lease_rule.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::dispatch {

// The result of one step of a pass: nullopt to continue, or the PassResult that ends the pass.
using StepResult = std::optional<api::PassResult>;

using ClaimEdit = absl::FunctionRef<void(api::ActiveOperation&)>;

class ClaimHolder {
 public:
  virtual ~ClaimHolder() = default;

  virtual rules::Family family() const = 0;
  virtual const api::ObjectMeta& metadata() const = 0;
  // Returns status.activeOperation as last stored. Requires an active claim.
  virtual const api::ActiveOperation& claim() const = 0;
  // Returns status.executionBinding.
  virtual const api::ExecutionBinding& binding() const = 0;
  // Returns status.plan of a PtahSchema. Null for a PtahMigration, whose claim has a planRef.
  virtual const api::PlanRecord* plan_record() const { return nullptr; }

  // Returns status.pendingObservation, or null if unset. Always null for a PtahMigration.
  virtual const api::PendingObservation* proof() const { return nullptr; }

  // Applies `edit` to the claim in one status patch. `site` identifies the caller in reports. On an
  // API error, returns it and leaves the in-memory resource unchanged.
  virtual absl::Status WriteClaim(ClaimEdit edit, api::Site site = api::Site::Here()) = 0;

  // Stores `epoch` in the claim, and sets leaseContinuityLost if `use.latch` is true
  // (lease-epoch-recorded, lease-loss-recorded). PtahSchema also updates its pending proof in the
  // same patch (renew-the-proofs-realm). Errors are as for WriteClaim.
  virtual absl::Status WriteLeaseEpoch(const std::string& epoch, const rules::LeaseUse& use,
                                       api::Site site = api::Site::Here()) {
    return WriteClaim(
        [&](api::ActiveOperation& claim) {
          claim.set_lease_epoch(epoch);
          if (use.latch) claim.set_lease_continuity_lost(true);
        },
        site);
  }

  // Sets or removes the condition WaitingForLease in one status patch, unless it is up to date
  // (report-a-wait-for-the-lease). Errors are as for WriteClaim.
  virtual absl::Status ShowLeaseWait(bool waiting) = 0;

  // Returns the resource's kind, namespace and name.
  api::Key ResourceKey() const {
    return {family() == rules::Family::kSchema ? api::Kind::kPtahSchema : api::Kind::kPtahMigration,
            metadata().namespace_(), metadata().name()};
  }
  bool proof_outstanding() const { return proof() != nullptr; }
  const rules::OperationTraits& operation() const {
    return rules::OperationOf(family(), claim().type());
  }
  // Returns whether the claim needs the realm's Lease.
  bool HoldsRealm() const { return operation().HoldsRealm(proof_outstanding()); }
  // Returns whether the claim is part of the proof that follows an Apply.
  bool ServesProof() const { return operation().ServesOutstandingProof(proof_outstanding()); }
};

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_CLAIM_HOLDER_H_

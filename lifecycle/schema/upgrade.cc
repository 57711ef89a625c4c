#include "lifecycle/schema/upgrade.h"

#include "lifecycle/dispatch/unconfirmed_apply.h"

namespace lifecycle::schema {

absl::Status UpgradeStatus(Pass& pass) {
  if (pass.proof() == nullptr || pass.proof()->failure().empty()) return absl::OkStatus();
  if (!pass.status().unconfirmed_apply().failure().empty()) return absl::OkStatus();
  // The proof keeps its copy, because the fingerprint of a running reading covers it.
  return pass.WriteStatus([](api::PtahSchemaStatus& next) {
    const api::PendingObservation& proof = next.pending_observation();
    api::ActiveOperation apply;
    *apply.mutable_source() = proof.source();
    apply.set_target_identity_digest(proof.plan().target_identity_digest());
    dispatch::NoteFailure(apply, proof.failure(), *next.mutable_unconfirmed_apply());
  });
}

}  // namespace lifecycle::schema

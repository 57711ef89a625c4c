#include "lifecycle/api/retirement.h"

#include "absl/algorithm/container.h"
#include "lifecycle/api/names.h"

namespace lifecycle::api {

bool HasRetirement(const PtahSchemaStatus& status) {
  if (status.has_pending_binding_retirement()) return true;
  return status.has_pending_observation() &&
         absl::c_any_of(status.conditions(), [](const Condition& condition) {
           return condition.type() == condition::kReady && IsRetirementReason(condition.reason());
         });
}

PendingBindingRetirement RetirementOf(const PtahSchemaStatus& status) {
  if (status.has_pending_binding_retirement() || !HasRetirement(status)) {
    return status.pending_binding_retirement();
  }
  const PendingObservation& proof = status.pending_observation();
  PendingBindingRetirement record;
  record.set_retired_epoch(proof.plan().execution_binding_id());
  record.mutable_job()->set_operation(operation::kApply);
  record.mutable_job()->set_name(proof.apply_job_name());
  record.mutable_job()->set_uid(proof.apply_job_uid());
  return record;
}

}  // namespace lifecycle::api

// Reads what a schema still has to clean up after its execution binding was rotated.
//
// The `older` design has no status.pendingBindingRetirement. The reason of its Ready condition
// shows instead that the Job of the pending observation belongs to a retired binding. No other
// design writes these reasons.
//
// See: docs/gate/designs.md#retirement-by-condition-reasons.

#ifndef LIFECYCLE_API_RETIREMENT_H_
#define LIFECYCLE_API_RETIREMENT_H_

#include "absl/strings/string_view.h"
#include "lifecycle/api/schema.pb.h"

namespace lifecycle::api {

// The rotation retired a running Apply, or found an unknown outcome of the old epoch.
inline constexpr char kPredecessorApplyRetirementPending[] = "PredecessorApplyRetirementPending";
inline constexpr char kExecutionBindingCleanupPending[] = "ExecutionBindingCleanupPending";

inline bool IsRetirementReason(absl::string_view reason) {
  return reason == kPredecessorApplyRetirementPending || reason == kExecutionBindingCleanupPending;
}

// Returns true if there is a retirement record, or a reason that stands for one.
bool HasRetirement(const PtahSchemaStatus& status);

// Returns the retirement record, or the one that a reason stands for. Empty if there is neither.
PendingBindingRetirement RetirementOf(const PtahSchemaStatus& status);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_RETIREMENT_H_

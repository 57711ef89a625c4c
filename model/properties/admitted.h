// Recognizes the windows that a design admits (model/passes/contract.h) by their cause.
//
// A check consults these functions for one clause about one write. A match is reported as a reached
// goal instead of a violation. Every other clause still applies, and the search continues.
//
// See: docs/gate/designs.md#admitted-windows.

#ifndef MODEL_PROPERTIES_ADMITTED_H_
#define MODEL_PROPERTIES_ADMITTED_H_

#include <optional>

#include "model/passes/check_context.h"
#include "model/passes/contract.h"
#include "model/properties/findings.h"

namespace model {

// Returns the number of the goal "window NAME".
uint32_t GoalOf(AdmittedWindow window);

// Returns whether the design admits `window`, and if so reports it as reached by this write.
bool Admit(std::optional<AdmittedWindow> window, const CheckContext& context, Findings& findings);

// Returns the window in which the write records an unknown outcome for an Apply that has no Job, or
// nullopt if it has one.
std::optional<AdmittedWindow> CreateWindowOf(const CheckContext& context);

// Returns the window that opens if the change from `before` to `after` stages no release, or
// nullopt unless it retires a migration's claim.
std::optional<AdmittedWindow> ReleaseWindowOf(const ResourceView& before,
                                              const ResourceView& after);

// Returns the window that opens if `resource` loses its finalizer while `apply` can run, or nullopt
// unless its status was lost, or it is a migration that retired the claim with an unknown outcome.
std::optional<AdmittedWindow> FinalizerWindowOf(const ResourceView& resource,
                                                const sim::OperationTruth& apply);

// Whether the design allows this Lease release without a pendingLockRelease: the same pass has
// already retired the migration claim that held the Lease.
bool IsAdmittedRelease(const SentWrite& release);

}  // namespace model

#endif  // MODEL_PROPERTIES_ADMITTED_H_

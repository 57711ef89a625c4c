// Runs the watches and the entry points of lifecycle/entries.h.

#ifndef OPERATOR_MANAGER_CONTROLLERS_H_
#define OPERATOR_MANAGER_CONTROLLERS_H_

#include "absl/status/status.h"
#include "operator/manager/process.h"

namespace ptah::manager {

// Errors: InvalidArgument if an entry point is on that this manager cannot run.
absl::Status CheckEntries(const api::Configuration& configuration);

// Reconciles until `process.stop` is set, and then lets the running passes finish. After 20 s, sets
// `process.abort` to end them.
void RunControllers(Process& process);

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_CONTROLLERS_H_

// Runs the watches and one worker for each family.

#ifndef OPERATOR_MANAGER_CONTROLLERS_H_
#define OPERATOR_MANAGER_CONTROLLERS_H_

#include "operator/manager/process.h"

namespace ptah::manager {

// Reconciles until `process.stop` is set, and then lets the running passes finish. After 20 s, sets
// `process.abort` to end them.
void RunControllers(Process& process);

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_CONTROLLERS_H_

// The manager process: start-up checks, servers, leader election and shutdown.
//
// See: docs/operator.md#the-manager.

#ifndef OPERATOR_MANAGER_MANAGER_H_
#define OPERATOR_MANAGER_MANAGER_H_

#include "lifecycle/dispatch/design.h"

namespace ptah::manager {

// Runs until SIGTERM, SIGINT or the loss of leadership, and returns the exit code. Call it before
// starting any thread.
int Main(int argc, char** argv, const lifecycle::dispatch::Design& design);

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_MANAGER_H_

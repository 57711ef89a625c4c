// Adapts Ptah's runner (sim/ptah/runner.h) to the simulated kubelet.

#ifndef SIM_PTAH_RUNNER_PROCESS_H_
#define SIM_PTAH_RUNNER_PROCESS_H_

#include "sim/kube/container_process.h"

namespace sim {

// Returns the process that runs in every executor container. It is stateless and never destroyed.
const ContainerProcess& RunnerProcess();

}  // namespace sim

#endif  // SIM_PTAH_RUNNER_PROCESS_H_

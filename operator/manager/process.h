// The state that all threads of a manager share.

#ifndef OPERATOR_MANAGER_PROCESS_H_
#define OPERATOR_MANAGER_PROCESS_H_

#include <optional>

#include "lifecycle/dispatch/design.h"
#include "operator/kube/credentials.h"
#include "operator/kube/latch.h"
#include "operator/manager/metrics.h"
#include "operator/manager/options.h"
#include "operator/runtime/cache.h"
#include "operator/runtime/leader_election.h"

namespace ptah::manager {

struct Process {
  const Options& options;
  const kube::Credentials& credentials;
  const lifecycle::dispatch::Design& design;
  kube::Latch& stop;       // Ends the watches; no new pass starts.
  kube::Latch abort = {};  // Fails the requests of running passes.
  Metrics metrics = Metrics();
  runtime::Cache cache = {};
  std::optional<runtime::LeaderElection> election = {};
};

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_PROCESS_H_

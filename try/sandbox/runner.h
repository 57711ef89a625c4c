// The interface through which the search and the oracle execute runs. WorkerPool implements it.

#ifndef TRY_SANDBOX_RUNNER_H_
#define TRY_SANDBOX_RUNNER_H_

#include <cstdint>

#include "try/sandbox/run.h"

namespace try_ {

class Runner {
 public:
  virtual ~Runner() = default;

  // Queues a run that will probably be needed, without blocking. Lower `priority` values run first.
  virtual void Prefetch(const RunRequest& request, uint32_t priority) = 0;

  // Blocks until the run is complete, or returns its cached result. The runner owns the record.
  // Returns null if interrupted.
  virtual const RunRecord* Run(const RunRequest& request) = 0;
};

}  // namespace try_

#endif  // TRY_SANDBOX_RUNNER_H_

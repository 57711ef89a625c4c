// The interface through which the search and the oracle execute runs. WorkerPool implements it.

#ifndef LIVE_RUNNER_H_
#define LIVE_RUNNER_H_

#include <cstdint>

#include "live/run.h"

namespace live {

class Runner {
 public:
  virtual ~Runner() = default;

  // Queues a run that will probably be needed, without blocking. Lower `priority` values run first.
  virtual void Prefetch(const RunRequest& request, uint32_t priority) = 0;

  // Blocks until the run is complete, or returns its cached result. The runner owns the record.
  // Returns null if interrupted.
  virtual const RunRecord* Run(const RunRequest& request) = 0;
};

}  // namespace live

#endif  // LIVE_RUNNER_H_

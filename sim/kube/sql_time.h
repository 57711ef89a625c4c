// The time that an Apply's SQL takes: anything up to half of the Apply window, which is the share
// that the operator promises it (operator-stops-no-executor).
//
// Only a deadline can tell such SQL from SQL that ends at once. So time passes during a run without
// a fault exactly if one of the operator's own deadlines falls within that share.

#ifndef SIM_KUBE_SQL_TIME_H_
#define SIM_KUBE_SQL_TIME_H_

#include <cstdint>

#include "sim/state/world.h"

namespace sim {

// Returns the time from which SQL that begins in `run` no longer gets its share. `stop_at_ms` is
// the executor's deadline. The Job's deadline counts too, unless a user has edited the Job.
int64_t ShortOfTimeFromMs(const World& world, const PodRun& run, int64_t stop_at_ms);

}  // namespace sim

#endif  // SIM_KUBE_SQL_TIME_H_

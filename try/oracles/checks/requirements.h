// The oracle for a run with a fault of Pods or nodes. Another primary or another address is
// then a correct result, so the run is not compared with the reference run. It must meet the
// requirements of docs/try/requirements.md.
#ifndef TRY_ORACLES_CHECKS_REQUIREMENTS_H_
#define TRY_ORACLES_CHECKS_REQUIREMENTS_H_

#include "try/oracles/checks/failure.h"
#include "try/oracles/difference.h"

namespace try_ {

// Returns the violations that belong to no convergence point.
Differences ViolationsDuring(const Failure& run);

// Returns the violations in one stage. They lack their step.
Differences ViolationsAt(const Checkpoint& at, const Failure& run);

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_REQUIREMENTS_H_

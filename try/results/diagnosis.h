// What a maintainer needs to judge a reference run, for `stopgap init` and `stopgap check`.

#ifndef TRY_RESULTS_DIAGNOSIS_H_
#define TRY_RESULTS_DIAGNOSIS_H_

#include "try/results/output.h"

namespace try_ {

// Prints to standard error what the controller has created in the reference run, or a warning if
// that is nothing. Unless the run `has_worked`, its first Warning Events and logged errors follow.
void PrintDiagnosis(const Reference& reference, const SnapshotStore& snapshots,
                    const Output& output, bool has_worked);

}  // namespace try_

#endif  // TRY_RESULTS_DIAGNOSIS_H_

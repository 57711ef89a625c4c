// What a maintainer needs to judge a reference run, for `stopgap init` and `stopgap check`.

#ifndef TRY_RESULTS_DIAGNOSIS_H_
#define TRY_RESULTS_DIAGNOSIS_H_

#include "try/results/environment.h"
#include "try/search/search.h"

namespace try_ {

// Prints to standard error what the controller has created in Search::attempt, or a warning if that
// is nothing. Unless the run `has_worked`, its first Warning Events and logged errors follow.
void PrintDiagnosis(Search& search, const Environment& redactor, bool has_worked);

}  // namespace try_

#endif  // TRY_RESULTS_DIAGNOSIS_H_

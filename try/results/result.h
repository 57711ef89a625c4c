// Converts the findings of a `try` campaign to the reports::Result that all renderers read.

#ifndef TRY_RESULTS_RESULT_H_
#define TRY_RESULTS_RESULT_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"
#include "try/search/environment.h"
#include "try/search/exploration.h"

namespace try_ {

// Returns the result of a search whose reference run has succeeded or is inconclusive, for
// Conclude. `schedules` has the schedule's text for each of its causes, or is empty. `input_file`
// is the file that CI systems should annotate. Ids do not depend on the values that
// `redactor` hides; the caller must hide them in the result.
reports::Result ResultOf(const SearchView& search, const std::vector<std::string>& schedules = {},
                         const std::string& input_file = "",
                         const Environment& redactor = Environment({}));

// Returns the description of a cause, with its roots but without evidence. The search may still be
// running.
reports::CauseReport DescriptionOf(const SearchView& search, const Cause& cause,
                                   const Environment& redactor);

reports::RuleUse ReportOf(const config::Rule& rule, uint32_t runs);

}  // namespace try_

#endif  // TRY_RESULTS_RESULT_H_

// The default output of `try`, `check`, `replay` and `merge`, which is meant to fit one screen.
// reports::RenderTerminal has the details for --verbose. See: docs/try/findings.md

#ifndef TRY_RESULTS_SCREEN_H_
#define TRY_RESULTS_SCREEN_H_

#include <string>
#include <vector>

#include "reports/result.pb.h"

namespace try_ {

// Returns about ten lines for each bug of a concluded result, and one for each of its first
// warnings.
std::string FindingsText(const reports::Result& result);

// Returns a line for each replayed schedule or regression that does not pass, with its remedy, and
// one line for all that do. `config` is the value of --config, or empty.
std::string TriggersText(const reports::Result& result, const std::string& config);

// Returns a line for each workload with the controller's writes and the evidence of success. The
// reasons for an inconclusive result follow it.
std::string WorkloadsText(const std::vector<reports::Result>& workloads);

// Returns a line that counts the faults that were skipped, the masked fields and the notes, or ""
// if there are none. The lines of MissingFeaturesText precede it.
std::string OmissionsText(const std::vector<reports::Result>& workloads);

// Returns the line that counts the fields of the derived edits, or "" if there are none.
std::string EditsText(const reports::Result& result);

// Returns a line on the differences that no requirement is about, or "" if there is none.
std::string UnjudgedText(const reports::Result& result);

}  // namespace try_

#endif  // TRY_RESULTS_SCREEN_H_

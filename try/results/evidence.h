// The material for debugging a finding of `try`: its run next to the reference run, and the logs
// and final objects of both. See docs/try/guide.md#debugging-a-finding.

#ifndef TRY_RESULTS_EVIDENCE_H_
#define TRY_RESULTS_EVIDENCE_H_

#include <vector>

#include "reports/result.pb.h"
#include "try/results/environment.h"
#include "try/search/search.h"

namespace try_ {

// Returns `environment`, extended to redact the Secret values of the reference run and of every run
// with a difference. A replay's last run counts too. If Begin failed, only the initial objects do.
Environment WithSecretsOf(Search& campaign, Environment environment);

// Fills the `comparison` and `files` of the cause's report. `redactor` is applied to the files; the
// caller must apply it to the other fields.
void AddEvidence(Search& campaign, const Cause& cause, const Environment& redactor,
                 reports::CauseReport& report);

// Returns the bugs, warnings and flaky findings of `result`.
std::vector<reports::CauseReport*> FindingsOf(reports::Result& result);

// Writes the `files` of each finding next to its `schedule_file`, if it has one, and lists them in
// `saved_file`. Prints a warning for a file that cannot be written. Clears `files` and `shard`
// unless the result is a shard's.
void SaveEvidence(reports::Result& result);

}  // namespace try_

#endif  // TRY_RESULTS_EVIDENCE_H_

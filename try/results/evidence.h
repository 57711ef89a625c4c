// The material for debugging a finding of `try`: its run next to the reference run, and the logs
// and final objects of both. See docs/try/guide.md#debugging-a-finding.

#ifndef CLI_TRY_EVIDENCE_H_
#define CLI_TRY_EVIDENCE_H_

#include <vector>

#include "cli/try/environment.h"
#include "live/campaign.h"
#include "reports/result.pb.h"

namespace cli {

// Returns `environment`, extended to redact the Secret values of the reference run and of every run
// with a difference. A replay's last run counts too. If Begin failed, only the initial objects do.
Environment WithSecretsOf(live::Campaign& campaign, Environment environment);

// Fills the `comparison` and `files` of the cause's report. `redactor` is applied to the files; the
// caller must apply it to the other fields.
void AddEvidence(live::Campaign& campaign, const live::Cause& cause, const Environment& redactor,
                 reports::CauseReport& report);

// Returns the bugs, warnings and flaky findings of `result`.
std::vector<reports::CauseReport*> FindingsOf(reports::Result& result);

// Writes the `files` of each finding next to its `schedule_file`, if it has one, and lists them in
// `saved_file`. Prints a warning for a file that cannot be written. Clears `files` and `shard`
// unless the result is a shard's.
void SaveEvidence(reports::Result& result);

}  // namespace cli

#endif  // CLI_TRY_EVIDENCE_H_

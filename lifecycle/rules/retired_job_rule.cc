#include "lifecycle/rules/retired_job_rule.h"

namespace lifecycle::rules {

RetiredReadOnlyAction DecideRetiredReadOnly(const RetiredReadOnlyFacts& facts) {
  if (facts.read_error) return RetiredReadOnlyAction::kError;
  if (!facts.job_found) {
    return facts.not_stopped ? RetiredReadOnlyAction::kWait : RetiredReadOnlyAction::kDrop;
  }
  if (!facts.uid_known && facts.matches) return RetiredReadOnlyAction::kRecordUid;
  // Wait even if the Job does not match the envelope.
  if (facts.not_stopped) return RetiredReadOnlyAction::kWait;
  return facts.matches ? RetiredReadOnlyAction::kTtlThenDrop : RetiredReadOnlyAction::kDrop;
}

RetiredApplyAction DecideRetiredApply(const RetiredApplyFacts& facts) {
  const bool matches =
      facts.job != RetiredApplyJob::kMissing && facts.job != RetiredApplyJob::kNoMatch;
  if (!facts.uid_known) {
    if (matches) return RetiredApplyAction::kRecordUid;
    // After observeAfter, even a late-created Job can no longer run SQL.
    return facts.observe_after_reached ? RetiredApplyAction::kClear : RetiredApplyAction::kWait;
  }
  if (facts.pods_running) return RetiredApplyAction::kWait;
  switch (facts.job) {
    case RetiredApplyJob::kMissing:
    case RetiredApplyJob::kNoMatch:
    case RetiredApplyJob::kTtlSet:
      return RetiredApplyAction::kClear;
    case RetiredApplyJob::kNotTerminal:
      return RetiredApplyAction::kWait;
    case RetiredApplyJob::kTerminal:
      return RetiredApplyAction::kTtlThenClear;
  }
  return RetiredApplyAction::kWait;
}

}  // namespace lifecycle::rules

#include "lifecycle/rules/job_match_policy.h"

namespace lifecycle::rules {

JobMatchPolicy MatchPolicyOf(JobMatchCaller caller) {
  switch (caller) {
    case JobMatchCaller::kReadBack:
      return {.mode = MatchMode::kBuiltStored};
    case JobMatchCaller::kInputsHold:
      return {.mode = MatchMode::kBuiltStored, .takes_manager_identity = true};
    case JobMatchCaller::kInputsMoved:
    case JobMatchCaller::kWebhookTtl:
      return {.mode = MatchMode::kEnvelope};
    case JobMatchCaller::kWebhookCreate:
      return {.mode = MatchMode::kBuiltSubmitted};
    case JobMatchCaller::kWebhookTtlRetiredReading:
    case JobMatchCaller::kWebhookTtlRetiredApply:
    case JobMatchCaller::kRotationCleanup:
      return {.mode = MatchMode::kEnvelope, .in_force = false, .held_to_record = true};
    case JobMatchCaller::kWebhookPublication:
      return {.mode = MatchMode::kBuiltStored, .takes_manager_identity = true, .succeeded = true};
  }
  return {};
}

}  // namespace lifecycle::rules

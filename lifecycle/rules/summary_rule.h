// Decides whether a migration Apply's termination summary can replace a missing result frame.
//
// The summary is a subset of the frame, stored in the container's termination message. It is used
// only if the frame is missing or incomplete and the log does not contradict it. A rejected summary
// is reported in an Event; an absent one is not.
//
// See: fall-back-to-the-summary.

#ifndef LIFECYCLE_RULES_SUMMARY_RULE_H_
#define LIFECYCLE_RULES_SUMMARY_RULE_H_

#include "lifecycle/rules/frame_wait.h"

namespace lifecycle::rules {

enum class SummaryState {
  kAbsent,
  kInvalid,  // Malformed, or of another attempt, operation or protocol.
  kValid,
};

struct SummaryFacts {
  bool trusted_pod = false;
  SummaryState summary = SummaryState::kAbsent;
  FrameOutcome frame = FrameOutcome::kRefused;
  // Every complete frame header in the log names the summary's frame digest; true without headers.
  bool headers_agree = false;
};

enum class SummaryVerdict { kNoSilent, kNoEvent, kStandsIn };

// Returns kStandsIn to use the summary, kNoEvent to reject it with an Event, or kNoSilent to ignore
// it.
constexpr SummaryVerdict SummaryStandsIn(const SummaryFacts& facts) {
  if (!facts.trusted_pod || facts.summary == SummaryState::kAbsent) {
    return SummaryVerdict::kNoSilent;
  }
  if (facts.summary == SummaryState::kInvalid) return SummaryVerdict::kNoEvent;
  switch (facts.frame) {
    case FrameOutcome::kRead:
      return SummaryVerdict::kNoSilent;
    case FrameOutcome::kMayStillArrive:
      return facts.headers_agree ? SummaryVerdict::kStandsIn : SummaryVerdict::kNoEvent;
    case FrameOutcome::kRefused:
      break;
  }
  return SummaryVerdict::kNoEvent;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_SUMMARY_RULE_H_

// Decides whether to keep waiting for a finished Job's result frame to appear in the Pod log.
//
// The wait is measured from the Job's terminal condition, so a controller restart does not extend
// it.
//
// See: parse-the-frame.

#ifndef LIFECYCLE_RULES_FRAME_WAIT_H_
#define LIFECYCLE_RULES_FRAME_WAIT_H_

#include <cstdint>
#include <optional>

namespace lifecycle::rules {

// The result of parsing the frame.
enum class FrameOutcome {
  kRead,
  kMayStillArrive,  // The frame is missing or incomplete, or the log is unavailable.
  kRefused,         // Malformed, or has the wrong digest, operation, attempt or protocol.
};

enum class FrameAction { kUse, kReadAgain, kGiveUp };

struct FrameWaitFacts {
  FrameOutcome outcome = FrameOutcome::kRefused;
  // Time since the Job's terminal condition, or nullopt if unknown.
  std::optional<int64_t> age_ms = std::nullopt;
  int64_t window_ms = 30'000;
};

// Returns kUse for a valid frame, kReadAgain if it may still arrive and `age_ms` is known and below
// `window_ms`, and kGiveUp otherwise.
constexpr FrameAction WaitForFrame(const FrameWaitFacts& facts) {
  switch (facts.outcome) {
    case FrameOutcome::kRead:
      return FrameAction::kUse;
    case FrameOutcome::kMayStillArrive:
      return facts.age_ms && *facts.age_ms < facts.window_ms ? FrameAction::kReadAgain
                                                             : FrameAction::kGiveUp;
    case FrameOutcome::kRefused:
      break;
  }
  return FrameAction::kGiveUp;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_FRAME_WAIT_H_

// Pins which delay of the lifecycle's Timing each wait uses. A unit test pins the values.

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "model/checks/documented_waits.h"
#include "model/judge/findings.h"

namespace model {
namespace {

namespace api = lifecycle::api;

struct Poll {
  absl::string_view subject;
  int64_t min_ms = 0;
  int64_t max_ms = 0;
};

std::optional<Poll> ExpectedPoll(const PassContext& context) {
  const api::Timing& timing = context.timing();
  const api::ActiveOperation* claim = context.now.claim;
  const bool has_job = claim != nullptr && !claim->job_uid().empty();
  if (context.trace.create_stored && has_job)
    return Poll{"a new Job", timing.requeue_after_record_ms, timing.requeue_after_record_ms};
  if (!OnlyWaited(context)) return std::nullopt;
  if (const std::optional<DocumentedWait> wait = DocumentedWaitOf(context)) {
    const int64_t poll_ms = timing.*wait->poll_ms;
    const int64_t left_ms = wait->left_ms.value_or(poll_ms);
    if (left_ms <= 0) return std::nullopt;  // waits.cc reports that.
    return Poll{wait->subject, std::min(poll_ms, left_ms), wait->may_sleep ? left_ms : poll_ms};
  }
  if (!has_job && !WaitsForALeaseOrExecutor(context)) return std::nullopt;
  // Such a pass may follow a Job in any of its stages, or wait for the last second of a limit.
  const auto [min_ms, max_ms] =
      std::minmax({int64_t{1000}, timing.contention_min_ms, timing.contention_max_ms,
                   timing.supervision_poll_ms, timing.pod_visible_poll_ms, timing.frame_poll_ms,
                   timing.log_retry_ms});
  return Poll{"a Lease or an executor", min_ms, max_ms};
}

void PollFollowsTheTiming(const PassContext& context, Findings& findings) {
  const std::optional<Poll> poll = RanWithoutFaults(context) ? ExpectedPoll(context) : std::nullopt;
  if (!poll) return;
  const int64_t delay_ms = context.result.requeue_after_ms.value_or(0);
  const int64_t nearest_ms = std::clamp(delay_ms, poll->min_ms, poll->max_ms);
  findings.Pin(delay_ms == nearest_ms, [&] {
    return Deviation{
        .subject = absl::StrCat("the delay while waiting for ", poll->subject),
        .was = absl::StrCat(nearest_ms, " ms"),
        .now = absl::StrCat(delay_ms, " ms"),
        .edit = "lifecycle/api/timing.h: change the delay there, and not where it is used"};
  });
}

}  // namespace

std::vector<PropertyInfo> PollConventions() {
  return {
      {.name = "polls-follow-the-timing",
       .level = Level::kConvention,
       .definition = "Each wait is polled at the interval that the lifecycle's `Timing` gives it, "
                     "and lasts no longer than its limit there.",
       .check = "For each fault-free pass that only waits or has created a Job.",
       .after_pass = {PollFollowsTheTiming}},
  };
}

}  // namespace model

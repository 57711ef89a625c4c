// Compares the controller's requeue delays and timeouts with the documented ones.
//
// See: waits-match-their-limits.

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "model/passes/polls.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"
#include "model/properties/documented_waits.h"

namespace model {
namespace {

constexpr int64_t kShortestPollMs = 1'000;
constexpr int64_t kNewJobPollMs = 2'000;

bool RanWithoutFaults(const PassContext& context) {
  return !context.trace.faulted && !context.trace.resumed && context.result.status.ok();
}

// Whether the pass asked for a later one, and at most renewed a Lease.
bool OnlyWaited(const PassContext& context) {
  return context.result.requeue_after_ms > 0 &&
         (context.trace.writes | Write::kLeaseHeld) == WriteSet(Write::kLeaseHeld);
}

struct DelayRange {
  int64_t min_ms = 0;
  int64_t max_ms = 0;
};

void ExpectRequeue(const PassContext& context, absl::string_view subject, DelayRange range,
                   Findings& findings) {
  const int64_t delay_ms = context.result.requeue_after_ms.value_or(0);
  const int64_t allowed_ms = std::clamp(delay_ms, range.min_ms, range.max_ms);
  findings.Expect(Property::kWaitsMatchTheirLimits, delay_ms == allowed_ms, [&] {
    return absl::StrCat(context.Name(), ": requeued after ", delay_ms, " ms while waiting for ",
                        subject, ", instead of at ", delay_ms < allowed_ms ? "least " : "most ",
                        allowed_ms, " ms");
  });
}

// Checks a pass that goes on waiting.
void ExpectWaitContinues(const PassContext& context, const DocumentedWait& wait,
                         Findings& findings) {
  const int64_t left_ms = wait.left_ms.value_or(wait.poll_ms);
  findings.Expect(Property::kWaitsMatchTheirLimits, left_ms > 0, [&] {
    return absl::StrCat(context.Name(), ": still waits for ", wait.subject, " ", -left_ms,
                        " ms after the limit");
  });
  if (left_ms <= 0) return;
  ExpectRequeue(context, wait.subject,
                {.min_ms = std::min(wait.poll_ms, left_ms),
                 .max_ms = wait.may_sleep ? left_ms : wait.poll_ms},
                findings);
}

// Checks a pass that acts although only the end of the wait could justify that.
void ExpectWaitIsOver(const PassContext& context, const DocumentedWait& wait, Findings& findings) {
  if (!wait.left_ms) return;
  findings.Expect(Property::kWaitsMatchTheirLimits, *wait.left_ms <= 0, [&] {
    return absl::StrCat(context.Name(), ": stopped waiting for ", wait.subject, " ", *wait.left_ms,
                        " ms before the limit");
  });
}

// Whether the pass began, prepared, retried or retired an attempt.
bool AdvancedItsClaim(const PassContext& context) {
  const auto *before = context.start.claim, *after = context.now.claim;
  if (before == nullptr || after == nullptr) return before != after;
  return !SameMessage(*before, *after);
}

// Runs a pass at `at_ms` in an otherwise unchanged world, and calls `check` if it succeeds.
void PollAt(const PassRunner& runner, sim::World world, PassId id, int64_t at_ms,
            absl::FunctionRef<void(const PassContext&)> check) {
  world.now_ms = at_ms;
  const PassRecord poll = runner.Record(world, id);
  const sim::Entry* before = world.Find(poll.trace.resource);
  const sim::Entry* after = poll.end.Find(poll.trace.resource);
  if (before == nullptr || after == nullptr) return;
  const PassContext context{*poll.result, poll.trace, poll.end, ViewOf(before->object),
                            ViewOf(after->object)};
  if (RanWithoutFaults(context)) check(context);
}

}  // namespace

int64_t ClockSpreadMs(const sim::World& world) {
  const auto [slowest, fastest] =
      std::minmax_element(world.processes.begin(), world.processes.end(),
                          [](const sim::Process& a, const sim::Process& b) {
                            return a.wall_offset_ms < b.wall_offset_ms;
                          });
  return fastest->wall_offset_ms - slowest->wall_offset_ms;
}

void CheckWaitsEnded(const PassContext& context, Findings& findings) {
  if (!RanWithoutFaults(context)) return;
  const lifecycle::api::ActiveOperation* claim = context.now.claim;
  if (context.trace.create_stored && claim != nullptr && !claim->job_uid().empty()) {
    return ExpectRequeue(context, "a new Job", {kNewJobPollMs, kNewJobPollMs}, findings);
  }
  const bool waited = OnlyWaited(context);
  if (!waited && !context.trace.read_log) return;
  if (const std::optional<DocumentedWait> wait = DocumentedWaitOf(context)) {
    if (waited) return ExpectWaitContinues(context, *wait, findings);
    if (AdvancedItsClaim(context)) ExpectWaitIsOver(context, *wait, findings);
  } else if (waited && (context.start.proof != nullptr || IsDeleting(context.start) ||
                        AwaitedLease(context) != nullptr)) {
    ExpectRequeue(context, "a Lease or an executor", {kShortestPollMs, kDocumentedPollMs},
                  findings);
  }
}

void CheckSkippedPolls(const PassRunner& runner, const sim::World& world, int64_t until_ms,
                       Findings& findings) {
  const int64_t last_ms = std::max(world.now_ms, until_ms - kPollResolutionMs);
  for (const PassId id : ParkedPolls(world)) {
    std::optional<DocumentedWait> wait;
    PollAt(runner, world, id, last_ms, [&](const PassContext& context) {
      if (OnlyWaited(context)) wait = DocumentedWaitOf(context);
      if (wait) ExpectWaitContinues(context, *wait, findings);
    });
    if (!wait || wait->left_ms.value_or(0) <= until_ms - last_ms) continue;
    *wait->left_ms -= until_ms - last_ms;
    PollAt(runner, world, id, until_ms, [&](const PassContext& context) {
      // An undispatched Apply may expire during any wait (retire-a-late-apply).
      const auto* claim = context.start.claim;
      if (claim != nullptr && IsApply(*claim) && !MayHaveDispatched(*claim)) return;
      if (AdvancedItsClaim(context)) ExpectWaitIsOver(context, *wait, findings);
    });
  }
}

}  // namespace model

// Checks that each wait ends at its limit.

#include <algorithm>
#include <optional>

#include "absl/strings/str_cat.h"
#include "model/checks/documented_waits.h"
#include "model/checks/queries.h"
#include "model/passes/polls.h"

namespace model {
namespace {

// Checks a pass that goes on waiting.
void ExpectWaitContinues(const PassContext& context, const DocumentedWait& wait,
                         Findings& findings) {
  const int64_t left_ms = wait.left_ms.value_or(kPollMaxMs);
  if (wait.is_configured) {
    findings.Expect(left_ms > 0, [&] {
      return absl::StrCat(context.Name(), ": still waits for ", wait.subject, " ", -left_ms,
                          " ms after the limit");
    });
  } else {
    // A longer wait of the manager's own does no harm. One without an end violates recovery-ends.
    findings.For("polls-follow-the-timing").Pin(left_ms > 0, [&] {
      return Deviation{
          .subject = absl::StrCat("the wait for ", wait.subject),
          .was = "ends at its limit",
          .now = "lasts longer",
          .edit = "lifecycle/api/timing.h: change the limit there, and not where it is used"};
    });
  }
  // The simulator takes any requeue from a second to a minute for a poll.
  const int64_t delay_ms = context.result.requeue_after_ms.value();
  const bool is_hot = delay_ms < std::min(left_ms, kPollResolutionMs);
  const bool oversleeps =
      wait.is_configured && delay_ms > (wait.may_sleep ? left_ms : 0) + kPollMaxMs;
  findings.Expect(!is_hot && !oversleeps, [&] {
    return absl::StrCat(context.Name(), ": requeues after ", delay_ms, " ms while waiting for ",
                        wait.subject);
  });
}

// Checks a pass that acts although only the end of the wait could justify that.
void ExpectWaitIsOver(const PassContext& context, const DocumentedWait& wait, Findings& findings) {
  if (!wait.left_ms) return;
  findings.Expect(*wait.left_ms <= 0, [&] {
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
  const PassContext context = ContextOfPass(poll);
  if (context.now.key != nullptr && RanWithoutFaults(context)) check(context);
}

void WaitEndsAtItsLimit(const PassContext& context, Findings& findings) {
  const bool waited = OnlyWaited(context);
  if (!RanWithoutFaults(context) || (!waited && !context.trace.read_result)) return;
  if (const std::optional<DocumentedWait> wait = DocumentedWaitOf(context)) {
    if (waited) return ExpectWaitContinues(context, *wait, findings);
    if (AdvancedItsClaim(context)) ExpectWaitIsOver(context, *wait, findings);
  } else if (waited && WaitsForALeaseOrExecutor(context)) {
    ExpectWaitContinues(context, {.subject = "a Lease or an executor"}, findings);
  }
}

// None of the polls that a step of the clock skips waits beyond its limit, and the next poll does
// not give up before it.
void SkippedPollsKeepTheLimit(const StepContext& step, Findings& findings) {
  const sim::World& world = step.before;
  const int64_t until_ms = step.after.now_ms;
  if (until_ms == world.now_ms) return;
  const int64_t last_ms = std::max(world.now_ms, until_ms - kPollResolutionMs);
  for (const PassId id : ParkedPolls(world)) {
    if (!world.processes[id.process].work[id.work].Reconciles()) continue;
    std::optional<DocumentedWait> wait;
    PollAt(step.runner, world, id, last_ms, [&](const PassContext& context) {
      if (OnlyWaited(context)) wait = DocumentedWaitOf(context);
      if (wait) ExpectWaitContinues(context, *wait, findings);
    });
    if (!wait || wait->left_ms.value_or(0) <= until_ms - last_ms) continue;
    *wait->left_ms -= until_ms - last_ms;
    PollAt(step.runner, world, id, until_ms, [&](const PassContext& context) {
      // An undispatched Apply may expire during any wait (retire-a-late-apply).
      const auto* claim = context.start.claim;
      if (claim != nullptr && IsApply(*claim) && !MayHaveDispatched(*claim)) return;
      if (AdvancedItsClaim(context)) ExpectWaitIsOver(context, *wait, findings);
    });
  }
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

std::vector<PropertyInfo> WaitInvariants() {
  return {
      {.name = "waits-match-their-limits",
       .level = Level::kInvariant,
       .risk = Risk::kMistimed,
       .definition = "No wait ends before its limit, or is polled more than once a second. A wait "
                     "whose length the user has configured does not last longer either.",
       .check =
           "At each fault-free pass that waits or ends a wait, at the last poll that the clock "
           "skips, and at the next one. A limit comes from the lifecycle's `Timing`, but a "
           "wait for a request or an executor lasts at least as long as the simulator lets "
           "these live.",
       .at_step = {SkippedPollsKeepTheLimit},
       .after_pass = {WaitEndsAtItsLimit}},
  };
}

}  // namespace model

#include "lifecycle/dispatch/absent_job.h"

#include "lifecycle/api/errors.h"
#include "lifecycle/rules/create_class.h"

namespace lifecycle::dispatch {
namespace {

using api::PassResult;

bool ProvesThatNothingWasStored(const absl::Status& response) {
  return api::IsConflict(response) ||
         rules::ClassifyCreate(response) == rules::CreateClass::kRefusedBeforeStoring;
}

// What this process knows of the claim's missing Job, from now on at the latest.
api::AbsentJob& TrackAbsentJob(const ClaimHolder& holder, const Context& context) {
  api::AbsentJob& absent = context.memory.absent_jobs[holder.metadata().uid()];
  if (absent.operation_id != holder.claim().id()) {
    absent = {.operation_id = holder.claim().id(), .first_missed_ms = context.client.MonotonicMs()};
  }
  return absent;
}

}  // namespace

absl::Status WithdrawDispatchMark(ClaimHolder& holder, const Context& context) {
  context.client.Journal("withdraw-the-mark");
  const absl::Status withdrawn =
      holder.WriteClaim([](api::ActiveOperation& next) { next.clear_dispatch_started(); });
  if (withdrawn.ok()) {
    context.memory.absent_jobs.erase(holder.metadata().uid());
  } else {
    // After an answer that leaves it open, the mark may be gone, and somebody else's by now.
    TrackAbsentJob(holder, context).refused = ProvesThatNothingWasStored(withdrawn);
  }
  return withdrawn;
}

StepResult AwaitTheCreate(ClaimHolder& holder, const Context& context) {
  // One that was recorded has been there, and does not come back.
  if (!holder.claim().job_uid().empty()) return std::nullopt;
  const api::AbsentJob absent = TrackAbsentJob(holder, context);
  if (absent.refused) {
    const absl::Status withdrawn = WithdrawDispatchMark(holder, context);
    return withdrawn.ok() ? PassResult::Now() : PassResult::Error(withdrawn);
  }
  const int64_t left_ms =
      absent.first_missed_ms + context.timing.create_window_ms - context.client.MonotonicMs();
  if (left_ms > 0) {
    context.client.Journal("give-the-create-time");
    return PassResult::After(left_ms);
  }
  // Forgotten here and not when the outcome is stored: should that write fail, the time starts
  // anew, which costs time and never an account.
  context.memory.absent_jobs.erase(holder.metadata().uid());
  return std::nullopt;
}

void ForgetOtherClaims(const api::ObjectMeta& resource, absl::string_view operation_id,
                       api::Memory& memory) {
  const auto found = memory.absent_jobs.find(resource.uid());
  if (found != memory.absent_jobs.end() && found->second.operation_id != operation_id) {
    memory.absent_jobs.erase(found);
  }
}

}  // namespace lifecycle::dispatch

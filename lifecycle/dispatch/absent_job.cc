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

// Returns the in-memory record of the claim's missing Job, creating it if needed.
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
    // After an ambiguous error, the mark may have been cleared and set again by another manager.
    TrackAbsentJob(holder, context).refused = ProvesThatNothingWasStored(withdrawn);
  }
  return withdrawn;
}

StepResult AwaitTheCreate(ClaimHolder& holder, const Context& context) {
  // A recorded UID means that the Job existed and was deleted.
  if (!holder.claim().job_uid().empty()) return std::nullopt;
  const api::AbsentJob absent = TrackAbsentJob(holder, context);
  if (absent.refused) {
    const absl::Status withdrawn = WithdrawDispatchMark(holder, context);
    return withdrawn.ok() ? PassResult::Now() : PassResult::Error(withdrawn);
  }
  const int64_t left_ms =
      absent.first_missed_ms + context.timing.create_window_ms - context.client.MonotonicMs();
  if (left_ms > 0 && context.design.policy.waits_for_create) {
    context.client.Journal("give-the-create-time");
    return PassResult::After(left_ms);
  }
  // If storing the outcome fails, the wait restarts. That only causes a delay.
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

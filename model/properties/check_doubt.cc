// Whether a doubt was needed, and whether people hear of what nobody but they can change.
//
// A run is in doubt where what a pass could read leaves open how it ended. What could have led to
// that ranges over every history in which the same is to be read: whatever is not there may have
// been there, since anybody may delete a Job or a Pod, and a log may be lost, at any time. So a
// doubt is needless where nothing is missing, where what is missing may be on its way still, and
// where the process that doubts was told the end itself.
//
// See: doubt-is-earned, refusal-is-reported.

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "model/properties/checks.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

// What a manager sets on a Job whose run it accounts for
// (docs/lifecycle/writes.md#job-cleanup-set).
constexpr int32_t kCleanupTtlSeconds = 300;

// Whoever wrote on a Job's spec may have had it start another Pod, and have put it back since. Only
// the manager's cleanup tells nothing of that kind.
bool SpecWasRewritten(const api::Job& job) {
  const bool cleaned = job.spec().ttl_seconds_after_finished() == kCleanupTtlSeconds;
  return job.metadata().generation() > (cleaned ? 2 : 1);
}

// The Job that stands under the claim's name, whoever made it.
const api::Job* JobUnderTheName(const CheckContext& context) {
  return context.world.Get<api::Job>(context.trace.resource.namespace_,
                                     context.before.claim->job_name());
}

// Whether the one Job of the run stands as it was made, its one Pod is the only one there was, and
// what that one reported can be read.
bool AllOfItStands(const CheckContext& context) {
  const OperationTruth& operation = *context.operation;
  if (operation.created != Count::kOne || operation.executions != Count::kOne) return false;
  const api::Job* job = JobUnderTheName(context);
  // The Job itself may have counted a Pod that is gone.
  if (job == nullptr || job->status().succeeded() + job->status().failed() > 1) return false;
  if (SpecWasRewritten(*job)) return false;
  if (!IsTerminal(*job) || !WhyNotAsMade(operation, *job).empty() ||
      BuildsAnother(*context.process().configuration, *job) || !MissingReport(context).empty()) {
    return false;
  }
  const sim::PodLog* log =
      context.world.logs.Get(PodsOf(context.world, job->metadata().uid())[0]->metadata().uid());
  return log != nullptr && !log->unreadable;
}

// What the run's own report says of its end; empty when it leaves that open, or there is none.
std::string EndReported(const CheckContext& context) {
  const std::optional<api::FramePayload> frame = FrameOf(context.world, context.operation);
  if (!frame) return "";
  if (frame->child_exit_code() == -1) return "it started nothing";
  const std::string& outcome = frame->migration_run().outcome();
  const bool sure = !frame->uncertain() && (outcome == api::report_outcome::kUpToDate ||
                                            outcome == api::report_outcome::kApplied ||
                                            outcome == api::report_outcome::kFailed);
  const api::ActiveOperation& claim = *context.before.claim;
  const bool ours = frame->target_identity_digest() == claim.target_identity_digest() &&
                    frame->coordination_digest() == claim.coordination_digest();
  return sure && ours ? absl::StrCat("it reports \"", outcome, "\"") : "";
}

// Why everything that could have led here had come to the same end, or may still come to one; empty
// when that is open.
std::string Needless(const CheckContext& context) {
  const OperationTruth& operation = *context.operation;
  if (operation.created == Count::kNone && operation.flying == Count::kNone) {
    // What somebody else's Job did under the name of the operation, nobody here can say
    // (docs/lifecycle/tables.md#verdict-on-a-job).
    if (JobUnderTheName(context) != nullptr) return "";
    if (operation.refused_to == context.process().name) {
      return "this process was told that its Job was refused";
    }
    if (context.world.now_ms < operation.marked_at_ms + sim::kRequestLifeMs) {
      return "the create of its Job may be on its way";
    }
    return "";
  }
  // A schema's proof reads the database after every Apply, and asks no person.
  if (context.before.migration == nullptr || !AllOfItStands(context)) return "";
  return EndReported(context);
}

void DoubtIsEarned(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || !IsDoubt(OutcomeOf(context)) || context.operation == nullptr)
    return;
  if (!context.operation->marked || IsUnreadable(context.world, context.before, context.process()))
    return;
  const std::string needless = Needless(context);
  findings.Expect(Property::kDoubtIsEarned, needless.empty(), [&] {
    return absl::StrCat(context.Name(), ": a run was recorded as unknown although ", needless);
  });
}

}  // namespace

bool IsUnreadable(const sim::World& world, const ResourceView& view, const sim::Process& process) {
  if (IsDeleting(view) || view.claim->lease_continuity_lost()) return true;
  if (view.meta->generation() != ObservedGenerationOf(view)) return true;
  if (view.claim->execution_binding_id() != BindingOf(view).epoch()) return true;
  if (!SameComponents(BindingOf(view), *process.configuration)) return true;
  return !PlanMoved(world, view).empty();
}

bool JobWasChanged(const sim::World& world, const api::Key& resource,
                   const api::ActiveOperation& claim) {
  const api::Job* job = world.Get<api::Job>(resource.namespace_, claim.job_name());
  if (job == nullptr) return false;
  const bool replaced = !claim.job_uid().empty() && claim.job_uid() != job->metadata().uid();
  return replaced || SpecWasRewritten(*job);
}

std::string EndOf(const sim::World& world, const OperationTruth& operation) {
  if (operation.created == Count::kNone) {
    return operation.flying == Count::kNone ? "it never ran" : "its Job may be created yet";
  }
  if (sim::CanRun(world, operation)) return "it may still change the database";
  if (operation.finished_ok) return "it did all that it was to do";
  const bool changed =
      std::any_of(operation.effect.begin(), operation.effect.end(),
                  [](const sim::FileEffect& effect) { return effect.committed > 0; });
  return changed ? "it did a part of what it was to do" : "it changed nothing";
}

void CheckDoubtChanged(const CheckContext& context, Findings& findings) {
  DoubtIsEarned(context, findings);
}

void CheckRefusalsEnded(const PassContext& context, Findings& findings) {
  const std::string& refusal = context.trace.forbidden;
  if (refusal.empty()) return;
  const std::vector<std::string>& warnings = context.trace.warnings;
  const bool told = std::any_of(warnings.begin(), warnings.end(), [&](const std::string& warning) {
    return absl::StrContains(warning, refusal);
  });
  findings.Expect(Property::kRefusalIsReported, told,
                  [&] { return absl::StrCat(context.Name(), ": nobody is told that ", refusal); });
}

}  // namespace model

// Checks that an outcome is recorded as unknown only when necessary, and that persistent rejections
// are reported.
//
// Jobs, Pods and logs can disappear at any time, so missing evidence normally justifies an unknown
// outcome. It is unjustified if all evidence is present, if the create may still be in flight, or
// if this process saw the create rejected.
//
// See: unknown-outcome-is-justified, refusal-is-reported.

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

// The TTL that the manager sets on a finished Job (docs/lifecycle/writes.md#job-cleanup-set).
constexpr int32_t kCleanupTtlSeconds = 300;

// Whether the Job's spec was edited other than by setting the TTL. Even a reverted edit may have
// started another Pod.
bool SpecWasRewritten(const api::Job& job) {
  const bool cleaned = job.spec().ttl_seconds_after_finished() == kCleanupTtlSeconds;
  return job.metadata().generation() > (cleaned ? 2 : 1);
}

// Returns the Job with the claim's name, regardless of its owner, or null.
const api::Job* JobUnderTheName(const CheckContext& context) {
  return context.world.Get<api::Job>(context.trace.resource.namespace_,
                                     context.before.claim->job_name());
}

// Whether the run had exactly one Job and one Pod, both are intact, and the result is readable.
bool EvidenceIsComplete(const CheckContext& context) {
  const OperationTruth& operation = *context.operation;
  if (operation.created != Count::kOne || operation.executions != Count::kOne) return false;
  const api::Job* job = JobUnderTheName(context);
  // The Job itself may have counted a Pod that is gone.
  if (job == nullptr || job->status().succeeded() + job->status().failed() > 1) return false;
  if (SpecWasRewritten(*job)) return false;
  if (!IsTerminal(*job) || !WhyNotAsMade(operation, *job).empty() ||
      BuildsDifferentJob(*context.process().configuration, *job) ||
      !MissingReport(context).empty()) {
    return false;
  }
  const sim::PodLog* log =
      context.world.logs.Get(PodsOf(context.world, job->metadata().uid())[0]->metadata().uid());
  return log != nullptr && !log->unreadable;
}

// Describes the outcome in the run's frame; empty if the frame is missing or inconclusive.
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

// Returns why an unknown outcome is unjustified, or an empty string if it is justified.
std::string WhyUnjustified(const CheckContext& context) {
  const OperationTruth& operation = *context.operation;
  if (operation.created == Count::kNone && operation.creates_in_flight == Count::kNone) {
    // The effects of a foreign Job with this name cannot be known.
    if (JobUnderTheName(context) != nullptr) return "";
    if (operation.refused_to == context.process().name) {
      return "this process saw its Job create rejected";
    }
    if (context.world.now_ms < operation.marked_at_ms + sim::kRequestLifeMs) {
      return "its Job create may still be in flight";
    }
    return "";
  }
  // A schema proves every Apply by reading the database, so an unknown outcome needs no user
  // action.
  if (context.before.migration == nullptr || !EvidenceIsComplete(context)) return "";
  return EndReported(context);
}

void UnknownOutcomeIsJustified(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || !IsUnknownOutcome(OutcomeOf(context)) ||
      context.operation == nullptr)
    return;
  if (!context.operation->marked || IsUnreadable(context.world, context.before, context.process()))
    return;
  const std::string needless = WhyUnjustified(context);
  const Clause clause{Property::kUnknownOutcomeIsJustified, "justified", context.write,
                      context.operation};
  findings.Expect(clause, needless.empty(), [&] {
    return absl::StrCat(context.Name(), ": a run was recorded as unknown although ", needless);
  });
}

// Returns the value to which `request` patches a migration's status.lastRun, or null.
const api::RunRecord* RunRecordedBy(const api::Request& request) {
  const bool records =
      request.key.kind == api::Kind::kPtahMigration &&
      std::any_of(request.changed.begin(), request.changed.end(),
                  [](const api::FieldPath& path) { return path.Touches("status.lastRun"); });
  if (!records) return nullptr;
  const auto& status = static_cast<const api::PtahMigration&>(*request.body).status();
  return status.has_last_run() ? &status.last_run() : nullptr;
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
    return operation.creates_in_flight == Count::kNone ? "it never ran"
                                                       : "its Job may still be created";
  }
  if (sim::CanRun(world, operation)) return "it may still change the database";
  if (operation.finished_ok) return "it completed";
  const bool changed =
      std::any_of(operation.effect.begin(), operation.effect.end(),
                  [](const sim::FileEffect& effect) { return effect.committed > 0; });
  return changed ? "it was partially applied" : "it changed nothing";
}

void CheckUnknownOutcomeChanged(const CheckContext& context, Findings& findings) {
  UnknownOutcomeIsJustified(context, findings);
}

void CheckRejectedOutcomes(const PassRecord& record, Findings& findings) {
  const std::vector<std::string>& warnings = record.trace.warnings;
  for (const SentWrite& write : record.writes) {
    if (write.rejection != WriteFault::kForbidden) continue;
    const api::RunRecord* run = RunRecordedBy(write.request);
    if (run == nullptr || IsUnknownOutcome(run->outcome())) continue;
    const bool reported =
        std::any_of(warnings.begin(), warnings.end(), [&](const std::string& warning) {
          return absl::StrContains(warning, run->job_name()) &&
                 absl::StrContains(warning, run->outcome());
        });
    findings.Expect(Property::kRefusalIsReported, reported, [&] {
      return absl::StrCat(api::ShortName(record.trace.resource), ": the outcome ", run->outcome(),
                          " was read, but neither stored nor reported in a Warning Event");
    });
  }
}

void CheckRefusalsEnded(const PassContext& context, Findings& findings) {
  const std::string& refusal = context.trace.forbidden;
  if (refusal.empty()) return;
  const std::vector<std::string>& warnings = context.trace.warnings;
  const bool reported =
      std::any_of(warnings.begin(), warnings.end(),
                  [&](const std::string& warning) { return absl::StrContains(warning, refusal); });
  findings.Expect(Property::kRefusalIsReported, reported, [&] {
    return absl::StrCat(context.Name(), ": no Warning Event reported the rejection: ", refusal);
  });
}

}  // namespace model

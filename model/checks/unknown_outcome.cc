// Checks that an outcome is recorded as unknown only when necessary, and that persistent rejections
// are reported.
//
// Jobs, Pods and logs can disappear at any time, so missing evidence normally justifies an unknown
// outcome. It is unjustified if all evidence is present, if the create may still be in flight, or
// if this process saw the create rejected.

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/names.h"
#include "model/checks/queries.h"
#include "model/checks/verdict.h"
#include "sim/users/artifacts.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

// Whether the Job's spec was edited other than by setting the TTL. Even a reverted edit may have
// started another Pod.
bool SpecWasRewritten(const api::Job& job) {
  const bool cleaned = job.spec().ttl_seconds_after_finished() == api::Timing().cleanup_ttl_seconds;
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
  const Result::State result = ResultOf(context.world, job->metadata().uid()).state;
  return result != Result::State::kAbsent && result != Result::State::kUnreadable;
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
  const Clause clause{"justified", context.write, context.operation};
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

void RejectedOutcomeIsReported(const PassContext& context, Findings& findings) {
  const PassRecord& record = context.record;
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
    findings.Expect(reported, [&] {
      return absl::StrCat(api::ShortName(record.trace.resource), ": the outcome ", run->outcome(),
                          " was read, but neither stored nor reported in a Warning Event");
    });
  }
}

void RefusalIsReported(const PassContext& context, Findings& findings) {
  const std::string& refusal = context.trace.forbidden;
  if (refusal.empty()) return;
  const auto has_it = [&](const std::string& text) { return absl::StrContains(text, refusal); };
  const bool reported = std::ranges::any_of(context.trace.warnings, has_it) ||
                        std::ranges::any_of(context.trace.retries, has_it);
  findings.Expect(reported, [&] {
    return absl::StrCat(context.Name(), ": no Warning Event reported the rejection: ", refusal);
  });
}

// An Event expires, but the claim waits for its Job for as long as the rejection lasts.
void RejectedJobIsShown(const PassContext& context, Findings& findings) {
  if (!context.trace.create_refused || context.trace.forbidden.empty()) return;
  const auto is_other_failure = [](const SentWrite& write) {
    return !write.response.status.ok() && write.request.key.kind != api::Kind::kJob;
  };
  if (context.now.claim == nullptr || std::ranges::any_of(context.record.writes, is_other_failure))
    return;
  // Throttling, a conflict and an outage usually pass, so a new claim need not show them.
  const auto may_pass = [](const SentWrite& write) {
    const int code =
        api::ApiErrorOf(write.response.status).value_or(api::ApiError{200, "", ""}).code;
    return code == 0 || code == 409 || code == 429 || code >= 500;
  };
  const int64_t now_ms = context.record.end.now_ms + context.process().wall_offset_ms;
  if (now_ms - context.now.claim->started_at_ms() < 10'000 &&
      std::ranges::any_of(context.record.writes, may_pass)) {
    return;
  }
  findings.Expect(sim::StatusShowsError(*context.now.object, context.trace.forbidden), [&] {
    return absl::StrCat(context.Name(), ": its status does not show why its Job was rejected: ",
                        context.trace.forbidden);
  });
}

// Whether the manager has another state version than the resource, and so cannot follow its run.
// Such an upgrade is not counted as a fault if another resource needs it to recover.
bool StateVersionChanged(const PassTrace& trace) {
  const sim::Entry* entry = trace.start->Find(trace.resource);
  return entry != nullptr &&
         BindingOf(ViewOf(entry->object)).controller_state_version() !=
             trace.start->processes[trace.id.process].configuration->controller_state_version;
}

void FaultFreeOutcomeIsKnown(const VerdictContext& context, Findings& findings) {
  const PassTrace& trace = context.write.trace;
  const Verdict verdict = context.checked.verdict;
  const bool is_known = verdict == Verdict::kAccounted || verdict == Verdict::kPartial;
  if (!is_known && verdict != Verdict::kUnaccounted) return;
  if (!context.is_fault_free || StateVersionChanged(trace)) return;
  // A sidecar injector, clock skew and a plan that another resource made stale are not counted as
  // faults.
  const OperationTruth* run = trace.start->truth.operations.Get(context.checked.operation);
  if (run != nullptr && run->disturbed) return;
  findings.Expect(is_known, [&] {
    return absl::StrCat(api::ShortName(trace.resource),
                        ": recorded an unknown outcome although no fault was injected");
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

std::vector<PropertyInfo> UnknownOutcomeInvariants() {
  return {
      {.name = "fault-free-outcome-is-known",
       .level = Level::kInvariant,
       .risk = Risk::kMisreported,
       .definition = "Without injected faults, an Apply has a known outcome, unless an upgrade "
                     "changes the state version during it.",
       .check = "When an outcome is recorded in a fault-free schedule. Such an upgrade is not "
                "counted as a fault if another resource needs it. Nor are a sidecar injector, "
                "clock skew, or another resource that makes a schema's plan stale, which can all "
                "keep the executor from starting.",
       .at_verdict = {FaultFreeOutcomeIsKnown}},
      {.name = "unknown-outcome-is-justified",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "An Apply is not recorded as unknown while its create may be in flight, or "
                     "by a process that saw the create rejected. Nor is a migration's Apply whose "
                     "result can still be read. None of this applies if the resource was "
                     "deleted, or if its inputs, binding or Lease changed.",
       .check = "Evidence is intact if the only Job and Pod are unmodified and the log is "
                "readable. Jobs, Pods and logs can disappear at any time, so every other unknown "
                "outcome is justified. `./stopgap witness SCENARIO unknown-outcome` shows two "
                "histories that look identical but ended differently.",
       .at_change = {UnknownOutcomeIsJustified}},
      {.name = "refusal-is-reported",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A persistent rejection by the API server is reported to users.",
       .check = "A pass whose request is rejected, with any code, emits a Warning Event with the "
                "server's "
                "message. If the write held a migration's known outcome, an Event also names that "
                "outcome and its Job. If it was the creation of a Job, and the status can be "
                "written, the status has the message too; after a 409, 429, 5xx or no "
                "connection, only once the claim is 10 seconds old.",
       .after_pass = {RefusalIsReported, RejectedOutcomeIsReported, RejectedJobIsShown}},
  };
}

}  // namespace model

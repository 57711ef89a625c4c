// Checks deletion, suspension, version skew, changed inputs and retry delays.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/checks/queries.h"
#include "sim/users/administrator.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

// --- deletion-waits-for-executors, loss-is-announced ---

// An unparsable copy still blocks the migration, so it counts as an empty run.
api::UnresolvedRun RunInCopy(const std::string& annotation) {
  api::UnresolvedRun run;
  if (!api::FromJson(annotation, &run).ok()) run.Clear();
  return run;
}

// Returns whether the status or the annotation holds an unresolved run, and copies it to `run`.
bool HeldRun(const ResourceView& view, api::UnresolvedRun& run) {
  if (view.unresolved != nullptr) {
    run = *view.unresolved;
    return true;
  }
  if (view.migration == nullptr) return false;
  const auto copy = view.meta->annotations().find(api::annotation::kUnresolvedRun);
  if (copy == view.meta->annotations().end()) return false;
  run = view.object->memo->Call<RunInCopy>(copy->second);
  return run.operation_id() != view.migration->status().resolved_run().operation_id() ||
         run.operation_id().empty();
}

// Why the resource still needs its finalizer; empty when it does not.
std::string StillNeeded(const ResourceView& view) {
  if (view.claim != nullptr) return "a claim is stored";
  if (view.proof != nullptr) return "a proof is open";
  if (view.release != nullptr) return "a Lease release is pending";
  return "";
}

void DeletionWaitsForExecutors(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.before;
  if (!context.write.writes.Has(Write::kFinalizerRemoved) || view.key == nullptr) return;
  const std::string needed = StillNeeded(view);
  findings.Expect(needed.empty(), [&] {
    return absl::StrCat(context.Name(), ": the finalizer was removed although ", needed);
  });
}

// The claim must remain until the executor ends, so that the Lease is renewed and then released.
void DeletionWaitsForTheClaim(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || context.before.migration == nullptr || !IsDeleting(context.before))
    return;
  const bool can_run =
      context.operation != nullptr && sim::CanRun(context.world, *context.operation);
  findings.Expect(!can_run, [&] {
    return absl::StrCat(context.Name(),
                        ": a deleting migration gave up a run that can still write");
  });
}

// Admission must reject the create of a pass that read the resource before its deletion.
void DeletionStartsNoJob(const CheckContext& context, Findings& findings) {
  if (!IsJobCreate(context.write.request)) return;
  const ResourceView owner = context.Resource();
  findings.Expect(owner.key != nullptr && !IsDeleting(owner), [&] {
    return absl::StrCat(context.Name(), ": a Job was admitted after its owner's deletion began");
  });
}

// Whether a Warning Event of this pass named the run's outcome, Job, plan and database.
bool IsAnnounced(const CheckContext& context, const api::UnresolvedRun& run) {
  const std::string* const parts[] = {&run.outcome(), &run.job_name(), &run.plan_ref().name(),
                                      &run.target_identity_digest()};
  return std::any_of(context.trace.warnings.begin(), context.trace.warnings.end(),
                     [&](const std::string& warning) {
                       return std::all_of(std::begin(parts), std::end(parts),
                                          [&](const std::string* part) {
                                            return absl::StrContains(warning, *part);
                                          });
                     });
}

void LossIsAnnounced(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.before;
  if (!context.write.writes.Has(Write::kFinalizerRemoved) || view.key == nullptr) return;
  api::UnresolvedRun run;
  if (!IsDeleting(view) || !HeldRun(view, run)) return;
  findings.Expect(IsAnnounced(context, run), [&] {
    return absl::StrCat(
        context.Name(),
        ": deleted an unresolved run without a Warning naming its outcome, Job, plan and database");
  });
}

// Without the finalizer, no pass would see the deletion.
void UnresolvedRunKeepsItsFinalizer(const CheckContext& context, Findings& findings) {
  const sim::Entry* entry = context.after_world.Find(context.trace.resource);
  const ResourceView resource = ViewOf(entry == nullptr ? nullptr : entry->object);
  if (resource.key == nullptr || resource.unresolved == nullptr || AwaitsItsFinalizer(context))
    return;
  // The operator has let go of the resource, which another finalizer keeps.
  if (IsDeleting(resource)) return;
  findings.Expect(HasOperatorFinalizer(resource), [&] {
    return absl::StrCat(context.Name(), ": has an unresolved run but no finalizer");
  });
}

// The status holds only one unresolved run, so replacing it loses the earlier one.
void ReplacedRunIsAnnounced(const CheckContext& context, Findings& findings) {
  if (context.before.migration == nullptr || context.after.migration == nullptr) return;
  api::UnresolvedRun was;
  api::UnresolvedRun is;
  if (!HeldRun(context.before, was)) return;
  const std::string& id = was.operation_id();
  const bool claimed = context.before.claim != nullptr && context.before.claim->id() == id;
  const bool held = HeldRun(context.after, is) && is.operation_id() == id;
  const bool settled = context.after.migration->status().resolved_run().operation_id() == id;
  if (claimed || held || (settled && !id.empty())) return;
  findings.Expect(IsAnnounced(context, was), [&] {
    return absl::StrCat(context.Name(),
                        ": replaced an unresolved run without a Warning naming its outcome, Job, "
                        "plan and database");
  });
}

// --- newer-state-is-untouched: newer state ---

template <class Versions>
bool AnyIsNewer(const Versions& versions, int64_t supported) {
  return std::any_of(versions.begin(), versions.end(),
                     [&](int64_t version) { return version < 0 || version > supported; });
}

}  // namespace

bool IsNewer(const ResourceView& view, int64_t supported) {
  if (view.schema != nullptr) {
    const api::PtahSchemaStatus& status = view.schema->status();
    return AnyIsNewer(
        std::initializer_list<int64_t>{
            status.execution_binding().controller_state_version(),
            status.plan().controller_state_version(), status.applied().controller_state_version(),
            status.pending_observation().plan().controller_state_version()},
        supported);
  }
  const int64_t version = view.migration->status().execution_binding().controller_state_version();
  return version < 0 || version > supported;
}

bool StartsNewer(const PassTrace& trace) {
  const sim::Entry* entry = trace.start->Find(trace.resource);
  const ResourceView start = ViewOf(entry == nullptr ? nullptr : entry->object);
  const sim::Process& process = trace.start->processes[trace.id.process];
  return start.key != nullptr && IsNewer(start, process.configuration->controller_state_version);
}

namespace {

// --- unknown-types-are-inert ---

// The claim may be dropped only if it dispatched nothing, and a migration's only by a rotation or
// deletion (leave-unknown-operations-alone).
bool MayBeDropped(const CheckContext& context) {
  const api::ActiveOperation& claim = *context.before.claim;
  const auto* job =
      context.world.Get<api::Job>(context.trace.resource.namespace_, claim.job_name());
  if (MayHaveDispatched(claim) || job != nullptr) return false;
  const bool rotated = BindingOf(context.before).epoch() != BindingOf(context.after).epoch();
  return context.before.schema != nullptr || IsDeleting(context.before) || rotated;
}

// Describes how this write acts on a claim of an unknown type; empty if it does not.
std::string DoneForUnknown(const CheckContext& context, const ResourceView& resource) {
  const api::Request& request = context.write.request;
  if (request.key.kind == api::Kind::kJob) return "its Job was written";
  if (request.key.kind == api::Kind::kLease && resource.release == nullptr) {
    return "a Lease was written for it";
  }
  if (!context.write.stored || context.before.claim == nullptr || context.after.key == nullptr)
    return "";
  if (context.after.claim != nullptr) {
    return SameMessage(*context.before.claim, *context.after.claim) ? "" : "it was modified";
  }
  if (context.after.release != nullptr && context.before.release == nullptr) {
    return "a release was staged for it";
  }
  const bool recorded =
      (context.after.proof != nullptr && context.before.proof == nullptr) ||
      (context.after.unresolved != nullptr && context.before.unresolved == nullptr);
  if (recorded) return "a result was recorded for it";
  return MayBeDropped(context) ? "" : "it was discarded";
}

void UnknownTypesAreInert(const CheckContext& context, Findings& findings) {
  const ResourceView resource = context.Resource();
  if (resource.key == nullptr || !IsUnknownType(resource)) return;
  const std::string done = DoneForUnknown(context, resource);
  findings.Expect(done.empty(), [&] {
    return absl::StrCat(context.Name(), ": a claim of the unknown type ", resource.claim->type(),
                        " was acted on: ", done);
  });
}

// --- suspension-keeps-the-run: suspension ---

// Whether the Apply is running normally, with its Job, inputs, binding and Lease unchanged.
bool RunsNormally(const PassContext& context) {
  const sim::World& world = context.begin();
  const ResourceView& view = context.start;
  const api::ActiveOperation& claim = *view.claim;
  if (IsDeleting(view) || claim.lease_continuity_lost()) return false;
  if (!PlanMoved(world, view).empty() || JobWasChanged(world, context.trace.resource, claim)) {
    return false;
  }
  if (!SameComponents(BindingOf(view), *context.process().configuration) ||
      claim.execution_binding_id() != BindingOf(view).epoch()) {
    return false;
  }
  const auto found = world.truth.operations.find(claim.id());
  const api::Lease* lease = LeaseOf(world, claim.coordination_digest());
  if (found == world.truth.operations.end() || lease == nullptr ||
      lease->spec().holder_identity() != found->second.holder ||
      EpochOf(*lease) != claim.lease_epoch()) {
    return false;
  }
  const auto* job = world.Get<api::Job>(view.key->namespace_, claim.job_name());
  return job != nullptr && !IsTerminal(*job) && PodsOf(world, job->metadata().uid()).size() <= 1 &&
         !IsOverdue(world, found->second) &&
         WhyNotJobOfClaim(world, context.trace.resource, job->metadata().uid()).empty();
}

void SuspensionKeepsTheRun(const PassContext& context, Findings& findings) {
  const ResourceView& start = context.start;
  if (context.IsDisturbed() || !IsSuspended(start)) return;
  if (start.claim == nullptr || !IsApply(*start.claim) || !MayHaveDispatched(*start.claim)) return;
  if (!RunsNormally(context)) return;
  // Restoring a record takes precedence, and the next pass follows immediately.
  if (context.trace.writes.Has(Write::kRecordRestored) && context.result.requeue_after_ms == 0)
    return;
  const bool retained =
      context.now.claim != nullptr && context.now.claim->id() == start.claim->id();
  const api::Lease* lease = LeaseOf(context.end, start.claim->coordination_digest());
  // Also require the write: if no time has passed, the timestamps match without a renewal.
  const bool renewed = lease != nullptr && context.trace.writes.Has(Write::kLeaseHeld) &&
                       lease->spec().renew_time_ms() >= context.WallMs();
  const bool requeues =
      context.result.requeue_after_ms && *context.result.requeue_after_ms <= kPollMaxMs;
  findings.Expect(retained && renewed && requeues, [&] {
    return absl::StrCat(context.Name(), ": while it is suspended, its run ",
                        !retained  ? "was abandoned"
                        : !renewed ? "did not have its Lease renewed"
                                   : "was not requeued in time");
  });
}

// A proof comes before suspension (prove-before-ordinary-work).
void SuspendedProofRenewsItsLease(const PassContext& context, Findings& findings) {
  if (!IsSuspended(context.start)) return;
  const std::optional<std::string> error = ProofRenewalError(context);
  if (!error) return;
  findings.Expect(error->empty(),
                  [&] { return absl::StrCat(context.Name(), ": while suspended, ", *error); });
}

// --- changed-inputs-void-the-result: moved inputs ---

void ChangedInputsVoidTheResult(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || !MayHaveDispatched(*context.before.claim)) return;
  const bool moved =
      context.before.meta->generation() != ObservedGenerationOf(context.before) ||
      context.before.claim->execution_binding_id() != BindingOf(context.before).epoch();
  const auto* job = context.world.Get<api::Job>(context.trace.resource.namespace_,
                                                context.before.claim->job_name());
  if (!moved || job == nullptr || !IsTerminal(*job)) return;
  const bool unread = IsUnknownOutcome(OutcomeOf(context)) && !context.trace.read_result;
  findings.Expect(unread, [&] {
    return absl::StrCat(context.Name(),
                        ": read a result although the run's spec or binding had changed");
  });
}

// --- readings-pause-before-a-retry: read-only retries ---

int64_t RetryDeadlineOf(const ResourceView& view) {
  return view.schema != nullptr ? NextTimeOf(view) : view.claim->retry_not_before_ms();
}

void ReadingsPauseBeforeARetry(const CheckContext& context, Findings& findings) {
  if (context.write.writes.Has(Write::kReadingRetried) && context.after.claim != nullptr) {
    const int64_t wait = RetryDeadlineOf(context.after) - context.WallMs();
    // A longer pause, such as a back-off, only changes details-keep-their-values.
    findings.Expect(wait >= FailureRetryMs(context.after, context.timing()), [&] {
      return absl::StrCat(context.Name(), ": scheduled a retry after ", wait, " ms instead of ",
                          FailureRetryMs(context.after, context.timing()), " ms");
    });
  }
  if (!IsJobCreate(context.write.request)) return;
  const sim::Entry* entry = context.trace.start->Find(context.trace.resource);
  const ResourceView start = ViewOf(entry == nullptr ? nullptr : entry->object);
  if (start.key == nullptr || start.claim == nullptr || start.claim->attempt() <= 1 ||
      IsApply(*start.claim)) {
    return;
  }
  const bool waited = RetryDeadlineOf(start) <= context.WallMs();
  findings.Expect(waited, [&] {
    return absl::StrCat(context.Name(), ": retried a reading before its delay had passed");
  });
}

// A reading is not retried while a Pod of its deleted Job still runs (build-the-job).
void GoneJobPauses(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kReadingRetried)) return;
  const api::ActiveOperation& claim = *context.before.claim;
  if (claim.job_uid().empty() ||
      context.world.Get<api::Job>(context.trace.resource.namespace_, claim.job_name()) != nullptr) {
    return;
  }
  const bool stopped = !MayStillRead(context, claim.job_name(), claim.job_uid());
  findings.Expect(stopped, [&] {
    return absl::StrCat(context.Name(), ": scheduled a retry while a Pod of ", claim.job_name(),
                        ", which is gone, still runs");
  });
}

// A reading that blocks the resource would block it again, so the next one must wait.
void RefusedReadingPauses(const CheckContext& context, Findings& findings) {
  if (context.before.claim == nullptr || IsApply(*context.before.claim) ||
      IsUnknownType(context.before) || context.after.key == nullptr ||
      context.after.claim != nullptr || *context.after.phase != api::phase::kBlocked) {
    return;
  }
  findings.Expect(NextTimeOf(context.after) > context.WallMs(), [&] {
    return absl::StrCat(context.Name(), ": a ", context.before.claim->type(),
                        " blocked the resource without delaying the next attempt");
  });
}

// A Job built differently by another release cannot be validated, so the reading is retried.
void RebuiltJobIsReadAgain(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.before;
  if (view.claim == nullptr || IsApply(*view.claim) || IsDeleting(view) || IsSuspended(view) ||
      view.meta->generation() != ObservedGenerationOf(view) ||
      view.claim->execution_binding_id() != BindingOf(view).epoch()) {
    return;
  }
  const bool again = context.write.writes.Has(Write::kReadingRetried);
  const bool is_dropped = context.write.writes.Has(Write::kClaimDiscarded) ||
                          BindingOf(context.after).epoch() != BindingOf(view).epoch();
  const bool read = context.after.claim == nullptr && !is_dropped;
  if (!again && !read) return;
  const auto* job = context.world.Get<api::Job>(view.key->namespace_, view.claim->job_name());
  if (job == nullptr || !BuildsDifferentJob(*context.process().configuration, *job)) return;
  findings.Expect(again, [&] {
    return absl::StrCat(context.Name(),
                        ": accepted the result of a Job that another release built differently");
  });
}

void NewerStateIsUntouched(const CheckContext& context, Findings& findings) {
  findings.Expect(!StartsNewer(context.trace) || !HasSeenTheResource(context), [&] {
    return absl::StrCat(context.Name(), ": a write to ", api::ShortName(context.write.request.key),
                        " although its state was written by a newer manager");
  });
}

// A manager that cannot read a resource must not replace the one that can.
void OlderReleaseDoesNotStart(const StepContext& context, Findings& findings) {
  if (context.step.kind() != sim::StepKind::kPerson) return;
  const auto release = sim::ReleaseStarted(context.step);
  if (!release) return;
  for (const sim::Entry& entry : context.before.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    const bool is_newer = IsNewer(view, release->controller_state_version);
    findings.Expect(!is_newer, [&] {
      return absl::StrCat(api::ShortName(*view.key),
                          ": a manager started although it cannot read this resource's state");
    });
  }
}

// These two properties forbid writes, so a pass without any must count too.
void CountNewerState(const PassContext& context, Findings& findings) {
  if (StartsNewer(context.trace)) findings.Premise();
}

void CountUnknownType(const PassContext& context, Findings& findings) {
  if (IsUnknownType(context.start)) findings.Premise();
}

}  // namespace

std::vector<PropertyInfo> LifecycleInvariants() {
  return {
      {.name = "deletion-waits-for-executors",
       .level = Level::kInvariant,
       .risk = Risk::kHalfApplied,
       .definition = "A deleted resource remains until none of its executors can write to the "
                     "database.",
       .check = "When the finalizer is removed, no claim, proof or pending release is stored; "
                "operator-stops-no-executor covers an Apply that can run without one. A deleted "
                "migration retains its claim while the Apply can run. No Job is admitted once "
                "deletion has begun.",
       .at_write = {DeletionWaitsForExecutors, DeletionWaitsForTheClaim, DeletionStartsNoJob}},
      {.name = "loss-is-announced",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "A Warning Event is emitted before an unresolved run is deleted or replaced.",
       .check = "The Event names the outcome, Job, plan and database. The migration retains its "
                "finalizer until then.",
       .at_write = {LossIsAnnounced, ReplacedRunIsAnnounced, UnresolvedRunKeepsItsFinalizer}},
      {.name = "newer-state-is-untouched",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .definition = "A manager refuses to start if a newer version has stored state. A pass that "
                     "reads such state changes nothing, not even a Lease.",
       .check = "At each upgrade or rollback, and for every pass that starts with such a "
                "resource. A pass that was paused before the state appeared must store nothing in "
                "the resource.",
       .at_step = {OlderReleaseDoesNotStart},
       .at_request = {NewerStateIsUntouched},
       .after_pass = {CountNewerState}},
      {.name = "unknown-types-are-inert",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A manager does not act on a claim of an unknown type, except to drop one "
                     "that dispatched nothing.",
       .check = "No Job, Lease or result is written for it. It is removed only if it has no mark, "
                "no Job UID and no Job, and a migration's only by a rotation or deletion.",
       .at_request = {UnknownTypesAreInert},
       .after_pass = {CountUnknownType}},
      {.name = "suspension-keeps-the-run",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .may_stop_sql = true,
       .definition = "Suspending a resource does not interrupt a running Apply.",
       .check = "No write removes the claim without an outcome (claim-or-record). Each pass that "
                "meets no fault or pause retains it while the Job runs, renews the Lease and "
                "requeues within a minute or, for a proof, before the Lease expires.",
       .after_pass = {SuspensionKeepsTheRun, SuspendedProofRenewsItsLease}},
      {.name = "changed-inputs-void-the-result",
       .level = Level::kInvariant,
       .risk = Risk::kMisreported,
       .definition = "If the spec changes during an Apply, or the binding changes incompatibly, "
                     "the result is not read and the outcome is unknown.",
       .check = "When the claim of a finished Job is removed, the pass has not read the log.",
       .at_write = {ChangedInputsVoidTheResult}},
      {.name = "readings-pause-before-a-retry",
       .level = Level::kInvariant,
       .risk = Risk::kNoPause,
       .definition = "A failed reading is retried, but only after its delay.",
       .check = "The retry is scheduled at most a tenth after `failureRetryInterval`. "
                "No Pod of a deleted Job is still running. A "
                "reading that blocks the resource delays the next. A Job that another release "
                "built differently is retried.",
       .at_write = {ReadingsPauseBeforeARetry, GoneJobPauses, RebuiltJobIsReadAgain,
                    RefusedReadingPauses}},
  };
}

}  // namespace model

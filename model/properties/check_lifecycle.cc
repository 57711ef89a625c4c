// Deletion, suspension, records that go unseen, fences and retries.
//
// See: deletion-waits-for-executors, newer-state-is-untouched, unknown-types-are-inert,
// suspension-keeps-the-run, moved-inputs-are-not-harvested, loss-is-announced,
// readings-pause-before-a-retry.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/properties/checks.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

constexpr int64_t kSupervisionMaxMs = 5'000;
constexpr int64_t kDefaultFailureRetryMs = 30'000;

// --- deletion-waits-for-executors, loss-is-announced: the finalizer goes ---

// The unresolved run that the migration holds, in its record or only in the copy.
bool HeldRun(const ResourceView& view, api::UnresolvedRun& run) {
  if (view.unresolved != nullptr) {
    run = *view.unresolved;
    return true;
  }
  if (view.migration == nullptr) return false;
  const auto copy = view.meta->annotations().find(api::annotation::kUnresolvedRun);
  if (copy == view.meta->annotations().end()) return false;
  // One that nobody can read holds the migration all the same, and has no parts to name.
  if (!api::FromJson(copy->second, &run).ok()) run.Clear();
  return run.operation_id() != view.migration->status().resolved_run().operation_id() ||
         run.operation_id().empty();
}

// Why the resource still needs its finalizer; empty when it does not.
std::string StillNeeded(const CheckContext& context, const ResourceView& view) {
  if (view.claim != nullptr) return "a claim is stored";
  if (view.proof != nullptr) return "a proof is open";
  if (view.release != nullptr) return "a release is owed";
  for (const auto& [id, operation] : context.world.truth.operations) {
    if (!operation.mutating || operation.resource_uid != view.meta->uid()) continue;
    if (operation.lost) continue;
    // A migration's record goes with it and does not hold it
    // (docs/lifecycle/objects.md#copy-of-an-unresolved-run), nor does the copy that stands for a
    // record that was lost (announce-the-loss); and a reading that saw every file applied settled a
    // run that can change nothing any more, whatever it still does.
    api::UnresolvedRun run;
    if (operation.family == sim::Family::kMigration && (HeldRun(view, run) || !operation.open)) {
      continue;
    }
    if (sim::CanRun(context.world, operation)) return absl::StrCat(id, " can still run");
  }
  return "";
}

void DeletionWaitsForExecutors(const CheckContext& context, const ResourceView& view,
                               Findings& findings) {
  const std::string needed = StillNeeded(context, view);
  findings.Expect(Property::kDeletionWaitsForExecutors, needed.empty(), [&] {
    return absl::StrCat(context.Name(), ": the finalizer was removed although ", needed);
  });
}

// What a deleting resource waits for is over when its claim goes: its record will not wait.
void DeletionWaitsForTheClaim(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || context.before.migration == nullptr || !IsDeleting(context.before))
    return;
  const bool can_run =
      context.operation != nullptr && sim::CanRun(context.world, *context.operation);
  findings.Expect(Property::kDeletionWaitsForExecutors, !can_run, [&] {
    return absl::StrCat(context.Name(),
                        ": a deleting migration gave up a run that can still write");
  });
}

// Whether a Warning of the pass named all that is known of the run.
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

void LossIsAnnounced(const CheckContext& context, const ResourceView& view, Findings& findings) {
  api::UnresolvedRun run;
  if (!IsDeleting(view) || !HeldRun(view, run)) return;
  findings.Expect(Property::kLossIsAnnounced, IsAnnounced(context, run), [&] {
    return absl::StrCat(context.Name(),
                        ": an unresolved run goes with its migration, and no Warning "
                        "named its outcome, Job, plan and database first");
  });
}

// Without its finalizer no pass would see the deletion. Where somebody may have come between two
// calls of a pass, it is for the next one to mend.
void UnresolvedRunKeepsItsFinalizer(const CheckContext& context, Findings& findings) {
  const sim::Entry* entry = context.after_world.Find(context.trace.resource);
  const ResourceView resource = ViewOf(entry == nullptr ? nullptr : entry->object);
  if (resource.key == nullptr || resource.unresolved == nullptr || context.trace.resumed) return;
  const auto& finalizers = resource.meta->finalizers();
  const bool held =
      std::find(finalizers.begin(), finalizers.end(), api::kMigrationFinalizer) != finalizers.end();
  findings.Expect(Property::kLossIsAnnounced, held, [&] {
    return absl::StrCat(context.Name(),
                        ": an unresolved run would go with a deletion that nobody announces");
  });
}

// There is one place for an unresolved run: one that is not settled and makes room for another is
// lost.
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
  findings.Expect(Property::kLossIsAnnounced, IsAnnounced(context, was), [&] {
    return absl::StrCat(context.Name(),
                        ": an unresolved run gave way to another record, and no Warning named its "
                        "outcome, Job, plan and database first");
  });
}

// --- newer-state-is-untouched: newer state ---

template <class Versions>
bool AnyIsNewer(const Versions& versions, int64_t supported) {
  return std::any_of(versions.begin(), versions.end(),
                     [&](int64_t version) { return version < 0 || version > supported; });
}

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

}  // namespace

bool StartsNewer(const PassTrace& trace) {
  const sim::Entry* entry = trace.start->Find(trace.resource);
  const ResourceView start = ViewOf(entry == nullptr ? nullptr : entry->object);
  const sim::Process& process = trace.start->processes[trace.id.process];
  return start.key != nullptr && IsNewer(start, process.configuration->controller_state_version);
}

namespace {

// --- unknown-types-are-inert: types nobody knows ---

// Rotation and deletion retire it; else a schema drops one of which nothing was dispatched
// (leave-unknown-operations-alone).
bool MayBeDropped(const CheckContext& context) {
  const api::ActiveOperation& claim = *context.before.claim;
  const bool rotated = BindingOf(context.before).epoch() != BindingOf(context.after).epoch();
  if (IsDeleting(context.before) || rotated) return true;
  return context.before.schema != nullptr && !MayHaveDispatched(claim) &&
         context.world.Get<api::Job>(context.trace.resource.namespace_, claim.job_name()) ==
             nullptr;
}

// What was done for a claim of an unknown type by this write; empty for nothing.
std::string DoneForUnknown(const CheckContext& context, const ResourceView& resource) {
  const api::Request& request = context.write.request;
  if (request.key.kind == api::Kind::kJob) return "its Job was touched";
  if (request.key.kind == api::Kind::kLease && resource.release == nullptr) {
    return "a realm was touched for it";
  }
  if (!context.write.stored || context.before.claim == nullptr || context.after.key == nullptr)
    return "";
  if (context.after.claim != nullptr) {
    return SameMessage(*context.before.claim, *context.after.claim) ? "" : "it was worked on";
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
  findings.Expect(Property::kUnknownTypesAreInert, done.empty(), [&] {
    return absl::StrCat(context.Name(), ": a claim of the unknown type ", resource.claim->type(),
                        " was not left alone: ", done);
  });
}

// --- suspension-keeps-the-run: suspension ---

// Whether this is an Apply whose Job runs as its claim has it, in the claim's own realm: nothing
// but suspension is new about it.
bool RunsUndisturbed(const PassContext& context) {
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
         !IsOverUnheard(world, found->second) &&
         WhyNotJobOfClaim(world, context.trace.resource, job->metadata().uid()).empty();
}

void SuspensionKeepsTheRun(const PassContext& context, Findings& findings) {
  const ResourceView& start = context.start;
  if (context.trace.faulted || context.trace.resumed || !IsSuspended(start)) return;
  if (start.claim == nullptr || !IsApply(*start.claim) || !MayHaveDispatched(*start.claim)) return;
  if (!RunsUndisturbed(context)) return;
  // What came back is written first, and the next pass follows at once.
  if (context.trace.writes.Has(Write::kRecordRestored) && context.result.requeue_after_ms == 0)
    return;
  const bool kept = context.now.claim != nullptr && context.now.claim->id() == start.claim->id();
  const api::Lease* lease = LeaseOf(context.end, start.claim->coordination_digest());
  // Asked for the write too: where no time has passed, the times are equal without one.
  const bool renewed = lease != nullptr && context.trace.writes.Has(Write::kLeaseHeld) &&
                       lease->spec().renew_time_ms() == context.WallMs();
  const bool looks_again =
      context.result.requeue_after_ms && *context.result.requeue_after_ms <= kSupervisionMaxMs;
  findings.Expect(Property::kSuspensionKeepsTheRun, kept && renewed && looks_again, [&] {
    return absl::StrCat(context.Name(), ": while it is suspended, its run ",
                        !kept      ? "was given up"
                        : !renewed ? "lost the renewal of its realm"
                                   : "is not looked at again in time");
  });
}

// Suspension stops the readings of a proof, but not Lease renewal (pause-a-suspended-proof).
void SuspendedProofRenewsItsLease(const PassContext& context, Findings& findings) {
  if (!IsSuspended(context.start)) return;
  const std::optional<std::string> error = ProofRenewalError(context);
  if (!error) return;
  findings.Expect(Property::kSuspensionKeepsTheRun, error->empty(),
                  [&] { return absl::StrCat(context.Name(), ": while suspended, ", *error); });
}

// --- moved-inputs-are-not-harvested: moved inputs ---

void MovedInputsAreNotHarvested(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || !MayHaveDispatched(*context.before.claim)) return;
  const bool moved =
      context.before.meta->generation() != ObservedGenerationOf(context.before) ||
      context.before.claim->execution_binding_id() != BindingOf(context.before).epoch();
  const auto* job = context.world.Get<api::Job>(context.trace.resource.namespace_,
                                                context.before.claim->job_name());
  if (!moved || job == nullptr || !IsTerminal(*job)) return;
  const bool unread = IsDoubt(OutcomeOf(context)) && !context.trace.read_log;
  findings.Expect(Property::kMovedInputsAreNotHarvested, unread, [&] {
    return absl::StrCat(context.Name(),
                        ": a result was read although what the run was decided from has moved");
  });
}

// --- readings-pause-before-a-retry: read-only retries ---

int64_t FailureRetryMs(const ResourceView& view) {
  const api::ExecutionSpec& execution =
      view.schema != nullptr ? view.schema->spec().execution() : view.migration->spec().execution();
  const int64_t seconds = execution.failure_retry_interval_seconds();
  return seconds > 0 ? seconds * 1000 : kDefaultFailureRetryMs;
}

int64_t RetryDeadlineOf(const ResourceView& view) {
  return view.schema != nullptr ? NextTimeOf(view) : view.claim->retry_not_before_ms();
}

void ReadingsPauseBeforeARetry(const CheckContext& context, Findings& findings) {
  if (context.write.writes.Has(Write::kReadingRetried) && context.after.claim != nullptr) {
    const int64_t wait = RetryDeadlineOf(context.after) - context.WallMs();
    findings.Expect(
        Property::kReadingsPauseBeforeARetry, wait >= FailureRetryMs(context.after), [&] {
          return absl::StrCat(context.Name(), ": a reading is to run again after ", wait, " ms");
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
  findings.Expect(Property::kReadingsPauseBeforeARetry, waited, [&] {
    return absl::StrCat(context.Name(), ": a reading runs again before its delay is over");
  });
}

// Whether the next reading leads to the run that has just failed, because nobody is asked.
bool LeadsToTheSameRun(const ResourceView& view) {
  return view.migration != nullptr && *view.phase == api::phase::kVerifyingHistory &&
         view.migration->spec().policy().apply() == api::apply_policy::kAlways &&
         view.migration->status().last_run().outcome() == api::run_outcome::kFailed;
}

// So that one waits as long as a reading that failed itself
// (docs/internals/decisions.md#back-off-after-a-failed-run-under-always).
void FailedReadingPauses(const CheckContext& context, Findings& findings) {
  if (RetiresApply(context) && LeadsToTheSameRun(context.after)) {
    const int64_t wait = NextTimeOf(context.after) - context.WallMs();
    findings.Expect(
        Property::kReadingsPauseBeforeARetry, wait >= FailureRetryMs(context.after),
        [&] { return absl::StrCat(context.Name(), ": what failed is to run again at once"); });
  }
  if (!context.write.writes.Has(Write::kClaimWritten) || !LeadsToTheSameRun(context.before) ||
      context.after.claim->type() != api::operation::kHistory) {
    return;
  }
  findings.Expect(Property::kReadingsPauseBeforeARetry,
                  NextTimeOf(context.before) <= context.WallMs(), [&] {
                    return absl::StrCat(context.Name(),
                                        ": what failed is to run again before its delay is over");
                  });
}

// build-the-job: beside a Pod of a Job that is gone nothing runs again.
void GoneJobPauses(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kReadingRetried)) return;
  const api::ActiveOperation& claim = *context.before.claim;
  if (claim.job_uid().empty() ||
      context.world.Get<api::Job>(context.trace.resource.namespace_, claim.job_name()) != nullptr) {
    return;
  }
  const bool stopped = !MayStillRead(context, claim.job_name(), claim.job_uid());
  findings.Expect(Property::kReadingsPauseBeforeARetry, stopped, [&] {
    return absl::StrCat(context.Name(), ": a reading is to run again while a Pod of ",
                        claim.job_name(), ", which is gone, still runs");
  });
}

// What a reading refused stays so until somebody changes it, so the next one waits.
void RefusedReadingPauses(const CheckContext& context, Findings& findings) {
  if (context.before.claim == nullptr || IsApply(*context.before.claim) ||
      IsUnknownType(context.before) || context.after.key == nullptr ||
      context.after.claim != nullptr || *context.after.phase != api::phase::kBlocked) {
    return;
  }
  findings.Expect(Property::kReadingsPauseBeforeARetry,
                  NextTimeOf(context.after) > context.WallMs(), [&] {
                    return absl::StrCat(context.Name(), ": a ", context.before.claim->type(),
                                        " refused what it read, and the next one does not wait");
                  });
}

// A reading whose Job another builder made cannot be confirmed, so it runs again.
void RebuiltJobIsReadAgain(const CheckContext& context, Findings& findings) {
  const ResourceView& view = context.before;
  if (view.claim == nullptr || IsApply(*view.claim) || IsDeleting(view) || IsSuspended(view) ||
      view.meta->generation() != ObservedGenerationOf(view) ||
      view.claim->execution_binding_id() != BindingOf(view).epoch()) {
    return;
  }
  const bool again = context.write.writes.Has(Write::kReadingRetried);
  const bool read =
      context.after.claim == nullptr && !context.write.writes.Has(Write::kClaimDiscarded);
  if (!again && !read) return;
  const auto* job = context.world.Get<api::Job>(view.key->namespace_, view.claim->job_name());
  if (job == nullptr || !BuildsAnother(*context.process().configuration, *job)) return;
  findings.Expect(Property::kReadingsPauseBeforeARetry, again, [&] {
    return absl::StrCat(context.Name(), ": a reading whose Job another builder made was read");
  });
}

}  // namespace

void CheckLifecycleSent(const CheckContext& context, Findings& findings) {
  if (StartsNewer(context.trace)) {
    findings.Violate(Property::kNewerStateIsUntouched, [&] {
      return absl::StrCat(context.Name(), ": a write to ",
                          api::ShortName(context.write.request.key),
                          " although its state was written by a newer manager");
    });
  }
  UnknownTypesAreInert(context, findings);
}

void CheckLifecycleStored(const CheckContext& context, Findings& findings) {
  ReadingsPauseBeforeARetry(context, findings);
  FailedReadingPauses(context, findings);
  GoneJobPauses(context, findings);
  RebuiltJobIsReadAgain(context, findings);
  RefusedReadingPauses(context, findings);
  if (context.write.writes.Has(Write::kFinalizerRemoved) && context.before.key != nullptr) {
    DeletionWaitsForExecutors(context, context.before, findings);
    LossIsAnnounced(context, context.before, findings);
  }
  ReplacedRunIsAnnounced(context, findings);
  UnresolvedRunKeepsItsFinalizer(context, findings);
  DeletionWaitsForTheClaim(context, findings);
  MovedInputsAreNotHarvested(context, findings);
}

void CheckLifecycleEnded(const PassContext& context, Findings& findings) {
  if (StartsNewer(context.trace)) findings.Premise(Property::kNewerStateIsUntouched);
  if (IsUnknownType(context.start)) findings.Premise(Property::kUnknownTypesAreInert);
  SuspensionKeepsTheRun(context, findings);
  SuspendedProofRenewsItsLease(context, findings);
}

}  // namespace model

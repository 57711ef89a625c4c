#include "model/table/phrases.h"

#include <array>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "model/catalog/objects.h"
#include "model/checks/queries.h"
#include "model/passes/check_context.h"

namespace model::table {
namespace {

namespace api = lifecycle::api;

constexpr char kStoresTheSnapshot[] = "stores the snapshot";
constexpr char kDiscardsTheSnapshot[] = "discards the snapshot";

struct FactPhrases {
  absl::string_view yes, no;
};

FactPhrases PhrasesOf(Fact fact) {
  switch (fact) {
    case Fact::kSchema:
      return {"the resource is a schema", "the resource is a migration"};
    case Fact::kDeleting:
      return {"the resource is being deleted", "the resource is not being deleted"};
    case Fact::kSuspended:
      return {"the resource is suspended", "the resource is not suspended"};
    case Fact::kSpecEdited:
      return {"the spec changed", "the spec is unchanged"};
    case Fact::kBindingChanged:
      return {"the execution binding changed", "the execution binding is unchanged"};
    case Fact::kTemplateChanged:
      return {"the Job template changed", "the Job template is unchanged"};
    case Fact::kJobExists:
      return {"the Job exists", "no Job exists"};
    case Fact::kJobAltered:
      return {"the Job was altered", "the Job is unaltered"};
    case Fact::kNoResult:
      return {"the executor left no definite result", "the executor left a definite result"};
    case Fact::kRunMayWrite:
      return {"the Lease is left to expire because an executor may still write (`mayWriteUntil`)",
              "no unresolved run keeps the Lease"};
    case Fact::kJobFailed:
      return {"the Job failed", "the Job has not failed"};
    case Fact::kJobFinished:
      return {"the Job has finished", "the Job has not finished"};
    case Fact::kJobSucceeds:
      return {"the Job succeeds", "the Job does not succeed"};
    case Fact::kMarked:
      return {"`dispatchStarted` is set", "`dispatchStarted` is not set"};
    case Fact::kExpired:
      return {"the claim has expired undispatched", "the claim has not expired"};
    case Fact::kSqlMayHaveStarted:
      return {"SQL may have started", "no SQL has run"};
    case Fact::kLeaseHeld:
      return {"the Lease is held", "the Lease is free"};
    case Fact::kReleaseMatches:
      return {"the Lease is still held under the recorded epoch",
              "the Lease is no longer held under the recorded epoch"};
    case Fact::kLeaseLost:
      return {"the claim records a lost Lease", "the claim records no lost Lease"};
    case Fact::kEpochRecorded:
      return {"the claim names its epoch", "the claim lacks its epoch"};
    case Fact::kLeftToExpire:
      return {"the patch left the Lease to expire", "the Lease is not left to expire"};
    case Fact::kReleasePending:
      return {"`pendingLockRelease` is set", "no release is pending"};
    case Fact::kProofPending:
      return {"`pendingObservation` is set", "no proof is pending"};
    case Fact::kUnresolved:
      return {"`unresolvedRun` is set", "no run is unresolved"};
    case Fact::kOutcomeRecorded:
      return {"the outcome is recorded", "no outcome is recorded"};
    case Fact::kExecutorMayRun:
      return {"the executor may still run", "the executor has stopped"};
    case Fact::kOutcomeUnknown:
      return {"the outcome is unknown", "the outcome is known"};
    case Fact::kRetirement:
      return {"the retirement record is stored", "no retirement record is stored"};
    case Fact::kRetiredJob:
      return {"the record names a Job", "the record names no Job"};
    case Fact::kUidRecorded:
      return {"the Job's UID is recorded", "no Job UID is recorded"};
    case Fact::kTtlSet:
      return {"the Job has a TTL", "the Job has no TTL"};
    case Fact::kSnapshot:
      return {"the snapshot is stored", "no snapshot is stored"};
    case Fact::kProjected:
      return {"the plan owns a projection", "the plan owns no projection"};
    case Fact::kApprovalSpent:
      return {"the approval is spent", "the approval is unspent"};
    case Fact::kClaim:
      return {"the claim is still stored", "there is no claim"};
    case Fact::kFinalizer:
      return {"the finalizer is set", "there is no finalizer"};
    case Fact::kEvidenceGone:
      return {"the Job or its Pod is gone", "the Job and its Pod exist"};
  }
  return {};
}

ResourceView ViewIn(const sim::World& world, const api::Key& resource) {
  const sim::Entry* entry = world.Find(resource);
  return ViewOf(entry == nullptr ? nullptr : entry->object);
}

const api::Configuration& RunningConfiguration(const sim::World& world) {
  for (const sim::Process& process : world.processes) {
    if (process.running) return *process.configuration;
  }
  STOPGAP_UNREACHABLE("no manager is running");
}

bool HasApplyClaim(const ResourceView& view) {
  return view.claim != nullptr && IsApply(*view.claim);
}

bool HasRetirement(const ResourceView& view) {
  return view.schema != nullptr && api::HasRetirement(view.schema->status());
}

// Ignores the outcome and the restored record of an earlier run.
bool HasOutcomeOf(const api::ActiveOperation& apply, const ResourceView& view) {
  if (view.migration == nullptr) return view.proof != nullptr;
  return view.migration->status().last_run().job_name() == apply.job_name() ||
         (view.unresolved != nullptr && view.unresolved->operation_id() == apply.id());
}

// Whether the status has the outcome of the latest Apply.
bool HasOutcome(const ResourceView& view) {
  if (view.claim != nullptr && IsApply(*view.claim)) return HasOutcomeOf(*view.claim, view);
  return view.proof != nullptr || view.unresolved != nullptr ||
         (view.migration != nullptr && view.migration->status().has_last_run());
}

bool HasUnknownOutcome(const ResourceView& view) {
  if (view.proof != nullptr) return view.proof->outcome() != api::proof_outcome::kApplySucceeded;
  return view.migration != nullptr &&
         IsUnknownOutcome(view.migration->status().last_run().outcome());
}

template <class Resource>
void SetSharedFacts(const Resource& resource, const sim::World& world, Facts& facts) {
  const api::ExecutionBinding& binding = resource.status().execution_binding();
  const api::Configuration& running = RunningConfiguration(world);
  facts.Set(Fact::kSuspended, resource.spec().suspend());
  if (!resource.status().has_execution_binding()) return;
  facts.Set(Fact::kSpecEdited,
            resource.metadata().generation() != resource.status().observed_generation());
  facts.Set(Fact::kBindingChanged,
            binding.controller_state_version() != running.controller_state_version ||
                binding.ptah_version() != running.ptah_version ||
                binding.executor_image() != running.executor_image ||
                binding.runner_protocol_version() != running.runner_protocol_version);
}

void SetJobFacts(const sim::World& world, const api::Key& resource, const std::string& name,
                 Facts& facts) {
  const sim::Entry* entry = world.Find({api::Kind::kJob, resource.namespace_, name});
  facts.Set(Fact::kJobExists, entry != nullptr);
  if (entry == nullptr) return facts.Set(Fact::kEvidenceGone, true);
  const auto& job = entry->object->As<api::Job>();
  if (IsTerminal(job)) facts.Set(Fact::kEvidenceGone, PodsOf(world, job.metadata().uid()).empty());
  facts.Set(Fact::kJobFinished, IsTerminal(job));
  facts.Set(Fact::kJobFailed, IsTrue(job.status().conditions(), "Failed"));
  facts.Set(Fact::kTtlSet, job.spec().has_ttl_seconds_after_finished());
  if (ViewIn(world, resource).claim != nullptr)
    facts.Set(Fact::kJobAltered, !WhyNotJobOfClaim(world, resource, job.metadata().uid()).empty());
}

// Whether the log of a migration's Apply has a frame that says what was applied.
bool HasDefiniteResult(const sim::World& world, const api::ActiveOperation& claim) {
  const std::optional<api::FramePayload> frame =
      FrameOf(world, world.truth.operations.Get(claim.id()));
  if (!frame) return false;
  if (!frame->has_migration_run()) return !frame->uncertain();  // The runner refused to start.
  return frame->migration_run().outcome() != api::report_outcome::kUnknown;
}

void SetClaimFacts(const sim::World& world, const ResourceView& view, Facts& facts) {
  const api::ActiveOperation& claim = *view.claim;
  facts.Set(Fact::kMarked, claim.dispatch_started());
  if (IsApply(claim) && !MayHaveDispatched(claim))
    facts.Set(Fact::kExpired, IsLateApply(claim, world.now_ms));
  facts.Set(Fact::kUidRecorded, !claim.job_uid().empty());
  facts.Set(Fact::kSnapshot, claim.has_admission_snapshot());
  facts.Set(Fact::kLeaseLost, claim.lease_continuity_lost());
  if (const api::Lease* lease = LeaseOf(world, claim.coordination_digest()))
    facts.Set(Fact::kEpochRecorded, EpochOf(*lease) == claim.lease_epoch());
  SetJobFacts(world, *view.key, claim.job_name(), facts);
  if (view.migration != nullptr && IsApply(claim) && facts.Has({Fact::kJobFailed}))
    facts.Set(Fact::kNoResult, !HasDefiniteResult(world, claim));
}

// Returns whether `object` is an approval with the condition Consumed.
bool IsSpentApproval(sim::Handle object) {
  if (object == nullptr) return false;
  const auto spent = [](const auto& approval) {
    return IsTrue(approval.status().conditions(), api::condition::kConsumed);
  };
  if (object->key.kind == api::Kind::kPtahSchemaApproval)
    return spent(object->As<api::PtahSchemaApproval>());
  return object->key.kind == api::Kind::kPtahMigrationApproval &&
         spent(object->As<api::PtahMigrationApproval>());
}

void SetObjectFacts(const sim::World& world, const ResourceView& view, Facts& facts) {
  const sim::OperationTruth* operation =
      view.claim == nullptr ? nullptr : world.truth.operations.Get(view.claim->id());
  facts.Set(Fact::kSqlMayHaveStarted, false);
  for (const auto& [id, run] : world.truth.operations) {
    const bool is_earlier_run = HasApplyClaim(view) && id != view.claim->id();
    if (is_earlier_run) continue;
    const bool is_dispatched = run.marked || run.created != sim::Count::kNone;
    if (run.mutating && run.resource_uid == view.meta->uid() && is_dispatched)
      facts.Set(Fact::kSqlMayHaveStarted, true);
  }
  facts.Set(Fact::kLeaseHeld, false);
  if (view.schema != nullptr) facts.Set(Fact::kProjected, false);
  for (const sim::Entry& entry : world.objects) {
    const api::Kind kind = entry.object->key.kind;
    const api::ObjectMeta& meta = api::MetaOf(*entry.object->message);
    if (kind == api::Kind::kLease &&
        !entry.object->As<api::Lease>().spec().holder_identity().empty()) {
      facts.Set(Fact::kLeaseHeld, true);
    }
    if (view.schema != nullptr && IsProjection(entry.object)) facts.Set(Fact::kProjected, true);
    if (operation != nullptr && !meta.uid().empty() && meta.uid() == operation->approval_uid)
      facts.Set(Fact::kApprovalSpent, IsSpentApproval(entry.object));
  }
}

bool IsForReading(const SentWrite& sent) {
  const ResourceView view = ViewIn(*sent.world_before, sent.trace.resource);
  return view.claim != nullptr && !HasApplyClaim(view);
}

// Whether a manager is within the time that it gives a missing Job's create (give-the-create-time).
bool AwaitsItsCreate(const sim::World& world, const ResourceView& view) {
  return absl::c_any_of(world.processes, [&](const sim::Process& process) {
    const auto absent = process.MemoryOf(*view.key)->absent_jobs.find(view.meta->uid());
    if (absent == process.MemoryOf(*view.key)->absent_jobs.end()) return false;
    const int64_t waited_ms = world.now_ms - process.started_ms - absent->second.first_missed_ms;
    return waited_ms < api::Timing{}.create_window_ms;
  });
}

Disturbance DisturbanceOfAct(sim::Act act) {
  using enum sim::Act;
  if (act == kApprove || act == kApproveAsAnother) return Disturbance::kNone;
  if (act == kDeleteJob) return Disturbance::kDeletedJob;
  if (act == kAnnotateJob) return Disturbance::kAnnotatedJob;
  if (act == kDeleteLease) return Disturbance::kDeletedLease;
  if (act == kEditSpec) return Disturbance::kEditedSpec;
  if (act == kRebuild) return Disturbance::kNewTemplate;
  const bool rotates = absl::c_linear_search(
      std::array{kUpgrade, kUpgradePtah, kUpgradeExecutor, kUpgradeProtocol, kUpgradeStorage}, act);
  return rotates ? Disturbance::kNewBinding : Disturbance::kOther;
}

// Whether the write gives a new claim an approval that an earlier claim has spent, or unspends one.
bool ReusesApproval(const SentWrite& sent, const ResourceView& after) {
  if (IsSpentApproval(sent.before) && sent.after != nullptr) return !IsSpentApproval(sent.after);
  if (!sent.writes.Has(Write::kJobCreated) || !HasApplyClaim(after)) return false;
  const sim::Truth& truth = sent.world_before->truth;
  const sim::OperationTruth* apply = truth.operations.Get(after.claim->id());
  const sim::ApprovalTruth* approval =
      apply == nullptr ? nullptr : truth.approvals.Get(apply->approval_uid);
  return approval != nullptr &&
         absl::c_any_of(approval->spent_by, [&](const std::string& id) { return id != apply->id; });
}

// Whether the first pass after an outage records an undisturbed success as unknown, because its Job
// is gone.
bool LosesASuccess(const SentWrite& sent, const ResourceView& before, const ResourceView& after) {
  if (!HasApplyClaim(before) || HasApplyClaim(after) || !HasUnknownOutcome(after)) return false;
  const sim::World& world = *sent.world_before;
  const sim::OperationTruth* apply = world.truth.operations.Get(before.claim->id());
  return world.processes[sent.trace.id.process].is_down && apply != nullptr && apply->finished_ok &&
         !apply->disturbed &&
         world.Get<api::Job>(before.key->namespace_, before.claim->job_name()) == nullptr;
}

// Whether the Lease of `view`'s pending release is still held under the recorded epoch.
bool IsReleaseOwed(const sim::World& world, const ResourceView& view) {
  const api::Lease* lease = LeaseOf(world, view.release->coordination_digest());
  const std::string holder = api::HolderIdentity(view.meta->uid(), view.release->operation_id());
  return lease != nullptr && lease->spec().holder_identity() == holder &&
         EpochOf(*lease) == view.release->lease_epoch();
}

Action ActionOfOutcome(const ResourceView& after) {
  constexpr auto kDecisive = Action::Role::kDecisive;
  if (HasUnknownOutcome(after)) return {kDecisive, "records an unknown outcome", true};
  return {kDecisive, "records the Job's result"};
}

}  // namespace

absl::string_view PhraseOf(Literal literal) {
  const FactPhrases phrases = PhrasesOf(literal.fact);
  return literal.value ? phrases.yes : phrases.no;
}

Facts FactsOf(const sim::World& world, const api::Key& resource) {
  Facts facts;
  facts.Set(Fact::kSchema, resource.kind == api::Kind::kPtahSchema);
  const ResourceView view = ViewIn(world, resource);
  if (view.key == nullptr) return facts;
  facts.Set(Fact::kDeleting, view.meta->deletion_timestamp_ms() != 0);
  facts.Set(Fact::kFinalizer, !view.meta->finalizers().empty());
  facts.Set(Fact::kClaim, view.claim != nullptr);
  facts.Set(Fact::kReleasePending, view.release != nullptr);
  facts.Set(Fact::kOutcomeRecorded, HasOutcome(view));
  if (HasOutcome(view)) facts.Set(Fact::kOutcomeUnknown, HasUnknownOutcome(view));
  if (view.schema != nullptr) {
    SetSharedFacts(*view.schema, world, facts);
    facts.Set(Fact::kProofPending, view.proof != nullptr);
    if (view.proof != nullptr)
      facts.Set(Fact::kExecutorMayRun, view.proof->observe_after_ms() > world.now_ms);
    facts.Set(Fact::kRetirement, HasRetirement(view));
  } else {
    SetSharedFacts(*view.migration, world, facts);
    facts.Set(Fact::kUnresolved, view.unresolved != nullptr);
  }
  if (HasRetirement(view)) {
    const api::PendingBindingRetirement record = api::RetirementOf(view.schema->status());
    facts.Set(Fact::kRetiredJob, record.has_job());
    if (view.claim == nullptr) {
      SetJobFacts(world, resource, record.job().name(), facts);
      facts.Set(Fact::kUidRecorded, !record.job().uid().empty());
    }
  }
  if (view.release != nullptr) facts.Set(Fact::kReleaseMatches, IsReleaseOwed(world, view));
  if (view.claim != nullptr) SetClaimFacts(world, view, facts);
  SetObjectFacts(world, view, facts);
  facts.Set(Fact::kLeftToExpire, facts.Has({Fact::kLeaseHeld}) && view.claim == nullptr &&
                                     view.proof == nullptr && view.release == nullptr);
  if (view.unresolved != nullptr)
    facts.Set(Fact::kRunMayWrite,
              facts.Has({Fact::kLeftToExpire}) && view.unresolved->may_write_until_ms() != 0);
  return facts;
}

Facts FactsBefore(const SentWrite& sent) {
  const ResourceView view = ViewIn(*sent.world_before, sent.trace.resource);
  Facts facts;
  facts.Set(Fact::kMarked, HasApplyClaim(view) && view.claim->dispatch_started());
  facts.Set(Fact::kProofPending, view.proof != nullptr);
  facts.Set(Fact::kReleasePending, view.release != nullptr);
  return facts;
}

std::string DeadlineOf(const sim::World& world, const api::Key& resource) {
  const ResourceView view = ViewIn(world, resource);
  if (view.key == nullptr) return "";
  if (view.claim != nullptr) {
    if (!AwaitsItsCreate(world, view)) return "";
    return absl::StrCat("a late create (", api::Timing{}.create_window_ms / 1000, " s)");
  }
  if (view.proof != nullptr)
    return view.proof->observe_after_ms() > world.now_ms ? "`observeAfter`" : "";
  return NextTimeOf(view) > world.now_ms ? "`nextReconciliationTime`" : "";
}

int64_t TemplateOf(const sim::World& world) { return RunningConfiguration(world).builder_revision; }

Action ActionOf(const SentWrite& sent) {
  using enum Write;
  using enum Action::Role;
  const WriteSet writes = sent.writes;
  const ResourceView before = ViewOf(sent.before), after = ViewOf(sent.after);
  const auto any_of = [&](const WriteSet& set) { return writes.HasAnyOf(set); };
  std::string phrase = DescribeWrite(writes, sent.before, sent.after);
  if (any_of(WriteSet(kApplySucceeded) | kApplyUnknown | kRunAccounted) &&
      !writes.Has(kSchemaBindingRotated)) {
    return ActionOfOutcome(after);
  }
  if (HasRetirement(before) && !HasRetirement(after))
    return {kDecisive, "clears the retirement record"};
  if (writes == kLeaseHeld && sent.before != nullptr &&
      sent.before->As<api::Lease>().spec().holder_identity() ==
          sent.after->As<api::Lease>().spec().holder_identity()) {
    return {kUnnamed, phrase};
  }
  // So a new write leaves the other rows as they are.
  if (HasUnrecognized(writes)) return {kUnnamed, phrase};
  if (writes == kCopyWritten || writes == kLeaseFenced) return {kUnnamed, phrase};
  if (writes == kJobCleanupSet) return {kRoutine, "gives the Job a TTL"};
  if (writes == kClaimWritten && !IsApply(*after.claim)) {
    const bool starts_proof =
        after.proof != nullptr && after.claim->type() == api::operation::kObserve;
    if (starts_proof) return {kDecisive, "starts the proof"};
    if (after.claim->type() == api::operation::kResolve && after.proof == nullptr)
      return {kDecisive, "reads the artifact and the database again"};
    return {kDecisive,
            absl::StrCat(after.proof != nullptr ? "claims the proof's " : "claims the next ",
                         after.claim->type())};
  }
  if (writes == (WriteSet(kClaimDiscarded) | kFailureShown))
    return {kDecisive, "drops the claim and reports a failure"};
  if (writes == kFinalizerRemoved) return {kDecisive, "removes the finalizer"};
  if (writes == kSchemaClaimEndedByDeletion) return {kDecisive, "drops the claim"};
  if (writes == kJobCreated && IsForReading(sent)) return {kDecisive, "creates the reading's Job"};
  if (writes == kJobAdopted) return {kDecisive, "adopts the Job"};
  if (writes == kJobRecorded) return {kRoutine, "records `jobUID`"};
  if (writes == kDispatchMark) return {kRoutine, "sets `dispatchStarted`"};
  if (writes == kLeaseEpochRecorded) return {kNotable, "records the epoch"};
  if (writes == kSnapshotStored) return {kRoutine, kStoresTheSnapshot};
  if (writes == kSnapshotDropped) return {kNotable, kDiscardsTheSnapshot};
  if (writes == kPlanProjected) return {kRoutine, "writes a projection"};
  if (writes == kReleaseCleared) return {kDecisive, "clears `pendingLockRelease`"};
  if (any_of(WriteSet(kLeaseLossRecorded) | kProofLeaseLost | kMarkWithdrawn | kRecordRestored))
    return {kNotable, phrase};
  // Every write that starts or ends a claim, a proof or an unresolved run decides something.
  const bool decides =
      (before.claim == nullptr) != (after.claim == nullptr) ||
      (before.proof == nullptr) != (after.proof == nullptr) ||
      any_of(WriteSet(kJobCreated) | kLeaseReleased | kReadingRetried | kRunAcknowledged |
             kSchemaBindingRotated | kMigrationBindingRotated | kFailureShown);
  return {decides ? kDecisive : kRoutine, phrase, writes.Has(kApplyUnknown)};
}

Action AsSequelOf(const std::vector<Action>& earlier, const Action& action) {
  const bool has_discarded = !earlier.empty() && earlier.back().phrase == kDiscardsTheSnapshot;
  if (!has_discarded || action.phrase != kStoresTheSnapshot) return action;
  return {Action::Role::kNotable, "takes a new one"};
}

absl::string_view SentenceOf(Hazard hazard, bool occurs) {
  switch (hazard) {
    case Hazard::kCreate:
      return occurs ? "Recovery sometimes creates the Job."
                    : "After such a stop, the manager never creates a Job for this claim.";
    case Hazard::kApprovalReused:
      return occurs ? "Another claim sometimes uses the spent approval."
                    : "Another claim can never use the approval: if this one is dropped, a person "
                      "must approve again.";
    case Hazard::kOtherTemplate:
      return occurs ? "A Job sometimes differs from the stored snapshot."
                    : "The manager never creates a Job that differs from the stored snapshot.";
    case Hazard::kOtherProjection:
      return occurs ? "A projection is sometimes rewritten, or differs from the plan of its Job."
                    : "The manager never rewrites a projection, and never creates the Job while "
                      "one differs from the plan.";
    case Hazard::kSuccessExpires:
      return occurs ? "An outage that outlasts the TTL makes even a success unknown."
                    : "An outage never makes a success unknown.";
    case Hazard::kBothOrNeither:
      return occurs ? "Status sometimes has both the claim and its outcome, or neither."
                    : "Status has the claim or its outcome: never both, never neither.";
    case Hazard::kReleaseForgotten:
      return occurs ? "The record is sometimes cleared before the Lease is released or lost."
                    : "The record is never cleared before the Lease is released or lost.";
    case Hazard::kWorkDuringRetirement:
      return occurs ? "A claim or another rotation sometimes starts meanwhile."
                    : "The manager never starts a claim or another rotation while the record is "
                      "stored.";
    case Hazard::kRelease:
      return occurs ? "Recovery sometimes releases the Lease."
                    : "Recovery never releases the Lease.";
  }
  return "";
}

uint32_t HazardsOf(const SentWrite& sent) {
  const ResourceView before = ViewIn(*sent.world_before, sent.trace.resource);
  const ResourceView after = ViewIn(*sent.world_after, sent.trace.resource);
  uint32_t hazards = 0;
  const auto add = [&](Hazard hazard, bool present) {
    hazards |= uint32_t{present} << static_cast<int>(hazard);
  };
  const bool creates = sent.writes.Has(Write::kJobCreated) && !IsForReading(sent);
  const bool claims = sent.writes.Has(Write::kClaimWritten);
  add(Hazard::kCreate, creates);
  add(Hazard::kApprovalReused, ReusesApproval(sent, after));
  add(Hazard::kSuccessExpires, LosesASuccess(sent, before, after));
  add(Hazard::kReleaseForgotten, sent.writes.Has(Write::kReleaseCleared) &&
                                     before.release != nullptr &&
                                     IsReleaseOwed(*sent.world_before, before));
  add(Hazard::kOtherTemplate,
      creates && HasApplyClaim(before) &&
          !MatchesSnapshot(static_cast<const api::Job&>(*sent.request.body), *before.claim));
  add(Hazard::kOtherProjection, creates && !CanBeProjected(*sent.world_before, before));
  add(Hazard::kOtherProjection, IsProjection(sent.before));
  add(Hazard::kBothOrNeither, HasApplyClaim(before) && MayHaveDispatched(*before.claim) &&
                                  HasApplyClaim(after) == HasOutcomeOf(*before.claim, after));
  add(Hazard::kRelease, sent.writes.Has(Write::kLeaseReleased));
  add(Hazard::kWorkDuringRetirement,
      HasRetirement(before) && (claims || sent.writes.Has(Write::kSchemaBindingRotated)));
  return hazards;
}

absl::string_view PhraseOf(Disturbance disturbance) {
  switch (disturbance) {
    case Disturbance::kKilledPod:
      return "a killed Pod";
    case Disturbance::kDelay:
      return "a slow Job";
    case Disturbance::kDeletedJob:
      return "a deleted Job";
    case Disturbance::kAnnotatedJob:
      return "an annotated Job";
    case Disturbance::kDeletedLease:
      return "a deleted Lease";
    case Disturbance::kEditedSpec:
      return "an edited lock timeout";
    case Disturbance::kNewTemplate:
      return "one new Job template";
    case Disturbance::kNewBinding:
      return "an upgrade";
    case Disturbance::kNone:
    case Disturbance::kOutage:
    case Disturbance::kPause:
    case Disturbance::kSecondApply:
    case Disturbance::kOther:
      break;
  }
  return "other events";
}

Disturbance DisturbanceOf(const sim::World& before, const sim::WorldStep& step) {
  const bool waits = step.kind() == sim::StepKind::kAdvanceClock && step.cost == 0;
  if (waits && before.processes.front().is_down) return Disturbance::kOutage;
  if (step.kind() == sim::StepKind::kPerson) return DisturbanceOfAct(step.As<sim::UserStep>().act);
  if (step.cost == 0) return Disturbance::kNone;
  if (step.kind() == sim::StepKind::kAdvanceClock || step.Is(sim::RunStep::kPause))
    return Disturbance::kDelay;
  const bool kills = step.Is(sim::KillPodStep::kHard) || step.Is(sim::KillPodStep::kGraceful) ||
                     step.Is(sim::KillPodStep::kAfterFrame) || step.Is(sim::KillPodStep::kOrphan);
  return kills ? Disturbance::kKilledPod : Disturbance::kOther;
}

Disturbance DisturbanceOf(const PassRecord& record) {
  if (!record.result) return Disturbance::kPause;
  if (record.end.truth.apply_claims > 1) return Disturbance::kSecondApply;
  const auto has_plain_fault = [](const SentWrite& sent) {
    return sent.fault != WriteFault::kNone;
  };
  const bool lasts = !record.end.truth.rejections.empty() || !record.end.in_flight.empty();
  const bool read_failed =
      record.trace.read_failed ||
      (record.trace.faulted && absl::c_none_of(record.writes, has_plain_fault));
  return lasts || read_failed ? Disturbance::kOther : Disturbance::kNone;
}

bool StagesRelease(const SentWrite& sent) {
  return ViewOf(sent.before).release == nullptr && ViewOf(sent.after).release != nullptr;
}

}  // namespace model::table

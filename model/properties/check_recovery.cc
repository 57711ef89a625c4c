// Liveness: checks that passes make progress, and determines where a scenario ends. end_state.h
// defines the state that recovery must reach.
//
// See: rotation-finishes, deletion-finishes, publication-resumes, docs/gate/properties.md.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/retirement.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"
#include "sim/kube/kubelet.h"
#include "sim/ptah/database.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether a rotation has left cleanup pending.
bool RotationOpen(const ResourceView& view) {
  return view.schema != nullptr && api::HasRetirement(view.schema->status());
}

bool DeletionOpen(const ResourceView& view) {
  return view.meta->deletion_timestamp_ms() != 0 && !view.meta->finalizers().empty();
}

// Whether a Plan claim has stored its plan and not yet published it.
bool SchemaPublicationOpen(const sim::World& world, const ResourceView& view) {
  if (view.claim == nullptr || view.claim->type() != api::operation::kPlan) return false;
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind != api::Kind::kPtahSchemaPlan) continue;
    const auto& plan = entry.object->As<api::PtahSchemaPlan>();
    if (plan.spec().schema_ref().uid() == view.meta->uid() &&
        plan.spec().execution_binding_id() == view.claim->execution_binding_id() &&
        plan.metadata().uid() != view.schema->status().plan().uid() &&
        !IsTrue(plan.status().conditions(), api::condition::kReady)) {
      return true;
    }
  }
  return false;
}

// Whether a History found pending files but the status does not name their plan yet.
bool MigrationPublicationOpen(const sim::World& world, const ResourceView& view) {
  if (*view.phase != api::phase::kPlanning || view.claim != nullptr) return false;
  const api::PtahMigrationStatus& status = view.migration->status();
  if (!status.has_plan()) return status.history().pending_count() > 0;
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind != api::Kind::kPtahMigrationPlan) continue;
    const auto& plan = entry.object->As<api::PtahMigrationPlan>();
    if (plan.spec().migration_ref().uid() == view.meta->uid() &&
        plan.spec().history_fingerprint() == status.history().fingerprint() &&
        plan.metadata().uid() != status.plan().uid()) {
      return true;
    }
  }
  return false;
}

bool PublicationOpen(const sim::World& world, const ResourceView& view) {
  return view.schema != nullptr ? SchemaPublicationOpen(world, view)
                                : MigrationPublicationOpen(world, view);
}

void UnusedLeaseBecomesFree(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kLeaseHeld)) return;
  const ResourceView resource = context.Resource();
  const sim::OperationTruth* operation =
      HolderOf(context.world, context.write.after->As<api::Lease>());
  const bool recorded =
      operation != nullptr &&
      ((resource.claim != nullptr && resource.claim->id() == operation->id) ||
       (resource.proof != nullptr && resource.proof->apply_operation_id() == operation->id));
  findings.Expect(Property::kUnusedLeaseBecomesFree, recorded, [&] {
    return absl::StrCat(context.Name(),
                        ": acquired or renewed the Lease for a claim that no longer exists");
  });
}

// HasWatchedLapse relies on the controller's memory, so what a pass puts there must be true.
void LeaseIsRememberedAsStored(const PassContext& context, const api::Lease& awaited,
                               Findings& findings) {
  if (context.trace.resumed) return;  // The Lease may have changed since the pass read it.
  const auto observation_of =
      [&](const sim::Process& process) -> std::optional<api::LeaseObservation> {
    const auto& observations = process.MemoryOf(context.trace.resource)->leases;
    const auto found = observations.find(awaited.metadata().name());
    if (found == observations.end()) return std::nullopt;
    return found->second;
  };
  const auto seen = observation_of(context.end.processes[context.trace.id.process]);
  if (!seen || seen == observation_of(context.process())) return;
  const bool is_stored = seen->uid == awaited.metadata().uid() &&
                         seen->version == context.end.Find(api::KeyOf(awaited))->version;
  findings.Expect(Property::kUnusedLeaseBecomesFree, is_stored, [&] {
    return absl::StrCat(context.Name(),
                        ": watches a version of the Lease that is not the stored one");
  });
}

// A process that has watched a Lease expire must take it over.
void LapsedRealmIsTaken(const PassContext& context, const api::Lease& awaited, Findings& findings) {
  const bool lapsed = HasWatchedLapse(context.trace, awaited, context.begin().now_ms);
  findings.Expect(Property::kUnusedLeaseBecomesFree, !lapsed, [&] {
    return absl::StrCat(context.Name(), ": still waits for a Lease that it has watched expire");
  });
}

// Whether the retired Job can be cleared: it and its Pods have stopped and, for an Apply, the proof
// holds the Lease.
bool JobCanBeWorkedOff(const PassContext& context, const api::PendingBindingRetirement& record) {
  const std::string& uid = record.job().uid();
  if (uid.empty()) return false;
  const sim::World& world = context.begin();
  const auto* job = world.Get<api::Job>(context.start.key->namespace_, record.job().name());
  if (job != nullptr && job->metadata().uid() == uid && !IsTerminal(*job)) return false;
  const auto pods = PodsOf(world, uid);
  if (!std::all_of(pods.begin(), pods.end(), [](const api::Pod* pod) { return HasStopped(*pod); }))
    return false;
  if (context.start.claim != nullptr) {
    return context.start.claim->job_name() == record.job().name();
  }
  return context.start.proof != nullptr && HoldsProofsRealm(world, context.start) &&
         context.now.proof != nullptr && HoldsProofsRealm(context.end, context.now);
}

// A pass must clear a retired plan or Job as soon as it can, even under suspension.
void RotationFinishes(const PassContext& context, Findings& findings) {
  if (!RotationOpen(context.start) || IsDeleting(context.start) ||
      context.start.release != nullptr || context.now.key == nullptr ||
      !context.result.status.ok() || context.trace.faulted || context.trace.resumed) {
    return;
  }
  const api::PendingBindingRetirement was = api::RetirementOf(context.start.schema->status());
  const api::PendingBindingRetirement is = api::RetirementOf(context.now.schema->status());
  if (!was.has_plan() && !JobCanBeWorkedOff(context, was)) return;
  const bool worked_off = was.has_plan() ? !is.has_plan() : !is.has_job();
  findings.Expect(Property::kRotationFinishes, worked_off, [&] {
    return absl::StrCat(context.Name(), ": a retired ", was.has_plan() ? "plan" : "Job",
                        " was not cleared although it was ready",
                        IsSuspended(context.start) ? ", under suspension" : "");
  });
}

constexpr int64_t kDefaultIntervalMs = 600'000;

int64_t IntervalMsOf(const ResourceView& view) {
  const int64_t seconds = view.schema != nullptr ? view.schema->spec().interval_seconds()
                                                 : view.migration->spec().interval_seconds();
  return seconds > 0 ? seconds * 1000 : kDefaultIntervalMs;
}

// An idle resource must requeue within its interval, unless its engine is unsupported.
void RequeuesWithinInterval(const PassContext& context, Findings& findings) {
  const ResourceView& now = context.now;
  if (now.key == nullptr || now.claim != nullptr || IsSuspended(now) || IsDeleting(now)) return;
  if (context.trace.faulted || !context.result.status.ok()) return;
  if (api::DialectOfEngine(TargetOf(now).engine()).empty()) return;
  const auto& after_ms = context.result.requeue_after_ms;
  const Property property = RecoveryPropertyOf(context.end, now);
  // Another manager may have set the deadline by its own clock.
  const int64_t longest_ms =
      std::max(IntervalMsOf(now), PauseAfterAFailureMs(now)) + ClockSpreadMs(context.end);
  findings.Expect(property, after_ms && *after_ms <= longest_ms, [&] {
    return absl::StrCat(context.Name(), ": did not requeue within its interval");
  });
}

// A requeue alone settles nothing, so a migration may not sleep through a reading that is due.
void UnresolvedRunIsRead(const PassContext& context, Findings& findings) {
  const ResourceView& now = context.now;
  if (now.unresolved == nullptr || now.claim != nullptr || IsDeleting(now)) return;
  const bool sleeps = context.result.status.ok() && context.result.requeue_after_ms > 0;
  if (!sleeps || now.unresolved->may_write_until_ms() > context.WallMs()) return;
  // A pass that resumed has scheduled the reading by an earlier time.
  const bool due = NextTimeOf(now) <= context.WallMs() && !context.trace.stale_clock;
  findings.Expect(Property::kUnresolvedRunIsReadAgain, !due, [&] {
    return absl::StrCat(context.Name(), ": did not start the reading that is due");
  });
}

constexpr int64_t kJobPollMaxMs = 5'000;  // docs/lifecycle/objects.md#constants.

// The simulator treats every requeue of up to a minute as due at once, so a poll that is too slow
// would not change the states that it reaches.
void RecordedJobIsPolled(const PassContext& context, Findings& findings) {
  const api::ActiveOperation* claim = context.now.claim;
  if (claim == nullptr || claim->job_uid().empty() || !context.result.status.ok()) return;
  const auto& after_ms = context.result.requeue_after_ms;
  findings.Expect(Property::kEveryClaimEnds, after_ms && *after_ms <= kJobPollMaxMs, [&] {
    return absl::StrCat(context.Name(),
                        ": did not requeue within five seconds while following its Job");
  });
}

}  // namespace

void CheckRecoveryStored(const CheckContext& context, Findings& findings) {
  UnusedLeaseBecomesFree(context, findings);
}

void CheckRecoveryEnded(const PassContext& context, Findings& findings) {
  if (const api::Lease* awaited = AwaitedLease(context)) {
    LeaseIsRememberedAsStored(context, *awaited, findings);
    LapsedRealmIsTaken(context, *awaited, findings);
  }
  RequeuesWithinInterval(context, findings);
  UnresolvedRunIsRead(context, findings);
  RecordedJobIsPolled(context, findings);
  RotationFinishes(context, findings);
}

void PremisesOfRecovery(const sim::World& world, const ResourceView& view, Findings& findings) {
  if (view.claim != nullptr) {
    findings.Premise(Property::kEveryClaimEnds);
    const bool known = world.truth.operations.contains(view.claim->id());
    if (known && IsApply(*view.claim) && MayHaveDispatched(*view.claim)) {
      findings.Premise(Property::kEveryOutcomeIsRecorded);
    }
  }
  if (view.proof != nullptr) findings.Premise(Property::kEveryProofCompletes);
  if (view.unresolved != nullptr) findings.Premise(Property::kUnresolvedRunIsReadAgain);
  if (RotationOpen(view)) findings.Premise(Property::kRotationFinishes);
  if (DeletionOpen(view)) findings.Premise(Property::kDeletionFinishes);
  if (PublicationOpen(world, view)) findings.Premise(Property::kPublicationResumes);
}

Property RecoveryPropertyOf(const sim::World& world, const ResourceView& view) {
  if (view.key == nullptr) return Property::kRecoveryEnds;
  if (DeletionOpen(view)) return Property::kDeletionFinishes;
  if (RotationOpen(view)) return Property::kRotationFinishes;
  if (PublicationOpen(world, view)) return Property::kPublicationResumes;
  if (view.proof != nullptr) return Property::kEveryProofCompletes;
  if (view.claim != nullptr) {
    return IsApply(*view.claim) && MayHaveDispatched(*view.claim)
               ? Property::kEveryOutcomeIsRecorded
               : Property::kEveryClaimEnds;
  }
  if (view.unresolved != nullptr) return Property::kUnresolvedRunIsReadAgain;
  if (view.release != nullptr) return Property::kUnusedLeaseBecomesFree;
  return Property::kRecoveryEnds;
}

bool IsOwed(const ResourceView& view) {
  return view.release != nullptr || (view.claim != nullptr && IsApply(*view.claim)) ||
         RotationOpen(view) || DeletionOpen(view);
}

bool AccountOpen(const sim::World& world) {
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    if (view.proof != nullptr || view.unresolved != nullptr || IsOwed(view)) return true;
  }
  return false;
}

namespace {

// Whether the resource's remaining work is outside the scenario.
bool IsOutOfScope(const sim::World& world, const ResourceView& view, int operations,
                  Readings readings) {
  if (view.claim != nullptr) {
    // The History after a migration's Apply is inside the scenario, as is a claim of an unknown
    // type. Other readings depend on `readings`.
    const std::string& type = view.claim->type();
    if (readings == Readings::kAll) return false;
    if (type == api::operation::kResolve) return true;
    return readings == Readings::kOfRuns &&
           (type == api::operation::kVerify || type == api::operation::kObserve ||
            type == api::operation::kPlan);
  }
  // All Applies are settled and cleaned up.
  return world.truth.apply_claims >= operations && view.meta->finalizers().empty() &&
         *view.phase != api::phase::kVerifyingHistory && *view.phase != api::phase::kReading;
}

// Whether a pass is paused. Its remaining writes are part of the scenario.
bool HasPausedPass(const sim::World& world) {
  return std::any_of(world.processes.begin(), world.processes.end(), [](const auto& process) {
    return process.running &&
           std::any_of(process.work.begin(), process.work.end(),
                       [](const sim::Work& work) { return work.paused != nullptr; });
  });
}

// An executor that ended on a lost node is finished, although its Pod remains until deleted.
bool MayStillRun(const sim::PodRun& run) {
  return run.lost_at_ms == 0 || run.state != sim::RunState::kEnded;
}

}  // namespace

bool HasEnded(const sim::World& world, int operations, Readings readings) {
  if (readings == Readings::kEndless) return false;
  if (world.truth.apply_claims > operations) return true;
  if (world.truth.replanning != sim::Replanning::kNotFollowed)
    return world.truth.replanning == sim::Replanning::kOver;
  if (AccountOpen(world) || HasPausedPass(world)) return false;
  bool put_away = true;
  bool any = false;
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    any = true;
    put_away = put_away && IsOutOfScope(world, view, operations, readings);
  }
  // Once all resources are deleted, only executors and in-flight requests matter.
  return any ? put_away
             : std::none_of(world.runs.begin(), world.runs.end(), MayStillRun) &&
                   world.in_flight.empty();
}

}  // namespace model

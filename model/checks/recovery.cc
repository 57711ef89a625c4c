// Liveness: checks that passes make progress, and determines where a scenario ends. end_state.h
// defines the state that recovery must reach.
//
// See: model/judge/properties.h.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/retirement.h"
#include "model/checks/queries.h"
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

void UnusedLeaseBecomesFree(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kLeaseHeld)) return;
  const ResourceView resource = context.Resource();
  const sim::OperationTruth* operation =
      HolderOf(context.world, context.write.after->As<api::Lease>());
  const bool recorded =
      operation != nullptr &&
      ((resource.claim != nullptr && resource.claim->id() == operation->id) ||
       (resource.proof != nullptr && resource.proof->apply_operation_id() == operation->id));
  findings.Expect(recorded, [&] {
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
  findings.Expect(is_stored, [&] {
    return absl::StrCat(context.Name(),
                        ": watches a version of the Lease that is not the stored one");
  });
}

// A process that has watched a Lease expire must take it over.
void LapsedRealmIsTaken(const PassContext& context, Findings& findings) {
  const api::Lease* awaited = AwaitedLease(context);
  if (awaited == nullptr) return;
  LeaseIsRememberedAsStored(context, *awaited, findings);
  const bool lapsed = HasWatchedLapse(context.trace, *awaited, context.begin().now_ms);
  findings.Expect(!lapsed, [&] {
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
      !context.result.status.ok() || context.IsDisturbed()) {
    return;
  }
  const api::PendingBindingRetirement was = api::RetirementOf(context.start.schema->status());
  const api::PendingBindingRetirement is = api::RetirementOf(context.now.schema->status());
  if (!was.has_plan() && !JobCanBeWorkedOff(context, was)) return;
  const bool worked_off = was.has_plan() ? !is.has_plan() : !is.has_job();
  findings.Expect(worked_off, [&] {
    return absl::StrCat(context.Name(), ": a retired ", was.has_plan() ? "plan" : "Job",
                        " was not cleared although it was ready",
                        IsSuspended(context.start) ? ", under suspension" : "");
  });
}

// An idle resource must requeue within its interval, unless its engine is unsupported.
void RequeuesWithinInterval(const PassContext& context, Findings& findings) {
  const ResourceView& now = context.now;
  if (now.key == nullptr || now.claim != nullptr || IsSuspended(now) || IsDeleting(now)) return;
  if (context.trace.faulted || !context.result.status.ok()) return;
  if (api::DialectOfEngine(TargetOf(now).engine()).empty()) return;
  const auto& after_ms = context.result.requeue_after_ms;
  // Another manager may have set the deadline by its own clock.
  const int64_t longest_ms =
      std::max(IntervalMs(now, context.timing()), PauseAfterAFailureMs(now, context.timing())) +
      ClockSpreadMs(context.end);
  findings.Expect(after_ms && *after_ms <= WithJitter(longest_ms), [&] {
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
  findings.Expect(!due, [&] {
    return absl::StrCat(context.Name(), ": did not start the reading that is due");
  });
}

void RecordedJobIsPolled(const PassContext& context, Findings& findings) {
  const api::ActiveOperation* claim = context.now.claim;
  if (claim == nullptr || claim->job_uid().empty() || !context.result.status.ok()) return;
  const auto& after_ms = context.result.requeue_after_ms;
  findings.Expect(after_ms && *after_ms <= kPollMaxMs, [&] {
    return absl::StrCat(context.Name(),
                        ": did not requeue within a minute while following its Job");
  });
}

}  // namespace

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
    // After a failed Apply, a schema gets to the next one only through all of its readings.
    const bool retries = view.schema != nullptr && world.truth.apply_claims < operations &&
                         !view.schema->status().unconfirmed_apply().failure().empty();
    if (retries) return false;
    if (type == api::operation::kResolve) return true;
    return readings == Readings::kOfRuns &&
           (type == api::operation::kVerify || type == api::operation::kObserve ||
            type == api::operation::kPlan);
  }
  // All Applies are settled and cleaned up.
  return world.truth.apply_claims >= operations && view.meta->finalizers().empty() &&
         *view.phase != api::phase::kVerifyingHistory && *view.phase != api::phase::kReading;
}

// Whether a pass is paused, or an entry point other than a reconciler is due. Their writes are part
// of the scenario.
bool HasUnfinishedWork(const sim::World& world) {
  for (const sim::Process& process : world.processes) {
    for (const sim::Work& work : process.work) {
      const bool counts = work.paused != nullptr || !work.Reconciles();
      if (counts && sim::IsDue(world, process, work)) return true;
    }
  }
  return false;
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
  if (AccountOpen(world) || HasUnfinishedWork(world)) return false;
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

std::vector<PropertyInfo> RecoveryInvariants() {
  return {
      {.name = "running-job-is-polled",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A pass that leaves a claim with a recorded Job requeues within a minute.",
       .check = "For each pass that succeeds.",
       .after_pass = {RecordedJobIsPolled}},
      {.name = "idle-resource-is-requeued",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A pass that leaves no claim requeues within `spec.interval`, unless the "
                     "resource is suspended, deleted or has an unsupported engine.",
       .check = "For each pass that meets no fault. A tenth and any skew between two managers are "
                "added. After "
                "a failure, the pass may wait for a longer failure retry interval.",
       .after_pass = {RequeuesWithinInterval}},
      {.name = "unresolved-run-is-read-again",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A migration with an unresolved run starts a new reading within one "
                     "interval, unless it is suspended, deleted or refused, or the run's executor "
                     "may still write.",
       .check = "No pass sleeps once `nextReconciliationTime` has passed.",
       .after_pass = {UnresolvedRunIsRead}},
      {.name = "unused-lease-becomes-free",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A Lease that is no longer needed is released or expires.",
       .check = "It is acquired or renewed only for a stored claim or proof. A process that has "
                "watched it expire takes it over.",
       .at_write = {UnusedLeaseBecomesFree},
       .after_pass = {LapsedRealmIsTaken}},
      {.name = "rotation-finishes",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "The plan and Job retired by a rotation are cleared as soon as possible.",
       .check = "For each pass that meets no fault or pause, even under suspension.",
       .after_pass = {RotationFinishes}},
      {.name = "no-spin",
       .level = Level::kInvariant,
       .kind = PropertyKind::kRecovery,
       .risk = Risk::kNoPause,
       .definition = "The controller never requeues immediately forever without writing.",
       .check = "The fault-free state graph has no cycle of such passes."},
  };
}

}  // namespace model

// What a state still has to come back from, and whether the run has ended.
//
// See: rotation-finishes, deletion-finishes, publication-resumes, docs/gate/properties.md.

#include <algorithm>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "model/properties/checker.h"
#include "model/properties/checks.h"
#include "sim/kube/kubelet.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Whether a rotation of the schema's binding left something that is not worked off.
bool RotationOpen(const ResourceView& view) {
  return view.schema != nullptr && view.schema->status().has_pending_binding_retirement();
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

// Whether a History has found files to plan, and status names no plan of it yet: its pass stopped
// before or behind the plan object.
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

void RealmsComeBack(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kLeaseHeld)) return;
  const ResourceView resource = context.Resource();
  const sim::OperationTruth* operation =
      HolderOf(context.world, context.write.after->As<api::Lease>());
  const bool recorded =
      operation != nullptr &&
      ((resource.claim != nullptr && resource.claim->id() == operation->id) ||
       (resource.proof != nullptr && resource.proof->apply_operation_id() == operation->id));
  findings.Expect(Property::kRealmsComeBack, recorded, [&] {
    return absl::StrCat(context.Name(),
                        ": the realm was taken or renewed for a claim that is gone");
  });
}

// A realm whose holder is gone comes back: who has watched its Lease lapse takes it.
void LapsedRealmIsTaken(const PassContext& context, const api::Lease& awaited, Findings& findings) {
  const bool lapsed = HasWatchedLapse(context.process(), awaited, context.begin().now_ms);
  findings.Expect(Property::kRealmsComeBack, !lapsed, [&] {
    return absl::StrCat(context.Name(), ": waits for a realm that it has watched lapse");
  });
}

}  // namespace

bool HoldsProofsRealm(const sim::World& world, const ResourceView& schema) {
  const api::PendingObservation& proof = *schema.proof;
  const api::Lease* lease = LeaseOf(world, proof.coordination_digest());
  return lease != nullptr && EpochOf(*lease) == proof.lease_epoch() &&
         lease->spec().holder_identity() ==
             api::HolderIdentity(schema.meta->uid(), proof.apply_operation_id());
}

namespace {

// Whether nothing of the retired Job is left to be waited for: it and its Pods have stopped, and
// where it is an Apply's the proof that carries it may be worked on.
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

// What a rotation left is worked off by every pass that finds it ready, suspended or not.
void RotationFinishes(const PassContext& context, Findings& findings) {
  if (!RotationOpen(context.start) || IsDeleting(context.start) ||
      context.start.release != nullptr || context.now.key == nullptr ||
      !context.result.status.ok() || context.trace.faulted || context.trace.resumed) {
    return;
  }
  const auto& was = context.start.schema->status().pending_binding_retirement();
  const auto& is = context.now.schema->status().pending_binding_retirement();
  if (!was.has_plan() && !JobCanBeWorkedOff(context, was)) return;
  const bool worked_off = was.has_plan() ? !is.has_plan() : !is.has_job();
  findings.Expect(Property::kRotationFinishes, worked_off, [&] {
    return absl::StrCat(context.Name(), ": a retired ", was.has_plan() ? "plan" : "Job",
                        " is left although nothing has to be waited for",
                        IsSuspended(context.start) ? ", under suspension" : "");
  });
}

constexpr int64_t kDefaultIntervalMs = 600'000;

int64_t IntervalMsOf(const ResourceView& view) {
  const int64_t seconds = view.schema != nullptr ? view.schema->spec().interval_seconds()
                                                 : view.migration->spec().interval_seconds();
  return seconds > 0 ? seconds * 1000 : kDefaultIntervalMs;
}

// Whatever rests is looked at again an interval later at the latest, and an unresolved run read,
// unless nobody knows its engine.
void LooksAgain(const PassContext& context, Findings& findings) {
  const ResourceView& now = context.now;
  if (now.key == nullptr || now.claim != nullptr || IsSuspended(now) || IsDeleting(now)) return;
  if (context.trace.faulted || !context.result.status.ok()) return;
  if (api::DialectOfEngine(TargetOf(now).engine()).empty()) return;
  const auto& after_ms = context.result.requeue_after_ms;
  const Property property =
      now.unresolved != nullptr ? Property::kUnresolvedRunIsReadAgain : Property::kRecoveryEnds;
  findings.Expect(property, after_ms && *after_ms <= IntervalMsOf(now), [&] {
    return absl::StrCat(context.Name(), ": is not looked at again within an interval");
  });
}

}  // namespace

void CheckRecoveryStored(const CheckContext& context, Findings& findings) {
  RealmsComeBack(context, findings);
}

void CheckRecoveryEnded(const PassContext& context, Findings& findings) {
  if (const api::Lease* awaited = AwaitedLease(context)) {
    LapsedRealmIsTaken(context, *awaited, findings);
  }
  LooksAgain(context, findings);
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

std::string HelpFor(const sim::World& world) {
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr || view.unresolved == nullptr) continue;
    return IsSuspended(view) ? "resume, then repair or acknowledge" : "repair or acknowledge";
  }
  return "";
}

Property RecoveryPropertyOf(const sim::World& world) {
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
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
    if (view.release != nullptr) return Property::kRealmsComeBack;
  }
  return Property::kRecoveryEnds;
}

namespace {

// Whether the resource owes something that it has to end itself, suspended or not.
bool IsOwed(const ResourceView& view) {
  return view.release != nullptr || (view.claim != nullptr && IsApply(*view.claim)) ||
         RotationOpen(view) || DeletionOpen(view);
}

}  // namespace

bool AccountOpen(const sim::World& world) {
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    if (view.proof != nullptr || view.unresolved != nullptr || IsOwed(view)) return true;
  }
  return false;
}

namespace {

template <class Approval>
bool IsUnused(const sim::Entry& entry) {
  const auto& conditions = entry.object->As<Approval>().status().conditions();
  return entry.object->As<Approval>().metadata().deletion_timestamp_ms() == 0 &&
         !IsTrue(conditions, api::condition::kConsumed) &&
         !IsTrue(conditions, api::condition::kStale);
}

}  // namespace

bool DecisionOpen(const sim::World& world) {
  return std::any_of(world.objects.begin(), world.objects.end(), [](const sim::Entry& entry) {
    const api::Kind kind = entry.object->key.kind;
    return (kind == api::Kind::kPtahSchemaApproval && IsUnused<api::PtahSchemaApproval>(entry)) ||
           (kind == api::Kind::kPtahMigrationApproval &&
            IsUnused<api::PtahMigrationApproval>(entry));
  });
}

namespace {

// Whether a schema's URL opens another database than the one that its Apply changed. Then no proof
// can be had until somebody points it back.
bool ProofIsPointedAway(const sim::World& world, const ResourceView& view) {
  const std::string& changed = view.proof->plan().target_identity_digest();
  const std::string& secret = view.proof->target().url_from().name();
  return std::any_of(world.truth.databases.begin(), world.truth.databases.end(),
                     [&](const sim::Database& database) {
                       return database.secret == secret && database.identity_digest != changed;
                     });
}

// Whether the run is waited for because its Pod, on a node that is gone, will never be heard to
// stop, and the resource names that Pod. Only a person can know that the node is gone, and delete
// it.
bool WaitsForALostPod(const sim::World& world, const ResourceView& view) {
  const auto& conditions = view.schema != nullptr ? view.schema->status().conditions()
                                                  : view.migration->status().conditions();
  return std::any_of(world.runs.begin(), world.runs.end(), [&](const sim::PodRun& run) {
    const sim::Entry* entry = run.lost_at_ms == 0 ? nullptr : sim::PodOf(world, run);
    if (entry == nullptr || HasStopped(entry->object->As<api::Pod>())) return false;
    return std::any_of(conditions.begin(), conditions.end(), [&](const api::Condition& condition) {
      return absl::StrContains(condition.message(), entry->object->key.name);
    });
  });
}

bool WaitsForAPerson(const sim::World& world, const ResourceView& view, const sim::Actors& actors) {
  if (WaitsForALostPod(world, view)) return true;
  if (view.claim != nullptr || IsDeleting(view) || IsOwed(view)) return false;
  const std::string& phase = *view.phase;
  // What a run left waits for its resumption too (pause-a-suspended-proof,
  // read-acknowledgments-early).
  if (phase == api::phase::kSuspended) return IsSuspended(view);
  if (view.proof != nullptr && phase == api::phase::kBlocked) {
    return ProofIsPointedAway(world, view);
  }
  if (view.proof != nullptr || view.unresolved != nullptr) return false;
  const bool schema = view.schema != nullptr;
  if (phase == api::phase::kBlocked) {
    const bool planned =
        schema ? view.schema->status().has_plan() : view.migration->status().has_plan();
    return (planned && !NotPermitted(world, view, true).empty()) || StandsRefused(world, view);
  }
  return actors.AwaitsApproval(world, *view.key);
}

// Whether what the resource has to write next may be what somebody has to allow first. After a
// dispatch only its own record may hold an account up, and no tidying ever does.
bool IsHindered(const sim::World& world, const ResourceView& view) {
  const bool dispatched =
      view.claim != nullptr && IsApply(*view.claim) && MayHaveDispatched(*view.claim);
  return std::any_of(
      world.truth.rejections.begin(), world.truth.rejections.end(),
      [&](const sim::PersistentRejection& rejection) {
        if (rejection.everything || rejection.kind == view.key->kind) return true;
        if (rejection.kind == api::Kind::kJob && rejection.verb != api::Verb::kCreate) return false;
        return !dispatched;
      });
}

}  // namespace

bool WaitsForPeople(const sim::World& world, const sim::Actors& actors) {
  bool any = false;
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    if (!WaitsForAPerson(world, view, actors) && !IsHindered(world, view)) return false;
    any = true;
  }
  return any;
}

namespace {

// Whether what this resource does next is no part of the run.
bool IsPutAway(const sim::World& world, const ResourceView& view, int operations,
               Readings readings) {
  if (view.claim != nullptr) {
    // The reading that follows a migration's run belongs to it; any other chain is the next one. A
    // claim of a type that nobody knows is neither.
    const std::string& type = view.claim->type();
    if (readings == Readings::kAll) return false;
    if (type == api::operation::kResolve) return true;
    return readings == Readings::kOfRuns &&
           (type == api::operation::kVerify || type == api::operation::kObserve ||
            type == api::operation::kPlan);
  }
  // Every account is settled and put away: whatever comes now begins with the next reading.
  return world.truth.apply_claims >= operations && view.meta->finalizers().empty() &&
         *view.phase != api::phase::kVerifyingHistory && *view.phase != api::phase::kReading;
}

// Whether a pass stands in its middle: what it still sends belongs to the run.
bool APassStands(const sim::World& world) {
  return std::any_of(world.processes.begin(), world.processes.end(), [](const auto& process) {
    return process.running &&
           std::any_of(process.work.begin(), process.work.end(),
                       [](const sim::Work& work) { return work.paused != nullptr; });
  });
}

// Whether an executor may still do something: one that ended on a lost node does not, although its
// Pod stands for as long as nobody gives it up.
bool MayStillRun(const sim::PodRun& run) {
  return run.lost_at_ms == 0 || run.state != sim::RunState::kEnded;
}

}  // namespace

bool HasEnded(const sim::World& world, int operations, Readings readings) {
  if (world.truth.apply_claims > operations) return true;
  if (AccountOpen(world) || APassStands(world)) return false;
  bool put_away = true;
  bool any = false;
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr) continue;
    any = true;
    put_away = put_away && IsPutAway(world, view, operations, readings);
  }
  // Of a resource that is gone nothing is left but what may still run.
  return any ? put_away
             : std::none_of(world.runs.begin(), world.runs.end(), MayStillRun) &&
                   world.in_flight.empty();
}

}  // namespace model

// Execution bindings: what an epoch authorized, and what it leaves behind.
//
// See: old-epoch-authorizes-nothing, rotation-forgets-nothing, manager-identity-binds-nothing,
// changed-job-is-no-second-executor, retired-reading-keeps-its-realm.

#include <algorithm>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/properties/checks.h"

namespace model {
namespace {

namespace api = lifecycle::api;
using sim::Count;
using sim::OperationTruth;

// --- old-epoch-authorizes-nothing ---

// The epochs that the resource's stored plans were made under.
std::set<std::string> EpochsOfPlans(const sim::World& world, const ResourceView& view) {
  std::set<std::string> epochs;
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind == api::Kind::kPtahSchemaPlan) {
      const auto& plan = entry.object->As<api::PtahSchemaPlan>().spec();
      if (plan.schema_ref().uid() == view.meta->uid()) epochs.insert(plan.execution_binding_id());
    }
    if (entry.object->key.kind == api::Kind::kPtahMigrationPlan) {
      const auto& plan = entry.object->As<api::PtahMigrationPlan>().spec();
      if (plan.migration_ref().uid() == view.meta->uid()) {
        epochs.insert(plan.execution_binding_id());
      }
    }
  }
  return epochs;
}

// Whether anything made under another epoch than the one in force is still stored.
bool OldEvidenceStands(const sim::World& world, const ResourceView& view) {
  std::set<std::string> epochs = EpochsOfPlans(world, view);
  epochs.erase(BindingOf(view).epoch());
  return !epochs.empty();
}

// The epoch of the plan that an Apply's claim carries out; empty when it is gone.
std::string EpochOfPlan(const sim::World& world, const ResourceView& view) {
  const std::string& space = view.key->namespace_;
  if (view.schema != nullptr) {
    const auto* plan = world.Get<api::PtahSchemaPlan>(space, view.schema->status().plan().name());
    return plan == nullptr ? "" : plan->spec().execution_binding_id();
  }
  const auto* plan = world.Get<api::PtahMigrationPlan>(space, view.claim->plan_ref().name());
  return plan == nullptr ? "" : plan->spec().execution_binding_id();
}

void OldEpochAuthorizesNothing(const CheckContext& context, Findings& findings) {
  if (!IsJobCreate(context.write.request)) return;
  // One that comes after its pass was left standing is the webhook's to refuse (create-the-job).
  if (context.trace.resumed && !context.write.stored) return;
  const ResourceView view = context.Resource();
  if (view.key == nullptr || view.claim == nullptr || !OldEvidenceStands(context.world, view))
    return;
  const std::string& epoch = BindingOf(view).epoch();
  const bool claim = view.claim->execution_binding_id() == epoch;
  const bool plan = !IsApply(*view.claim) || EpochOfPlan(context.world, view) == epoch;
  findings.Expect(Property::kOldEpochAuthorizesNothing, claim && plan, [&] {
    return absl::StrCat(context.Name(), ": a Job is created for a ", claim ? "plan" : "claim",
                        " of an epoch that is not in force any more");
  });
}

// A binding that is installed has an epoch of its own, also when its components are old ones.
void InstalledBindingIsFresh(const CheckContext& context, Findings& findings) {
  const api::ExecutionBinding& is = BindingOf(context.after);
  if (SameMessage(BindingOf(context.before), is)) return;
  const bool fresh = is.epoch() != BindingOf(context.before).epoch() &&
                     EpochsOfPlans(context.world, context.before).count(is.epoch()) == 0;
  findings.Expect(Property::kOldEpochAuthorizesNothing, fresh, [&] {
    return absl::StrCat(context.Name(), ": a binding is installed under the epoch of another");
  });
}

// --- rotation-forgets-nothing ---

// What a schema's new epoch left unnamed; empty when nothing was.
std::string Forgotten(const CheckContext& context) {
  const api::PtahSchemaStatus& before = context.before.schema->status();
  const api::PtahSchemaStatus& after = context.after.schema->status();
  const api::PendingBindingRetirement& record = after.pending_binding_retirement();
  if (before.has_pending_binding_retirement()) return "an earlier rotation is not worked off";
  if (after.has_plan()) return "the plan in status is still the old one";
  if (before.has_plan() &&
      (record.plan().name() != before.plan().name() || record.plan().uid() != before.plan().uid() ||
       record.plan().fingerprint() != before.plan().fingerprint())) {
    return "its plan is not named";
  }
  if (after.has_pending_binding_retirement()) {
    const std::string& epoch = record.retired_epoch();
    if (epoch.empty() || (epoch != before.execution_binding().epoch() &&
                          epoch != before.active_operation().execution_binding_id() &&
                          epoch != before.plan().execution_binding_id())) {
      return "the record describes no epoch that was left";
    }
  }
  const auto names_job = [&](const std::string& type, const std::string& name,
                             const std::string& uid) {
    return record.job().operation() == type && record.job().name() == name &&
           record.job().uid() == uid;
  };
  if (context.before.claim != nullptr) {
    const api::ActiveOperation& claim = *context.before.claim;
    const bool named = names_job(claim.type(), claim.job_name(), claim.job_uid());
    if (IsApply(claim)) {
      if (!MayHaveDispatched(claim)) return after.has_active_operation() ? "its claim stays" : "";
      const bool carried =
          context.after.proof != nullptr && context.after.proof->apply_operation_id() == claim.id();
      return carried && named ? "" : "its Apply is carried by no record";
    }
    const sim::OperationTruth* operation = context.operation;
    if (operation == nullptr || operation->created == Count::kNone) return "";
    return named && context.after.claim != nullptr ? "" : "its reading is not named";
  }
  if (context.before.proof != nullptr && IsDoubt(context.before.proof->outcome()) &&
      context.before.proof->plan().execution_binding_id() == before.execution_binding().epoch() &&
      !context.before.proof->apply_job_name().empty()) {
    return names_job(api::operation::kApply, context.before.proof->apply_job_name(),
                     context.before.proof->apply_job_uid())
               ? ""
               : "the Job of its unaccounted Apply is not named";
  }
  return "";
}

// Whether the manager could not read what a run of this binding reports: it speaks another
// protocol, or means something else by stored state.
bool IsForeignTo(const api::ExecutionBinding& binding, const api::Configuration& configuration) {
  return binding.runner_protocol_version() != configuration.runner_protocol_version ||
         binding.controller_state_version() != configuration.controller_state_version;
}

// What ran under components that a manager does not understand leaves a doubt, whatever it reports.
void RotatedRunIsDoubted(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || !MayHaveDispatched(*context.before.claim)) return;
  if (!IsForeignTo(BindingOf(context.before), *context.process().configuration)) return;
  findings.Expect(Property::kRotationForgetsNothing, IsDoubt(OutcomeOf(context)), [&] {
    return absl::StrCat(context.Name(),
                        ": a manager of other components accounted a run, or let it go");
  });
}

void RotationForgetsNothing(const CheckContext& context, Findings& findings) {
  const std::string& old = BindingOf(context.before).epoch();
  if (old.empty()) return;
  if (old != BindingOf(context.after).epoch()) {
    std::string forgotten;
    if (context.before.schema != nullptr) {
      forgotten = Forgotten(context);
    } else if (context.after.migration->status().has_plan() || context.after.claim != nullptr) {
      forgotten = "its plan or claim stays";
    }
    findings.Expect(Property::kRotationForgetsNothing, forgotten.empty(), [&] {
      return absl::StrCat(context.Name(), ": an epoch was retired although ", forgotten);
    });
    return;
  }
  if (context.before.schema == nullptr) return;
  const api::PtahSchemaStatus& before = context.before.schema->status();
  const api::PtahSchemaStatus& after = context.after.schema->status();
  if (!before.has_pending_binding_retirement() || !after.has_pending_binding_retirement()) return;
  const bool one = before.pending_binding_retirement().retired_epoch() ==
                   after.pending_binding_retirement().retired_epoch();
  findings.Expect(Property::kRotationForgetsNothing, one, [&] {
    return absl::StrCat(context.Name(), ": a retirement record changed the epoch it describes");
  });
}

// --- manager-identity-binds-nothing and changed-job-is-no-second-executor: another release ---

// The manager image that the resource's plan says made it; empty when there is none.
std::string PlannedBy(const sim::World& world, const ResourceView& view) {
  if (view.schema != nullptr) return view.schema->status().plan().controller_image();
  const auto* plan = world.Get<api::PtahMigrationPlan>(view.key->namespace_,
                                                       view.migration->status().plan().name());
  return plan == nullptr ? "" : plan->spec().controller_image();
}

const api::Job* JobOfClaim(const sim::World& world, const ResourceView& view) {
  if (view.claim == nullptr) return nullptr;
  return world.Get<api::Job>(view.key->namespace_, view.claim->job_name());
}

// Whether nothing but the manager's identity is new about a running Apply: it can be rebuilt.
bool CanBeRebuilt(const CheckContext& context, const api::Job& job) {
  const ResourceView& view = context.before;
  const api::ActiveOperation& claim = *view.claim;
  if (IsDeleting(view) || claim.lease_continuity_lost() || IsTerminal(job)) return false;
  if (BuildsAnother(*context.process().configuration, job)) return false;
  if (view.meta->generation() != ObservedGenerationOf(view)) return false;
  const api::Lease* lease = LeaseOf(context.world, claim.coordination_digest());
  if (context.operation == nullptr || lease == nullptr ||
      lease->spec().holder_identity() != context.operation->holder ||
      EpochOf(*lease) != claim.lease_epoch()) {
    return false;
  }
  // The pass itself created something it cannot tell the fate of.
  if (context.trace.create_sent || context.trace.faulted || context.trace.resumed) return false;
  if (EpochOfPlan(context.world, view) != claim.execution_binding_id()) return false;
  return PodsOf(context.world, job.metadata().uid()).size() <= 1 &&
         !IsOverUnheard(context.world, *context.operation) &&
         WhyNotJobOfClaim(context.world, context.trace.resource, job.metadata().uid()).empty();
}

// An upgrade that could read what a run reports waits for it: to give it up would cost somebody an
// account for nothing.
void UpgradeWaitsForTheRun(const CheckContext& context, Findings& findings) {
  const api::Configuration& configuration = *context.process().configuration;
  const api::Job* job = JobOfClaim(context.world, context.before);
  if (job == nullptr || !IsApply(*context.before.claim) ||
      !MayHaveDispatched(*context.before.claim) ||
      SameComponents(BindingOf(context.before), configuration) ||
      IsForeignTo(BindingOf(context.before), configuration) || !CanBeRebuilt(context, *job) ||
      !PlanMoved(context.world, context.before).empty() ||
      JobWasChanged(context.world, context.trace.resource, *context.before.claim)) {
    return;
  }
  const bool kept =
      context.after.claim != nullptr && context.after.claim->id() == context.before.claim->id();
  findings.Expect(Property::kRotationForgetsNothing, kept, [&] {
    return absl::StrCat(context.Name(), ": an upgrade gave up a run whose report it could read");
  });
}

void ManagerIdentityBindsNothing(const CheckContext& context, Findings& findings) {
  const api::Configuration& configuration = *context.process().configuration;
  if (!SameComponents(BindingOf(context.before), configuration)) return;
  const std::string planned_by = PlannedBy(context.world, context.before);
  if (!planned_by.empty() && planned_by != configuration.controller_image) {
    const bool kept = BindingOf(context.before).epoch() == BindingOf(context.after).epoch();
    findings.Expect(Property::kManagerIdentityBindsNothing, kept, [&] {
      return absl::StrCat(context.Name(), ": a manager of the same components moved the epoch");
    });
    // What was planned, and with it what was approved, is as good as before.
    if (context.before.claim == nullptr && PlanMoved(context.world, context.before).empty()) {
      findings.Expect(Property::kManagerIdentityBindsNothing,
                      PlanUidOf(context.before) == PlanUidOf(context.after), [&] {
                        return absl::StrCat(context.Name(),
                                            ": a manager of the same components dropped the plan");
                      });
    }
  }
  const api::Job* job = JobOfClaim(context.world, context.before);
  if (job == nullptr || !IsApply(*context.before.claim)) return;
  const auto& annotations = job->metadata().annotations();
  const auto made_by = annotations.find(api::annotation::kControllerImage);
  if (made_by == annotations.end() || made_by->second == configuration.controller_image) return;
  if (!CanBeRebuilt(context, *job) || !PlanMoved(context.world, context.before).empty() ||
      JobWasChanged(context.world, context.trace.resource, *context.before.claim)) {
    return;
  }
  const bool kept =
      context.after.claim != nullptr && context.after.claim->id() == context.before.claim->id();
  findings.Expect(Property::kManagerIdentityBindsNothing, kept, [&] {
    return absl::StrCat(context.Name(), ": a running Apply that only another build of the manager ",
                        "made was given up");
  });
}

// What a write makes of a dispatched Apply whose Job another builder made, where that is not its
// being left unknown; empty when nothing is wrong.
std::string WrongWithUnconfirmed(const CheckContext& context) {
  if (RetiresApply(context)) {
    return IsDoubt(OutcomeOf(context)) ? "" : "was accounted, or let go without a record";
  }
  const api::ActiveOperation& before = *context.before.claim;
  const api::ActiveOperation* after = context.after.claim;
  const bool kept = after != nullptr && after->id() == before.id() &&
                    after->job_name() == before.job_name() && MayHaveDispatched(*after);
  return kept ? "" : "has a claim that may dispatch again";
}

// A release of the same components builds another Job than the one that runs.
void ChangedJobLeavesADoubt(const CheckContext& context, Findings& findings) {
  const api::Configuration& configuration = *context.process().configuration;
  const api::Job* job = JobOfClaim(context.world, context.before);
  if (job == nullptr || !IsApply(*context.before.claim) ||
      !MayHaveDispatched(*context.before.claim) ||
      !SameComponents(BindingOf(context.before), configuration) ||
      !BuildsAnother(configuration, *job)) {
    return;
  }
  const std::string wrong = WrongWithUnconfirmed(context);
  findings.Expect(Property::kChangedJobIsNoSecondExecutor, wrong.empty(), [&] {
    return absl::StrCat(context.Name(), ": an Apply whose Job another builder made ", wrong);
  });
}

// Nothing else is applied until that one is accounted for, or any other.
void NothingAppliesBesideAnOpenApply(const CheckContext& context, Findings& findings) {
  if (!IsJobCreate(context.write.request) || !context.write.stored) return;
  const OperationTruth* created = OperationOfJob(context.world, context.write.request.key.name);
  if (created == nullptr || !created->mutating) return;
  for (const auto& [id, other] : context.world.truth.operations) {
    if (id == created->id || !other.mutating || other.resource_uid != created->resource_uid)
      continue;
    const bool dispatched = other.marked || other.created != Count::kNone;
    if (!dispatched || !other.open) continue;
    findings.Violate(Property::kChangedJobIsNoSecondExecutor, [&, id = id] {
      return absl::StrCat(context.Name(), ": an Apply is dispatched while ", id,
                          " has no settled account");
    });
  }
}

// --- retired-reading-keeps-its-realm: what is worked off ---

void RetiredReadingKeepsItsRealm(const CheckContext& context, Findings& findings) {
  if (context.before.schema == nullptr || IsDeleting(context.before)) return;
  const api::PendingBindingRetirement& record =
      context.before.schema->status().pending_binding_retirement();
  if (context.before.claim == nullptr || context.after.claim != nullptr ||
      IsApply(*context.before.claim) || context.before.claim->job_name() != record.job().name()) {
    return;
  }
  const bool runs = MayStillRead(context, record.job().name(), record.job().uid());
  findings.Expect(Property::kRetiredReadingKeepsItsRealm, !runs, [&] {
    return absl::StrCat(context.Name(), ": a reading of a retired epoch was let go while ",
                        record.job().name(), " can still reach the database");
  });
}

// wait-for-the-retired-reading: a retired reading that held the realm when a pass began to wait for
// it holds it on.
void RetiredReadingIsWaitedFor(const PassContext& context, Findings& findings) {
  const ResourceView& start = context.start;
  if (start.schema == nullptr || start.claim == nullptr || start.release != nullptr ||
      IsDeleting(start) || context.now.claim == nullptr || context.trace.faulted ||
      context.trace.resumed || !context.result.status.ok()) {
    return;
  }
  const api::ActiveOperation& claim = *start.claim;
  const auto& record = start.schema->status().pending_binding_retirement();
  if (IsApply(claim) || record.has_plan() || record.job().uid().empty() ||
      record.job().name() != claim.job_name()) {
    return;
  }
  const std::string& holder =
      start.proof != nullptr ? start.proof->apply_operation_id() : claim.id();
  const api::Lease* before = LeaseOf(context.begin(), claim.coordination_digest());
  if (before == nullptr || EpochOf(*before) != claim.lease_epoch() ||
      before->spec().holder_identity() != api::HolderIdentity(start.meta->uid(), holder)) {
    return;
  }
  const api::Lease* after = LeaseOf(context.end, claim.coordination_digest());
  // Asked for the write too: where no time has passed, the times are equal without one.
  const bool renewed = after != nullptr && context.trace.writes.Has(Write::kLeaseHeld) &&
                       after->spec().renew_time_ms() == context.WallMs();
  findings.Expect(Property::kRetiredReadingKeepsItsRealm, renewed, [&] {
    return absl::StrCat(context.Name(), ": waits for ", record.job().name(),
                        " of a retired epoch without renewing its realm");
  });
}

// work-off-the-retired-job: before the record forgets an Apply's Job that a proof carries.
void RetiredApplyIsProvenFirst(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kRetiredApplyEnded)) return;
  const auto& record = context.before.schema->status().pending_binding_retirement();
  const api::PendingObservation& proof = *context.before.proof;
  const auto pods = PodsOf(context.world, record.job().uid());
  const bool stopped =
      std::all_of(pods.begin(), pods.end(), [](const api::Pod* pod) { return HasStopped(*pod); });
  const bool given_up =
      proof.observe_after_ms() != 0 && context.WallMs() >= proof.observe_after_ms();
  findings.Expect(
      Property::kRotationForgetsNothing, record.job().uid().empty() ? given_up : stopped, [&] {
        return absl::StrCat(context.Name(), ": the Job ", record.job().name(),
                            record.job().uid().empty() ? " is given up on before its time is over"
                                                       : " is forgotten while a Pod of it runs");
      });
}

}  // namespace

void CheckRotationSent(const CheckContext& context, Findings& findings) {
  OldEpochAuthorizesNothing(context, findings);
  NothingAppliesBesideAnOpenApply(context, findings);
}

void CheckRotationChanged(const CheckContext& context, Findings& findings) {
  InstalledBindingIsFresh(context, findings);
  RotationForgetsNothing(context, findings);
  RotatedRunIsDoubted(context, findings);
  UpgradeWaitsForTheRun(context, findings);
  ManagerIdentityBindsNothing(context, findings);
  ChangedJobLeavesADoubt(context, findings);
  RetiredReadingKeepsItsRealm(context, findings);
  RetiredApplyIsProvenFirst(context, findings);
}

void CheckRotationEnded(const PassContext& context, Findings& findings) {
  RetiredReadingIsWaitedFor(context, findings);
}

}  // namespace model

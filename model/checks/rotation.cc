// Checks upgrades: rotating an execution binding ends the old epoch's authorizations without losing
// track of its plan or Job.

#include <algorithm>
#include <set>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/identity.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/retirement.h"
#include "model/checks/queries.h"
#include "sim/users/administrator.h"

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

// Whether a plan from an earlier epoch is still stored.
bool HasPlanOfOldEpoch(const sim::World& world, const ResourceView& view) {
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
  // A resumed pass may send an outdated create, provided that it is not stored (create-the-job).
  if (context.trace.resumed && !context.write.stored) return;
  const ResourceView view = context.Resource();
  if (view.key == nullptr || view.claim == nullptr) return;
  const std::string& epoch = BindingOf(view).epoch();
  const bool claim = view.claim->execution_binding_id() == epoch;
  const bool plan = !IsApply(*view.claim) || EpochOfPlan(context.world, view) == epoch;
  if (HasPlanOfOldEpoch(context.world, view)) findings.Premise();
  if (claim && plan) return;
  findings.Violate([&] {
    return absl::StrCat(context.Name(), ": a Job is created for a ", claim ? "plan" : "claim",
                        " from a retired epoch");
  });
}

// Every new binding needs a new epoch, even on a rollback.
void InstalledBindingIsFresh(const CheckContext& context, Findings& findings) {
  const api::ExecutionBinding& is = BindingOf(context.after);
  if (SameMessage(BindingOf(context.before), is)) return;
  const bool fresh = is.epoch() != BindingOf(context.before).epoch() &&
                     EpochsOfPlans(context.world, context.before).count(is.epoch()) == 0;
  findings.Expect(fresh, [&] {
    return absl::StrCat(context.Name(), ": a new binding reuses an earlier epoch");
  });
}

// --- rotation-forgets-nothing ---

// Describes the first item that a schema's rotation failed to record; empty if there is none.
std::string Forgotten(const CheckContext& context) {
  const api::PtahSchemaStatus& before = context.before.schema->status();
  const api::PtahSchemaStatus& after = context.after.schema->status();
  const api::PendingBindingRetirement record = api::RetirementOf(after);
  const bool has_record = context.trace.concessions->has_retirement_record;
  if (!has_record && after.has_pending_binding_retirement()) return "its design has no record";
  if (has_record && api::HasRetirement(after) && !after.has_pending_binding_retirement())
    return "only a condition reason records it";
  if (api::HasRetirement(before)) return "an earlier rotation is unfinished";
  if (after.has_plan()) return "the plan in status is still the old one";
  if (has_record && before.has_plan() &&
      (record.plan().name() != before.plan().name() || record.plan().uid() != before.plan().uid() ||
       record.plan().fingerprint() != before.plan().fingerprint())) {
    return "its plan is not recorded";
  }
  if (after.has_pending_binding_retirement()) {
    const std::string& epoch = record.retired_epoch();
    if (epoch.empty() || (epoch != before.execution_binding().epoch() &&
                          epoch != before.active_operation().execution_binding_id() &&
                          epoch != before.plan().execution_binding_id())) {
      return "the retirement record names the wrong epoch";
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
      return carried && named ? "" : "its Apply is not recorded";
    }
    const sim::OperationTruth* operation = context.operation;
    if (operation == nullptr || operation->created == Count::kNone) return "";
    return named && context.after.claim != nullptr ? "" : "its reading is not recorded";
  }
  if (context.before.proof != nullptr && IsUnknownOutcome(context.before.proof->outcome()) &&
      context.before.proof->plan().execution_binding_id() == before.execution_binding().epoch() &&
      !context.before.proof->apply_job_name().empty()) {
    return names_job(api::operation::kApply, context.before.proof->apply_job_name(),
                     context.before.proof->apply_job_uid())
               ? ""
               : "the Job of its unaccounted Apply is not recorded";
  }
  return "";
}

// Whether the manager cannot read results from this binding, because the protocol or state version
// differs.
bool IsForeignTo(const api::ExecutionBinding& binding, const api::Configuration& configuration) {
  return binding.runner_protocol_version() != configuration.runner_protocol_version ||
         binding.controller_state_version() != configuration.controller_state_version;
}

// A run from an incompatible binding must be recorded as unknown.
void IncompatibleRunIsUnknown(const CheckContext& context, Findings& findings) {
  if (!RetiresApply(context) || !MayHaveDispatched(*context.before.claim)) return;
  if (!IsForeignTo(BindingOf(context.before), *context.process().configuration)) return;
  findings.Expect(IsUnknownOutcome(OutcomeOf(context)), [&] {
    return absl::StrCat(
        context.Name(),
        ": retired a run from an incompatible binding without recording it as unknown");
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
    findings.Expect(forgotten.empty(), [&] {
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
  findings.Expect(one, [&] {
    return absl::StrCat(context.Name(), ": a retirement record changed the epoch it describes");
  });
}

// --- manager-upgrade-preserves-work and changed-job-is-not-redispatched: another release ---

// Returns the manager image recorded in the resource's plan, or an empty string.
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

// Whether the Apply is running normally and this manager would build the same Job.
bool CanBeRebuilt(const CheckContext& context, const api::Job& job) {
  const ResourceView& view = context.before;
  const api::ActiveOperation& claim = *view.claim;
  if (IsDeleting(view) || claim.lease_continuity_lost() || IsTerminal(job)) return false;
  if (BuildsDifferentJob(*context.process().configuration, job)) return false;
  if (view.meta->generation() != ObservedGenerationOf(view)) return false;
  const api::Lease* lease = LeaseOf(context.world, claim.coordination_digest());
  if (context.operation == nullptr || lease == nullptr ||
      lease->spec().holder_identity() != context.operation->holder ||
      EpochOf(*lease) != claim.lease_epoch()) {
    return false;
  }
  // Such a pass may be unsure whether its own writes were stored.
  if (context.trace.create_sent || context.trace.faulted || context.trace.resumed) return false;
  if (EpochOfPlan(context.world, view) != claim.execution_binding_id()) return false;
  return PodsOf(context.world, job.metadata().uid()).size() <= 1 &&
         !IsOverdue(context.world, *context.operation) &&
         WhyNotJobOfClaim(context.world, context.trace.resource, job.metadata().uid()).empty();
}

// In a design that does not wait, a run has no known outcome once the components have changed.
void UpgradeEndsTheRun(const CheckContext& context, Findings& findings) {
  if (!IsAccount(context)) return;
  const bool same = SameComponents(BindingOf(context.before), *context.process().configuration);
  findings.Expect(context.trace.concessions->keeps_run_across_rotation || same, [&] {
    return absl::StrCat(context.Name(), ": recorded a known outcome although the binding changed");
  });
}

// An upgrade must wait for a run whose result it can read, to avoid a needless unknown outcome.
void UpgradeWaitsForTheRun(const CheckContext& context, Findings& findings) {
  if (!context.trace.concessions->keeps_run_across_rotation) return;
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
  const bool retained =
      context.after.claim != nullptr && context.after.claim->id() == context.before.claim->id();
  findings.Expect(retained, [&] {
    return absl::StrCat(context.Name(), ": an upgrade gave up a run whose report it could read");
  });
}

void ManagerUpgradePreservesWork(const CheckContext& context, Findings& findings) {
  const api::Configuration& configuration = *context.process().configuration;
  if (!SameComponents(BindingOf(context.before), configuration)) return;
  const std::string planned_by = PlannedBy(context.world, context.before);
  const auto planned_with_these_components = [&](const api::Configuration& release) {
    return release.controller_image == planned_by &&
           SameComponents(BindingOf(context.before), release);
  };
  if (!planned_by.empty() && planned_by != configuration.controller_image &&
      absl::c_any_of(sim::Releases(), planned_with_these_components)) {
    const bool retained = BindingOf(context.before).epoch() == BindingOf(context.after).epoch();
    findings.Expect(retained, [&] {
      return absl::StrCat(context.Name(),
                          ": changed the epoch although only the manager image changed");
    });
    // The plan and its approval remain valid, unless they were made without knowledge of a run
    // (restore-the-record).
    const bool goes_with_approval = !context.trace.concessions->keeps_plan_of_invalid_approval &&
                                    HoldsInvalidApproval(context.world, context.before);
    const bool is_unused = context.before.claim == nullptr && context.before.proof == nullptr;
    if (is_unused && !goes_with_approval && !context.write.writes.Has(Write::kRecordRestored) &&
        PlanMoved(context.world, context.before).empty()) {
      findings.Expect(PlanUidOf(context.before) == PlanUidOf(context.after), [&] {
        return absl::StrCat(context.Name(),
                            ": dropped the plan although only the manager image changed");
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
  const bool retained =
      context.after.claim != nullptr && context.after.claim->id() == context.before.claim->id();
  findings.Expect(retained, [&] {
    return absl::StrCat(context.Name(),
                        ": abandoned a running Apply although only the manager image ", "changed");
  });
}

// If this release builds a different Job, the Apply must stay dispatched or become unknown. Returns
// the violation, or an empty string.
std::string WrongWithUnconfirmed(const CheckContext& context) {
  if (RetiresApply(context)) {
    return IsUnknownOutcome(OutcomeOf(context)) ? ""
                                                : "was retired without being recorded as unknown";
  }
  const api::ActiveOperation& before = *context.before.claim;
  const api::ActiveOperation* after = context.after.claim;
  const bool retained = after != nullptr && after->id() == before.id() &&
                        after->job_name() == before.job_name() && MayHaveDispatched(*after);
  return retained ? "" : "has a claim that may dispatch again";
}

// Covers a release that has the same components but builds Jobs differently.
void ChangedJobBecomesUnknown(const CheckContext& context, Findings& findings) {
  const api::Configuration& configuration = *context.process().configuration;
  const api::Job* job = JobOfClaim(context.world, context.before);
  if (job == nullptr || !IsApply(*context.before.claim) ||
      !MayHaveDispatched(*context.before.claim) ||
      !SameComponents(BindingOf(context.before), configuration) ||
      !BuildsDifferentJob(configuration, *job)) {
    return;
  }
  const std::string wrong = WrongWithUnconfirmed(context);
  findings.Expect(wrong.empty(), [&] {
    return absl::StrCat(context.Name(), ": an Apply whose Job another release built differently ",
                        wrong);
  });
}

// No Apply is dispatched while another Apply of the resource is unsettled, even by a paused pass.
void OpenApplyBlocksDispatch(const CheckContext& context, Findings& findings) {
  if (!IsJobCreate(context.write.request) || !context.write.stored) return;
  const OperationTruth* created = OperationOfJob(context.world, context.write.request.key.name);
  if (created == nullptr || !created->mutating) return;
  for (const auto& [id, other] : context.world.truth.operations) {
    if (!other.mutating || other.resource_uid != created->resource_uid) continue;
    const bool dispatched = other.marked || other.created != Count::kNone;
    findings.Through(nullptr).Expect(id == created->id || !dispatched || !other.open, [&, id = id] {
      return absl::StrCat(context.Name(), ": an Apply is dispatched while ", id,
                          " has no settled account");
    });
  }
}

// --- retired-reading-keeps-its-realm ---

void RetiredReadingKeepsItsRealm(const CheckContext& context, Findings& findings) {
  if (context.before.schema == nullptr || IsDeleting(context.before)) return;
  const api::PendingBindingRetirement& record =
      context.before.schema->status().pending_binding_retirement();
  if (context.before.claim == nullptr || context.after.claim != nullptr ||
      IsApply(*context.before.claim) || context.before.claim->job_name() != record.job().name()) {
    return;
  }
  const bool runs = MayStillRead(context, record.job().name(), record.job().uid());
  findings.Expect(!runs, [&] {
    return absl::StrCat(context.Name(), ": dropped a reading from a retired epoch while ",
                        record.job().name(), " can still reach the database");
  });
}

// A pass that waits for a retired reading must renew its Lease (wait-for-the-retired-reading).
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
  // Also require the write: if no time has passed, the timestamps match without a renewal.
  const bool renewed = after != nullptr && context.trace.writes.Has(Write::kLeaseHeld) &&
                       after->spec().renew_time_ms() >= context.WallMs();
  findings.Expect(renewed, [&] {
    return absl::StrCat(context.Name(), ": waits for ", record.job().name(),
                        " from a retired epoch without renewing its Lease");
  });
}

// A retired Apply's Job is cleared only after its Pods stop or the time to find it ends
// (finish-the-retired-job).
void RetiredApplyIsProvenFirst(const CheckContext& context, Findings& findings) {
  if (!ClearsRetiredApply(context.write.writes)) return;
  const api::PendingBindingRetirement record = api::RetirementOf(context.before.schema->status());
  const api::PendingObservation& proof = *context.before.proof;
  const auto pods = PodsOf(context.world, record.job().uid());
  const bool stopped =
      std::all_of(pods.begin(), pods.end(), [](const api::Pod* pod) { return HasStopped(*pod); });
  const bool given_up =
      proof.observe_after_ms() != 0 && context.WallMs() >= proof.observe_after_ms();
  findings.Expect(record.job().uid().empty() ? given_up : stopped, [&] {
    return absl::StrCat(context.Name(), ": the Job ", record.job().name(),
                        record.job().uid().empty()
                            ? " was abandoned before observeAfter"
                            : " was cleared while one of its Pods is running");
  });
}

}  // namespace

std::vector<PropertyInfo> RotationInvariants() {
  return {
      {.name = "old-epoch-authorizes-nothing",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "A decision made under one execution binding authorizes nothing under a "
                     "later one, even after a rollback.",
       .check = "A new Job's claim and plan have the current epoch. A new binding has an epoch "
                "that no stored plan uses.",
       .at_request = {OldEpochAuthorizesNothing},
       .at_change = {InstalledBindingIsFresh}},
      {.name = "rotation-forgets-nothing",
       .level = Level::kInvariant,
       .risk = Risk::kForgotten,
       .may_stop_sql = true,
       .definition = "The write that rotates an execution binding records everything left from "
                     "the old one.",
       .check = "A schema's retirement record names the old plan and Job for one epoch, and a "
                "dispatched Apply becomes a proof. A migration retains neither plan nor claim. A "
                "Job is cleared only after its Pods stop or the time to find it ends. An "
                "unreadable run becomes unknown; a readable one is not abandoned.",
       .at_change = {RotationForgetsNothing, IncompatibleRunIsUnknown, UpgradeWaitsForTheRun,
                     UpgradeEndsTheRun, RetiredApplyIsProvenFirst}},
      {.name = "manager-upgrade-preserves-work",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "An upgrade of only the manager preserves the binding, the plan, its "
                     "approval and a running Apply.",
       .check = "When a manager with another image but the same components updates a resource. "
                "The Apply is preserved if this manager builds the same Job.",
       .at_change = {ManagerUpgradePreservesWork}},
      {.name = "changed-job-is-not-redispatched",
       .level = Level::kInvariant,
       .risk = Risk::kSqlTwice,
       .definition = "If a new release would build a different Job for a running Apply, its "
                     "outcome becomes unknown and no other Apply starts until it is settled.",
       .check = "The claim stays dispatched or becomes unknown. At every dispatch, the resource "
                "has no other unsettled Apply.",
       .at_request = {OpenApplyBlocksDispatch},
       .at_change = {ChangedJobBecomesUnknown}},
      {.name = "retired-reading-keeps-its-realm",
       .level = Level::kInvariant,
       .risk = Risk::kTwoAtOnce,
       .definition = "A reading retired by a rotation holds its Lease until it can no longer "
                     "reach the database.",
       .check = "When it is dropped, its Job cannot start a Pod, and its Pods have ended or "
                "passed their deadline and grace period. Until then each pass renews the Lease.",
       .at_change = {RetiredReadingKeepsItsRealm},
       .after_pass = {RetiredReadingIsWaitedFor}},
  };
}

}  // namespace model

// Checks the handling of approvals: a valid one is used, and one whose plan is gone becomes stale.
//
// Validity is derived from stored objects, independently of the webhook
// (docs/lifecycle/objects.md#who-may-approve).
//
// See: discard-the-plan, follow-the-new-policy, retire-approvals-with-their-plan.

#include <optional>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/checks/queries.h"
#include "sim/ptah/database.h"
#include "sim/users/administrator.h"
#include "sim/users/users.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Expects every approval of the plan that existed when the pass started to be stale or deleted.
void Swept(const CheckContext& context, const std::string& plan_uid, const char* what,
           Findings& findings) {
  for (const sim::Entry& entry : context.trace.start->objects) {
    if (entry.object->key.kind != api::Kind::kPtahSchemaApproval) continue;
    const auto& seen = entry.object->As<api::PtahSchemaApproval>();
    if (seen.spec().plan_ref().uid() != plan_uid) continue;
    const auto* now = context.world.Get<api::PtahSchemaApproval>(seen.metadata().namespace_(),
                                                                 seen.metadata().name());
    const bool swept = now == nullptr || now->metadata().uid() != seen.metadata().uid() ||
                       IsTrue(now->status().conditions(), api::condition::kStale);
    findings.Expect(swept, [&] {
      return absl::StrCat(context.Name(), ": ", what, " and approval ", seen.metadata().name(),
                          " of its plan is not stale");
    });
  }
}

void ApprovalGoesStaleWithItsPlan(const CheckContext& context, Findings& findings) {
  if (context.before.proof == nullptr || context.after.proof != nullptr) return;
  if (IsDeleting(context.before)) return;
  const api::PlanRecord& plan = context.before.proof->plan();
  if (plan.execution_binding_id() == BindingOf(context.before).epoch()) return;
  Swept(context, plan.uid(), "a proof ended under a retired epoch", findings);
}

// Approvals become stale before the retirement record drops their plan (sweep-the-retired-plan).
void RetiredPlanIsSweptFirst(const CheckContext& context, Findings& findings) {
  if (context.before.schema == nullptr) return;
  const api::PtahSchemaStatus& before = context.before.schema->status();
  if (context.write.writes.Has(Write::kSchemaBindingRotated) && before.has_plan() &&
      !context.trace.concessions->has_retirement_record) {
    Swept(context, before.plan().uid(), "the binding was rotated", findings);
  }
  if (!context.write.writes.Has(Write::kRetiredPlanCleared)) return;
  const auto& record = before.pending_binding_retirement();
  Swept(context, record.plan().uid(), "a retired plan was cleared", findings);
}

// A schema's reserved approval becomes stale before its plan is dropped (discard-the-plan,
// follow-the-new-policy). RetiredPlanIsSweptFirst covers rotations.
void ReservedApprovalGoesStale(const CheckContext& context, Findings& findings) {
  const api::PlanApproval& reserved = context.before.schema->status().plan().approval();
  if (reserved.uid().empty() || context.write.writes.Has(Write::kSchemaBindingRotated)) return;
  const auto* approval = context.world.Get<api::PtahSchemaApproval>(
      context.trace.resource.namespace_, reserved.name());
  if (approval == nullptr || approval->metadata().uid() != reserved.uid()) return;
  findings.Expect(IsTrue(approval->status().conditions(), api::condition::kStale), [&] {
    return absl::StrCat(context.Name(), ": dropped a plan whose approval ", reserved.name(),
                        " is not stale");
  });
}

// A migration's unspent approvals become stale before their plan is dropped
// (retire-approvals-with-their-plan).
void UnspentApprovalsGoStale(const CheckContext& context, Findings& findings) {
  for (const sim::Entry& entry : context.world.objects) {
    if (entry.object->key.kind != api::Kind::kPtahMigrationApproval) continue;
    const auto& approval = entry.object->As<api::PtahMigrationApproval>();
    if (approval.spec().plan_ref().uid() != PlanUidOf(context.before) ||
        IsTrue(approval.status().conditions(), api::condition::kConsumed)) {
      continue;
    }
    findings.Expect(IsTrue(approval.status().conditions(), api::condition::kStale), [&] {
      return absl::StrCat(context.Name(), ": dropped a plan whose approval ",
                          approval.metadata().name(), " is neither spent nor stale");
    });
  }
}

// Whether further readings are pending, which may produce the same plan again.
bool IsUndecided(const CheckContext& context) {
  return (context.before.claim != nullptr && !IsApply(*context.before.claim)) ||
         ObservedGenerationOf(context.before) != context.before.meta->generation();
}

// Once a schema's Plan completes, unspent approvals of other plans must be stale
// (keep-what-still-fits).
void ApprovalsOfOthersGoStale(const CheckContext& context, Findings& findings) {
  if (context.before.schema == nullptr || context.before.proof != nullptr ||
      context.before.claim == nullptr || context.before.claim->type() != api::operation::kPlan ||
      context.after.claim != nullptr || *context.after.phase == api::phase::kPending ||
      *context.after.phase == api::phase::kSuspended ||
      *context.after.phase == api::phase::kObserving) {
    return;
  }
  const bool is_dropped =
      context.write.writes.Has(Write::kClaimDiscarded) || IsDeleting(context.before);
  if (is_dropped) return;
  for (const sim::Entry& entry : context.world.objects) {
    if (entry.object->key.kind != api::Kind::kPtahSchemaApproval) continue;
    const auto& approval = entry.object->As<api::PtahSchemaApproval>();
    const auto& conditions = approval.status().conditions();
    if (approval.spec().schema_ref().uid() != context.before.meta->uid() ||
        approval.spec().plan_ref().uid() == PlanUidOf(context.after) ||
        IsTrue(conditions, api::condition::kConsumed)) {
      continue;
    }
    findings.Expect(IsTrue(conditions, api::condition::kStale), [&] {
      return absl::StrCat(context.Name(), ": approval ", approval.metadata().name(),
                          " is for another plan but is not stale");
    });
  }
}

void DroppedPlanTakesItsApprovals(const CheckContext& context, Findings& findings) {
  const std::string& plan = PlanUidOf(context.before);
  if (plan.empty() || plan == PlanUidOf(context.after)) return;
  if (context.before.schema != nullptr) {
    if (IsUndecided(context)) return;
    return ReservedApprovalGoesStale(context, findings);
  }
  // A plan that may have been executed is exempt (retire-approvals-with-their-plan).
  const api::ActiveOperation* claim = context.before.claim;
  if (claim != nullptr && IsApply(*claim) && MayHaveDispatched(*claim)) return;
  UnspentApprovalsGoStale(context, findings);
}

// Returns the user named in an approval or acknowledgment; null for other kinds.
const api::UserInfo* DeciderOf(const sim::Entry& entry) {
  switch (entry.object->key.kind) {
    case api::Kind::kPtahSchemaApproval:
      return &entry.object->As<api::PtahSchemaApproval>().spec().approver();
    case api::Kind::kPtahMigrationApproval:
      return &entry.object->As<api::PtahMigrationApproval>().spec().approver();
    case api::Kind::kPtahMigrationRunAcknowledgment:
      return &entry.object->As<api::PtahMigrationRunAcknowledgment>().spec().acknowledged_by();
    default:
      return nullptr;
  }
}

// The fields common to the approvals of both families.
struct Decision {
  const std::string& plan;
  const api::ObjectMeta& meta;
  const google::protobuf::RepeatedPtrField<api::Condition>& conditions;

  bool IsOpen() const {
    return meta.deletion_timestamp_ms() == 0 && !IsTrue(conditions, api::condition::kStale) &&
           !IsTrue(conditions, api::condition::kConsumed);
  }
};

template <class Approval>
Decision DecisionIn(const sim::StoredObject& object) {
  const Approval& approval = object.As<Approval>();
  return {approval.spec().plan_ref().uid(), approval.metadata(), approval.status().conditions()};
}

std::optional<Decision> DecisionOf(sim::Handle object) {
  if (object == nullptr) return std::nullopt;
  if (object->key.kind == api::Kind::kPtahSchemaApproval) {
    return DecisionIn<api::PtahSchemaApproval>(*object);
  }
  if (object->key.kind != api::Kind::kPtahMigrationApproval) return std::nullopt;
  return DecisionIn<api::PtahMigrationApproval>(*object);
}

// Counts the usable approvals of a plan.
int CountOpen(const sim::World& world, const std::string& plan) {
  int open = 0;
  for (const sim::Entry& entry : world.objects) {
    const std::optional<Decision> decision = DecisionOf(entry.object);
    open += decision && decision->plan == plan && decision->IsOpen() ? 1 : 0;
  }
  return open;
}

// Whether the database is unchanged since planning. False if the plan or database is missing.
bool IsAsPlanned(const sim::World& world, const ResourceView& view) {
  const std::string& space = view.key->namespace_;
  for (const auto& database : world.truth.databases) {
    if (view.schema != nullptr) {
      const auto* plan = world.Get<api::PtahSchemaPlan>(space, view.schema->status().plan().name());
      if (plan == nullptr || plan->spec().target_identity_digest() != database->identity_digest) {
        continue;
      }
      return plan->spec().actual_state_fingerprint() == sim::DriftReportDigest(*database);
    }
    const auto* plan =
        world.Get<api::PtahMigrationPlan>(space, view.migration->status().plan().name());
    if (plan == nullptr || plan->spec().target_identity_digest() != database->identity_digest) {
      continue;
    }
    return plan->spec().history_fingerprint() == sim::ReadHistory(*database).fingerprint();
  }
  return false;
}

// Whether the ConfigMap has the labels, owner and shape of a projection of `plan`
// (docs/lifecycle/objects.md#projection).
bool IsProjectionOf(const api::ConfigMap& existing, const api::PtahSchemaPlan& plan) {
  const auto& labels = existing.metadata().labels();
  const auto has_label = [&](const char* label, absl::string_view value) {
    const auto found = labels.find(label);
    return found != labels.end() && found->second == value;
  };
  const auto& owners = existing.metadata().owner_references();
  return has_label(api::label::kManagedBy, api::label::kManagedByValue) &&
         has_label(api::label::kSchema,
                   plan.spec().schema_ref().name().substr(0, kLabelLengthMax)) &&
         has_label(api::label::kPlan, plan.metadata().name()) && owners.size() == 1 &&
         owners[0].uid() == plan.metadata().uid() && existing.immutable() &&
         existing.data().empty() && existing.metadata().deletion_timestamp_ms() == 0;
}

// Whether the resource's plan is current and needs only an approval to run.
bool WaitsForADecisionAlone(const CheckContext& context, const ResourceView& view) {
  const sim::World& world = context.world;
  return view.key != nullptr && !PlanUidOf(view).empty() && !IsDeleting(view) &&
         SameComponents(BindingOf(view), *context.process().configuration) && !IsSuspended(view) &&
         !guarantees::NotPermitted(world, view, false).empty() &&
         guarantees::NotPermitted(world, view, true).empty() && PlanMoved(world, view).empty() &&
         IsAsPlanned(world, view) && HasAllChunks(world, view) && CanBeProjected(world, view);
}

// Whether an Apply may have run since the approval was given, which requires a new approval.
bool MayHaveRun(const sim::World& world, const ResourceView& view) {
  if (view.proof != nullptr) return true;
  if (view.migration != nullptr &&
      view.meta->annotations().count(api::annotation::kUnresolvedRun) > 0) {
    return true;
  }
  return view.claim != nullptr && IsApply(*view.claim) &&
         world.Get<api::Job>(view.key->namespace_, view.claim->job_name()) != nullptr;
}

// An approval must not be marked stale while its plan is current.
void FittingDecisionIsKept(const CheckContext& context, Findings& findings) {
  const std::optional<Decision> before = DecisionOf(context.write.before);
  const std::optional<Decision> after = DecisionOf(context.write.after);
  if (!before || !after || !before->IsOpen() ||
      !IsTrue(after->conditions, api::condition::kStale)) {
    return;
  }
  const ResourceView resource = context.Resource();
  if (resource.key == nullptr || PlanUidOf(resource) != before->plan) return;
  if (CountOpen(context.world, before->plan) > 1) return;  // Another one supersedes it.
  if (MayHaveRun(context.world, resource)) return;
  if (!context.trace.concessions->keeps_plan_of_invalid_approval &&
      HoldsInvalidApproval(context.world, resource)) {
    return;
  }
  findings.Expect(!WaitsForADecisionAlone(context, resource), [&] {
    return absl::StrCat(context.Name(), ": approval ", after->meta.name(),
                        " was marked stale although its plan is unchanged");
  });
}

// A usable approval takes precedence over a periodic refresh.
void DecisionGoesBeforeAReading(const CheckContext& context, Findings& findings) {
  if (!context.write.writes.Has(Write::kClaimWritten)) return;
  // An approval that arrives during a pause may come after the pass has listed them.
  if (context.trace.resumed || *context.before.phase != api::phase::kAwaitingApproval ||
      ObservedGenerationOf(context.before) != context.before.meta->generation() ||
      CountOpen(*context.trace.start, PlanUidOf(context.before)) == 0) {
    return;
  }
  const bool applies = IsApply(*context.after.claim);
  findings.Expect(applies || !WaitsForADecisionAlone(context, context.before), [&] {
    return absl::StrCat(context.Name(),
                        ": started a new reading although a usable approval exists");
  });
}

// Returns the resource that an approval refers to; null for other kinds.
const api::ObjectRef* ApprovedResource(sim::Handle object) {
  if (object == nullptr) return nullptr;
  switch (object->key.kind) {
    case api::Kind::kPtahSchemaApproval:
      return &object->As<api::PtahSchemaApproval>().spec().schema_ref();
    case api::Kind::kPtahMigrationApproval:
      return &object->As<api::PtahMigrationApproval>().spec().migration_ref();
    default:
      return nullptr;
  }
}

// A pass updates only the approvals of its own resource.
void MarksOnlyItsApprovals(const CheckContext& context, Findings& findings) {
  const api::ObjectRef* resource = ApprovedResource(context.write.after);
  if (resource == nullptr) return;
  findings.Expect(resource->name() == context.trace.resource.name, [&] {
    return absl::StrCat(context.Name(), ": marks ", api::ShortName(context.write.request.key),
                        ", which belongs to ", resource->name());
  });
}

}  // namespace

bool CanBeProjected(const sim::World& world, const ResourceView& view) {
  if (view.schema == nullptr) return true;
  const std::string& space = view.key->namespace_;
  const auto* plan = world.Get<api::PtahSchemaPlan>(space, view.schema->status().plan().name());
  return plan == nullptr || CanBeProjected(world, *plan);
}

bool CanBeProjected(const sim::World& world, const api::PtahSchemaPlan& plan) {
  return absl::c_all_of(plan.spec().chunks(), [&](const auto& chunk) {
    const auto* existing = world.Get<api::ConfigMap>(plan.metadata().namespace_(), chunk.name());
    return existing == nullptr || IsProjectionOf(*existing, plan);
  });
}

void ExpectAuthenticAuthor(const StepContext& context, Findings& findings) {
  for (const sim::Entry& entry : context.after.objects) {
    const api::UserInfo* decider = DeciderOf(entry);
    if (decider == nullptr || context.before.Find(entry.object->key) != nullptr) continue;
    findings.Expect(decider->username() == sim::UserOf(context.step), [&] {
      return absl::StrCat(api::ShortName(entry.object->key), " of ", sim::UserOf(context.step),
                          " is attributed to ", decider->username());
    });
  }
}

std::vector<PropertyInfo> DecisionInvariants() {
  return {
      {.name = "approval-goes-stale-with-its-plan",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "The unspent approvals of a plan that was not dispatched are marked stale "
                     "once the plan cannot return.",
       .check = "A migration marks them before it drops the plan. A schema marks the reserved "
                "approval before it drops a plan that no pending reading may publish again, all "
                "visible approvals after a rotation, and those of other plans when its next Plan "
                "ends. A pass updates only its own resource's approvals.",
       .at_write = {MarksOnlyItsApprovals},
       .at_change = {ApprovalGoesStaleWithItsPlan, RetiredPlanIsSweptFirst,
                     DroppedPlanTakesItsApprovals, ApprovalsOfOthersGoStale}},
      {.name = "decision-in-time-is-used",
       .level = Level::kInvariant,
       .risk = Risk::kStuck,
       .definition = "A valid approval of a current plan is used before any refresh and is not "
                     "marked stale.",
       .check = "When an approval goes stale or a reading is claimed. A plan is current if its "
                "database and inputs are unchanged and the policy allows it. A duplicate approval "
                "may go stale.",
       .at_write = {FittingDecisionIsKept},
       .at_change = {DecisionGoesBeforeAReading}},
  };
}

}  // namespace model

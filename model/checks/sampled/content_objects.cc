// Plans, chunks, projections, Leases, approvals and acknowledgments.

#include <algorithm>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "model/checks/sampled/content.h"
#include "model/passes/check_context.h"

namespace model::sampled {
namespace {

template <class Plan>
void CheckPlan(const CheckContext& context, const Plan& plan, const char* prefix, Fields& fields) {
  const auto& spec = plan.spec();
  const api::Configuration& manager = *context.process().configuration;
  fields.CopiedByName(spec, BindingOf(context.Resource()));
  fields.Copied(spec, BindingOf(context.Resource()), "execution_binding_id=epoch");
  fields.Expect("controllerImage", spec.controller_image() == manager.controller_image);
  fields.Expect("controllerRevision", spec.controller_revision() == manager.controller_revision);
  fields.Expect("runnerImage", spec.runner_image() == manager.runner_image);
  if (!api::IsDigest(spec.fingerprint())) return fields.Expect("fingerprint", false);
  const std::string hash = spec.fingerprint().substr(sizeof "sha256", 24);
  fields.Expect("name", absl::EndsWith(plan.metadata().name(), hash));
  fields.Pin("the prefix of a plan's name", absl::StripSuffix(plan.metadata().name(), hash),
             prefix);
}

void CheckSchemaPlan(const CheckContext& context, const api::PtahSchemaPlan& plan, Fields& fields) {
  const ResourceView owner = context.Resource();
  if (context.write.before != nullptr) {
    CheckConditions(context.write.before->As<api::PtahSchemaPlan>().status().conditions(),
                    plan.status().conditions(), context.WallMs(), fields);
    fields.Copied(ConditionOf(plan.status().conditions(), api::condition::kReady), plan.status(),
                  "observed_generation");
    return fields.Copied(plan.status(), plan.metadata(), "observed_generation=generation");
  }
  CheckPlan(context, plan, "ptah-plan-", fields);
  fields.Copied(plan.spec(), owner.schema->status(),
                "actual_state_fingerprint=target.drift_report_digest "
                "desired_state_fingerprint=source.digest");
  fields.Copied(plan.spec(), owner.schema->status().source(),
                "verification_policy_uid verification_policy_digest");
  const std::optional<api::FramePayload> frame = IntactFrame(context.world, owner.claim);
  if (!frame) return;
  const api::PtahSchemaPlanSpec& spec = plan.spec();
  const std::string& text = frame->stdout();
  fields.Expect("contentDigest", spec.content_digest() == api::DigestOf(text));
  fields.Expect("statementCount",
                spec.statement_count() ==
                    std::count_if(text.begin(), text.end(), [](char c) { return c == ';'; }));
  fields.Expect("the summary",
                absl::StrContains(
                    text, absl::StrCat("dialect: ", spec.dialect(), "\n-- destructive: ",
                                       spec.destructive() ? "true" : "false", "\n-- privileges: ",
                                       absl::StrJoin(spec.privilege_changes(), ","), "\n")));
}

void CheckMigrationPlan(const CheckContext& context, const api::PtahMigrationPlan& plan,
                        Fields& fields) {
  const ResourceView owner = context.Resource();
  CheckPlan(context, plan, "ptah-migration-plan-", fields);
  fields.CopiedByName(plan.spec().migration_ref(), *owner.meta);
  fields.Copied(plan.spec(), owner.migration->status(),
                "history_fingerprint=history.fingerprint current_version=history.current_version "
                "artifact_digest=artifact.digest");
  fields.Pin("createdAt", plan.spec().created_at_ms(), context.WallMs());
}

// docs/lifecycle/objects.md#lease.
void CheckLease(const CheckContext& context, const api::Lease& lease, Fields& fields) {
  const bool created = context.write.before == nullptr;
  const api::Lease& was =
      created ? api::Lease::default_instance() : context.write.before->As<api::Lease>();
  const bool acquired =
      context.write.writes.Has(Write::kLeaseHeld) && EpochOf(lease) != EpochOf(was);
  const bool evicted = context.write.writes.Has(Write::kLeaseEvicted);
  const bool keeps_times = evicted || context.write.writes.Has(Write::kLeaseFenced);
  const api::LeaseSpec& spec = lease.spec();
  fields.Expect("renewTime", spec.renew_time_ms() == std::max(keeps_times ? 0 : context.WallMs(),
                                                              was.spec().renew_time_ms()));
  fields.Pin("acquireTime", spec.acquire_time_ms(),
             std::max(acquired ? context.WallMs() : 0, was.spec().acquire_time_ms()));
  fields.Pin("leaseTransitions", spec.lease_transitions(),
             was.spec().lease_transitions() + (evicted || (acquired && !created)));
  const ResourceView holder = context.Resource();
  if (!spec.holder_identity().empty() && holder.claim != nullptr)
    fields.Copied(spec, *holder.claim, "lease_duration_seconds");
  if (!created) return;
  fields.Entry(lease.metadata().labels(), api::label::kManagedBy, api::label::kManagedByValue);
  fields.Pin("the coordination label", LabelOf(lease.metadata(), api::label::kCoordination),
             api::label::kDatabaseTarget);
}

// Whether an approval may become Stale with this reason (approval-marked-stale).
bool ExplainsStaleness(const CheckContext& context, const std::string& reason) {
  const ResourceView view = context.Resource();
  const bool outdated = !SameComponents(BindingOf(view), *context.process().configuration);
  if (reason == api::reason::kExecutionBindingChanged) {
    return view.schema == nullptr
               ? outdated
               : view.proof != nullptr || view.schema->status().has_pending_binding_retirement();
  }
  if (view.schema == nullptr) return reason == api::reason::kPlanNoLongerCurrent;
  if (reason == api::reason::kSupersededApproval) {
    return context.write.after->As<api::PtahSchemaApproval>().spec().plan_ref().uid() ==
               PlanUidOf(view) &&
           !view.schema->status().plan().has_approval();
  }
  if (reason == api::reason::kUnsupportedEngine)
    return !IsTrue(view.schema->status().conditions(), api::condition::kEngineSupported);
  return reason == api::reason::kPlanNoLongerCurrent;
}

template <class Decision>
void CheckDecision(const CheckContext& context, Fields& fields) {
  const Decision& decision = context.write.after->As<Decision>();
  const Conditions& was = context.write.before->As<Decision>().status().conditions();
  const Conditions& is = decision.status().conditions();
  CheckConditions(was, is, context.WallMs(), fields);
  fields.Copied(decision.status(), decision.metadata(), "observed_generation=generation");
  const bool stale = IsTrue(is, api::condition::kStale);
  const api::Condition& final =
      ConditionOf(is, stale ? api::condition::kStale : api::condition::kConsumed);
  fields.Copied(final, decision.status(), "observed_generation");
  if (context.write.writes.Has(Write::kAcknowledgmentEvaluated)) {
    return fields.Pin("the reason of an acknowledgment", final.reason(),
                      (stale ? api::reason::kRunNotUnresolved : api::reason::kRunAcknowledged));
  }
  if (!stale)
    return fields.Pin("the reason of a spent approval", final.reason(),
                      api::reason::kDispatchCommitted);
  if (!ExplainsStaleness(context, final.reason()))
    fields.Pin("the reason of a stale approval", final.reason(),
               "one that ExplainsStaleness lists");
  fields.Expect("Stale, which is final", !IsTrue(was, api::condition::kStale));
  fields.Expect("Accepted", ConditionOf(is, api::condition::kAccepted).status() == "False");
  fields.Expect("Consumed",
                IsTrue(is, api::condition::kConsumed) == IsTrue(was, api::condition::kConsumed));
}

void CheckOwnership(const CheckContext& context, const api::ObjectMeta& meta, Fields& fields) {
  const ResourceView resource = context.Resource();
  fields.Entry(meta.labels(),
               resource.schema != nullptr ? api::label::kSchema : api::label::kMigration,
               resource.meta->name().substr(0, kLabelLengthMax));
  fields.Expect("ownerReferences", meta.owner_references_size() == 1);
  for (const api::OwnerReference& owner : meta.owner_references()) {
    fields.Expect("ownerReferences", owner.controller() && owner.block_owner_deletion() &&
                                         owner.api_version() == api::kGroupVersion);
    if (owner.kind() == "PtahSchemaPlan")
      fields.Entry(meta.labels(), api::label::kPlan, owner.name());
    else
      fields.CopiedByName(owner, *resource.meta);
  }
}

}  // namespace

bool IsSpecified(const SentWrite& write) {
  // A chunk is the only object of a declared write whose fields these checks know.
  const bool creates_chunk =
      write.before == nullptr && write.request.key.kind == api::Kind::kPtahSchemaPlanChunk;
  return creates_chunk || !HasUnrecognized(write.writes);
}

void CheckObject(const CheckContext& context, Fields& fields) {
  if (!IsSpecified(context.write)) return;
  const sim::StoredObject& object = *context.write.after;
  const api::ObjectMeta& meta = api::MetaOf(*object.message);
  const bool created = context.write.before == nullptr;
  if (created && object.key.kind != api::Kind::kLease) CheckOwnership(context, meta, fields);
  switch (object.key.kind) {
    case api::Kind::kJob:
      if (created)
        CheckNewJob(context, static_cast<const api::Job&>(*context.write.request.body), fields);
      if (context.write.writes.Has(Write::kJobCleanupSet)) {
        fields.Pin("ttlSecondsAfterFinished",
                   object.As<api::Job>().spec().ttl_seconds_after_finished(),
                   context.timing().cleanup_ttl_seconds);
      }
      return;
    case api::Kind::kLease:
      return CheckLease(context, object.As<api::Lease>(), fields);
    case api::Kind::kPtahSchemaPlan:
      return CheckSchemaPlan(context, object.As<api::PtahSchemaPlan>(), fields);
    case api::Kind::kPtahMigrationPlan:
      return CheckMigrationPlan(context, object.As<api::PtahMigrationPlan>(), fields);
    case api::Kind::kConfigMap:
      fields.Entry(meta.labels(), api::label::kManagedBy, api::label::kManagedByValue);
      return fields.Expect("immutable", object.As<api::ConfigMap>().immutable());
    case api::Kind::kPtahSchemaApproval:
      return CheckDecision<api::PtahSchemaApproval>(context, fields);
    case api::Kind::kPtahMigrationApproval:
      return CheckDecision<api::PtahMigrationApproval>(context, fields);
    case api::Kind::kPtahMigrationRunAcknowledgment:
      return CheckDecision<api::PtahMigrationRunAcknowledgment>(context, fields);
    default:
      return;
  }
}

}  // namespace model::sampled

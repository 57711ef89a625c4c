#include "model/guarantees/authorization.h"

#include <algorithm>
#include <type_traits>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "model/passes/check_context.h"
#include "sim/ptah/database.h"

namespace model::guarantees {
namespace {

namespace api = lifecycle::api;

// The effects of a plan, derived from its SQL text.
struct PlanKind {
  bool destructive = false;
  bool privileges = false;
  bool audit = false;
};

PlanKind KindOf(const sim::World& world, const api::PtahSchema& schema) {
  const std::string& space = schema.metadata().namespace_();
  PlanKind kind;
  const auto* plan = world.Get<api::PtahSchemaPlan>(space, schema.status().plan().name());
  if (plan == nullptr) return kind;
  for (const auto& chunk : plan->spec().chunks()) {
    const auto* stored = world.Get<api::PtahSchemaPlanChunk>(space, chunk.name());
    if (stored == nullptr) continue;
    const std::string& text = stored->spec().data();
    kind.destructive |= absl::StrContains(text, " DROP ");
    kind.privileges |= absl::StrContains(text, "GRANT ");
    kind.audit |= absl::StrContains(text, sim::kAuditTable);
  }
  return kind;
}

template <class Plan>
bool IsVerifiedFor(const sim::World& world, const std::string& resource_uid, const Plan& plan) {
  return absl::c_binary_search(*world.truth.verified_under,
                               absl::StrCat(resource_uid, " ", plan.artifact_digest(), " ",
                                            plan.verification_policy_digest()));
}

template <class Object>
const Object* WithUid(const sim::World& world, const std::string& uid) {
  for (const sim::Entry& entry : world.objects) {
    if (entry.object->key.kind != api::KindOf<Object>()) continue;
    const Object& object = entry.object->As<Object>();
    if (object.metadata().uid() == uid) return &object;
  }
  return nullptr;
}

template <class Approval>
bool HasApproval(const sim::World& world, const ResourceView& resource,
                 const sim::OperationTruth& apply) {
  const sim::ApprovalTruth* use = world.truth.approvals.Get(apply.approval_uid);
  const auto is_another = [&](const std::string& id) { return id != apply.id; };
  if (use != nullptr && absl::c_any_of(use->spent_by, is_another)) return false;
  const Approval* approval = WithUid<Approval>(world, apply.approval_uid);
  // A user who deletes a spent approval does not take it back.
  if (approval == nullptr) return use != nullptr && use->consumed_by == apply.id;
  if constexpr (std::is_same_v<Approval, api::PtahMigrationApproval>) {
    if (IsSelfApproved(world, *resource.migration, *approval)) return false;
  }
  return approval->spec().plan_ref().uid() == apply.plan_uid;
}

base::Hash128 DesiredSpecIn(sim::Handle resource) {
  const ResourceView view = ViewOf(resource);
  return view.schema != nullptr ? sim::DesiredSpecOf(view.schema->spec())
                                : sim::DesiredSpecOf(view.migration->spec());
}

template <class Approval>
bool IsVoid(const sim::World& world, const std::string& approval_uid) {
  const sim::ApprovalTruth* truth = world.truth.approvals.Get(approval_uid);
  const Approval* approval = WithUid<Approval>(world, approval_uid);
  return (truth != nullptr && truth->precedes_a_refusal) ||
         (approval != nullptr && IsTrue(approval->status().conditions(), api::condition::kStale));
}

template <class Plan, class Approval>
Authorization GroundsOf(const sim::World& world, const ResourceView& resource,
                        const sim::OperationTruth& apply) {
  const Plan* plan = WithUid<Plan>(world, apply.plan_uid);
  const bool is_schema = resource.schema != nullptr;
  const api::ArtifactSpec& artifact =
      is_schema ? resource.schema->spec().desired() : resource.migration->spec().artifact();
  const std::string& reference = artifact.oci_ref();
  const bool is_allowed = NotPermitted(world, resource, /*approved=*/true).empty();
  return {
      .policy_allows_plan = is_allowed,
      .needs_approval = is_allowed && !NotPermitted(world, resource, /*approved=*/false).empty(),
      .has_approval = HasApproval<Approval>(world, resource, apply),
      .is_suspended =
          is_schema ? resource.schema->spec().suspend() : resource.migration->spec().suspend(),
      .spec_names_another_release =
          plan != nullptr &&
          !world.truth.registry->HasHad(reference, plan->spec().artifact_digest()),
      .changes_an_applied_file =
          !is_schema && plan != nullptr &&
          world.truth.registry->ContentOf(reference, plan->spec().artifact_digest())
                  .release.variant == sim::Variant::kFirstRewritten,
      .plan_exists = plan != nullptr && plan->metadata().deletion_timestamp_ms() == 0,
      .artifact_is_verified = plan != nullptr && IsVerified(world, plan->spec()),
      .approval_is_void = IsVoid<Approval>(world, apply.approval_uid),
      .policy_has_changed =
          plan != nullptr &&
          !PolicyMoved(world, resource.key->namespace_, artifact.verification_policy_from(),
                       plan->spec().verification_policy_uid(),
                       plan->spec().verification_policy_digest())
               .empty(),
      .spec_has_changed = IsForAnotherSpec(world, resource, apply.plan_uid),
      .binding_has_changed =
          plan != nullptr && plan->spec().execution_binding_id() != BindingOf(resource).epoch()};
}

}  // namespace

Authorization AuthorizationOf(const sim::World& world, const ResourceView& resource,
                              const sim::OperationTruth& apply) {
  if (resource.schema != nullptr)
    return GroundsOf<api::PtahSchemaPlan, api::PtahSchemaApproval>(world, resource, apply);
  return GroundsOf<api::PtahMigrationPlan, api::PtahMigrationApproval>(world, resource, apply);
}

bool HasLeftItsPlan(const sim::World& world, const sim::OperationTruth& apply) {
  const auto* plan = WithUid<api::PtahMigrationPlan>(world, apply.plan_uid);
  if (plan == nullptr) return false;
  const auto has_run = [](const sim::FileEffect& file) {
    return file.committed > 0 || file.recorded;
  };
  // Counts the files that it has run, up to the plan's first file that it has not completed.
  int64_t run_in_order = 0;
  for (const api::PlannedMigration& planned : plan->spec().migrations()) {
    const auto file =
        std::ranges::find(apply.effect, absl::StrCat(planned.version()), &sim::FileEffect::version);
    if (file == apply.effect.end() || !has_run(*file)) break;
    ++run_in_order;
    if (!file->recorded) break;
  }
  return absl::c_count_if(apply.effect, has_run) != run_in_order;
}

bool HasUnconfirmedSuccess(const ResourceView& resource) {
  const bool is_schema = resource.schema != nullptr;
  const api::UnconfirmedApply& apply = is_schema ? resource.schema->status().unconfirmed_apply()
                                                 : resource.migration->status().unconfirmed_apply();
  const std::string& database =
      is_schema ? resource.schema->status().target().identity_digest()
                : resource.migration->status().history().target_identity_digest();
  return apply.succeeded() && apply.artifact_digest() == ResolvedDigestOf(resource) &&
         apply.target_identity_digest() == database;
}

std::string NotPermitted(const sim::World& world, const ResourceView& resource, bool approved) {
  const std::string& policy = resource.schema != nullptr
                                  ? resource.schema->spec().policy().apply()
                                  : resource.migration->spec().policy().apply();
  if (policy == api::apply_policy::kNever) return "its policy is Never";
  bool needs_approval = policy != api::apply_policy::kAlways || HasUnconfirmedSuccess(resource);
  if (resource.schema != nullptr) {
    const api::SchemaPolicy& spec = resource.schema->spec().policy();
    const PlanKind kind = KindOf(world, *resource.schema);
    if (kind.destructive && !spec.allow_destructive())
      return "its plan is destructive and allowDestructive is not set";
    const auto& tables = spec.protected_tables();
    if (kind.audit && std::find(tables.begin(), tables.end(), sim::kAuditTable) != tables.end()) {
      return "its plan changes a protected table";
    }
    needs_approval |= kind.destructive || kind.privileges;
  }
  return needs_approval && !approved ? "it needs an approval, and names none" : "";
}

bool IsVerified(const sim::World& world, const api::PtahSchemaPlanSpec& plan) {
  return IsVerifiedFor(world, plan.schema_ref().uid(), plan);
}

bool IsVerified(const sim::World& world, const api::PtahMigrationPlanSpec& plan) {
  return IsVerifiedFor(world, plan.migration_ref().uid(), plan);
}

std::string PolicyMoved(const sim::World& world, const std::string& space,
                        const api::ConfigMapKeySelector& selector, const std::string& uid,
                        const std::string& digest) {
  const auto* policy = world.Get<api::ConfigMap>(space, selector.name());
  if (policy == nullptr) return "its policy is gone";
  if (policy->metadata().uid() != uid) return "its verification policy was replaced";
  const auto text = policy->data().find(selector.key());
  const auto bytes = policy->binary_data().find(selector.key());
  const bool equal = text != policy->data().end() ? api::DigestOf(text->second) == digest
                                                  : bytes != policy->binary_data().end() &&
                                                        api::DigestOf(bytes->second) == digest;
  return equal ? "" : "its verification policy changed";
}

bool IsForAnotherSpec(const sim::World& world, const ResourceView& view, const std::string& plan) {
  const std::vector<sim::PlannedSpec>& planned = world.truth.planned;
  return std::any_of(planned.begin(), planned.end(), [&](const sim::PlannedSpec& one) {
    return one.resource_uid == view.meta->uid() && one.plan_uid == plan &&
           one.desired_spec != view.object->memo->Call<DesiredSpecIn>(view.object);
  });
}

bool IsSelfApproved(const sim::World& world, const api::PtahMigration& migration,
                    const api::PtahMigrationApproval& approval) {
  if (!migration.spec().policy().require_distinct_approver()) return false;
  const std::vector<std::string> authors = sim::AuthorsOf(world, migration.metadata().uid());
  return std::binary_search(authors.begin(), authors.end(), approval.spec().approver().username());
}

}  // namespace model::guarantees

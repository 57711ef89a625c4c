#include "model/guarantees/authorization.h"

#include <algorithm>
#include <type_traits>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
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

template <class Plan, class Approval>
Authorization GroundsOf(const sim::World& world, const ResourceView& resource,
                        const sim::OperationTruth& apply) {
  const Plan* plan = WithUid<Plan>(world, apply.plan_uid);
  const bool is_schema = resource.schema != nullptr;
  const std::string& reference = is_schema ? resource.schema->spec().desired().oci_ref()
                                           : resource.migration->spec().artifact().oci_ref();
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
      .artifact_is_verified = plan != nullptr && IsVerified(world, plan->spec())};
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

bool IsSelfApproved(const sim::World& world, const api::PtahMigration& migration,
                    const api::PtahMigrationApproval& approval) {
  if (!migration.spec().policy().require_distinct_approver()) return false;
  const std::vector<std::string> authors = sim::AuthorsOf(world, migration.metadata().uid());
  return std::binary_search(authors.begin(), authors.end(), approval.spec().approver().username());
}

}  // namespace model::guarantees

#include "lifecycle/admission/job_writes.h"

#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/admission/decisions.h"
#include "lifecycle/admission/reading.h"
#include "lifecycle/admission/schema_plan.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/retirement.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/api/upload.h"
#include "lifecycle/dispatch/finalizer.h"
#include "lifecycle/dispatch/job_match.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/names_rule.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::admission {
namespace {

using api::ActiveOperation;
using api::Job;
using rules::Family;

// A Job may only be created while a claim reserves its name and has no Job UID
// (docs/lifecycle/objects.md#invariants-of-stored-state).
absl::Status HoldsReservation(const api::ObjectMeta& owner, bool has_claim,
                              const ActiveOperation& claim, const Job& job) {
  if (IsDeleting(owner)) return Refused("the owner of the Job is being deleted");
  if (!has_claim || claim.job_name() != job.metadata().name()) {
    return Refused("no claim of the owner reserves the Job's name");
  }
  if (!claim.job_uid().empty()) return Refused("the claim records a Job already");
  return absl::OkStatus();
}

// The Job says whether it uploads its result. That grants it nothing, and the replica that reviews
// it may have another setting than the leader.
api::Configuration WithUploadOf(const api::Job& job, api::Configuration configuration) {
  configuration.uploads_results = false;
  for (const api::Container& container : job.spec().template_().spec().containers()) {
    for (const api::EnvVar& variable : container.env())
      configuration.uploads_results |= variable.name() == api::upload::kEnvUploadResult;
  }
  return configuration;
}

absl::Status ReviewMigrationJob(const Job& job, const api::PtahMigration& migration,
                                const api::DirectReader& reader,
                                const api::Configuration& configuration) {
  const ActiveOperation& claim = migration.status().active_operation();
  RETURN_IF_ERROR(HoldsReservation(migration.metadata(), migration.status().has_active_operation(),
                                   claim, job));
  std::shared_ptr<const api::PtahMigrationPlan> plan;
  if (rules::MigrationOperation(claim.type()).mutating) {
    plan = Read<api::PtahMigrationPlan>(reader, migration.metadata().namespace_(),
                                        claim.plan_ref().name());
    if (!plan || plan->metadata().uid() != claim.plan_ref().uid()) {
      return Refused("the plan of the claim is gone or was replaced");
    }
    RETURN_IF_ERROR(FenceApply(migration, *plan, reader));
  }
  const absl::StatusOr<Job> built =
      dispatch::BuildMigrationJob(migration, claim, plan.get(), WithUploadOf(job, configuration));
  if (!built.ok()) return Refused(built.status().message());
  return dispatch::MatchRebuiltJob(rules::JobMatchCaller::kWebhookCreate,
                                   {.family = Family::kMigration,
                                    .owner = migration.metadata(),
                                    .claim = claim,
                                    .binding = migration.status().execution_binding()},
                                   job, *built);
}

absl::Status ReviewSchemaJob(const Job& job, const api::PtahSchema& schema,
                             const api::DirectReader& reader,
                             const api::Configuration& configuration) {
  const ActiveOperation& claim = schema.status().active_operation();
  RETURN_IF_ERROR(
      HoldsReservation(schema.metadata(), schema.status().has_active_operation(), claim, job));
  std::shared_ptr<const api::PtahSchemaPlan> plan;
  if (rules::SchemaOperation(claim.type()).mutating) {
    ASSIGN_OR_RETURN(plan, ReadProjectedPlan(schema, reader));
    RETURN_IF_ERROR(FenceApply(schema, *plan, reader));
  }
  const absl::StatusOr<Job> built =
      dispatch::BuildSchemaJob(schema, claim, plan.get(), configuration);
  if (!built.ok()) return Refused(built.status().message());
  return dispatch::MatchRebuiltJob(
      rules::JobMatchCaller::kWebhookCreate,
      {.family = Family::kSchema,
       .owner = schema.metadata(),
       .claim = claim,
       .binding = schema.status().execution_binding(),
       .plan = schema.status().has_plan() ? &schema.status().plan() : nullptr},
      job, *built);
}

bool IsTerminal(const Job& job) { return dispatch::EndOf(job).terminal; }

// Reviews a TTL update. The active claim must have the Job's name and UID.
absl::Status ReviewClaimedTtl(const Job& job, const dispatch::ClaimContext& context,
                              bool has_claim) {
  const ActiveOperation& claim = context.claim;
  if (!has_claim || claim.job_name() != job.metadata().name() ||
      claim.job_uid() != job.metadata().uid()) {
    return Refused("no claim of the owner names the Job");
  }
  const bool may_run =
      context.family == Family::kSchema && rules::SchemaOperation(claim.type()).mutating;
  if (!may_run && !IsTerminal(job)) return Refused("the Job has not ended");
  return dispatch::MatchJobEnvelope(rules::JobMatchCaller::kWebhookTtl, context, job);
}

// Returns whether the retirement record has the Job's name and UID.
bool IsRetired(const Job& job, const api::PendingBindingRetirement& record) {
  return record.has_job() && record.job().name() == job.metadata().name() &&
         !record.job().uid().empty() && record.job().uid() == job.metadata().uid();
}

// Reviews a TTL update of a Job left over from a rotation. The Job must have finished.
absl::Status ReviewRetiredTtl(const Job& job, const api::PtahSchema& schema) {
  if (!IsTerminal(job)) return Refused("the retired Job has not ended");
  return schema.status().has_active_operation()
             ? dispatch::MatchRetiredReading(rules::JobMatchCaller::kWebhookTtlRetiredReading,
                                             schema, job)
             : dispatch::MatchRetiredApply(rules::JobMatchCaller::kWebhookTtlRetiredApply, schema,
                                           job);
}

absl::Status ReviewSchemaTtl(const Job& job, const api::PtahSchema& schema) {
  const api::PtahSchemaStatus& status = schema.status();
  if (IsRetired(job, api::RetirementOf(status))) return ReviewRetiredTtl(job, schema);
  return ReviewClaimedTtl(job,
                          {.family = Family::kSchema,
                           .owner = schema.metadata(),
                           .claim = status.active_operation(),
                           .binding = status.execution_binding(),
                           .plan = status.has_plan() ? &status.plan() : nullptr},
                          status.has_active_operation());
}

bool IsTtlTransition(const Job& before, const Job& after) {
  return !before.spec().has_ttl_seconds_after_finished() &&
         after.spec().ttl_seconds_after_finished() == rules::kCleanupTtlSeconds &&
         api::EqualApartFrom(before.spec(), after.spec(),
                             {api::JobSpec::kTtlSecondsAfterFinishedFieldNumber}) &&
         // The server increments the generation for the spec change.
         api::EqualApartFrom(before.metadata(), after.metadata(),
                             {api::ObjectMeta::kGenerationFieldNumber}) &&
         api::EqualApartFrom(before, after, {Job::kSpecFieldNumber, Job::kMetadataFieldNumber});
}

}  // namespace

absl::Status ReviewJobCreate(const Job& job, const api::DirectReader& reader,
                             const api::Configuration& configuration) {
  const std::string& namespace_ = job.metadata().namespace_();
  if (const api::OwnerReference* owner = SoleOwner(job.metadata(), api::Kind::kPtahSchema)) {
    const auto schema = Read<api::PtahSchema>(reader, namespace_, owner->name());
    if (!schema || schema->metadata().uid() != owner->uid()) {
      return Refused("the owner of the Job is gone");
    }
    return ReviewSchemaJob(job, *schema, reader, configuration);
  }
  if (const api::OwnerReference* owner = SoleOwner(job.metadata(), api::Kind::kPtahMigration)) {
    const auto migration = Read<api::PtahMigration>(reader, namespace_, owner->name());
    if (!migration || migration->metadata().uid() != owner->uid()) {
      return Refused("the owner of the Job is gone");
    }
    return ReviewMigrationJob(job, *migration, reader, configuration);
  }
  return Refused("the Job must be owned by exactly one PtahSchema or PtahMigration");
}

absl::Status ReviewJobUpdate(const Job& before, const Job& after, const api::DirectReader& reader) {
  if (!IsTtlTransition(before, after)) {
    return Refused(absl::StrCat("a Job update may only change the cleanup TTL from unset to ",
                                rules::kCleanupTtlSeconds));
  }
  const std::string& namespace_ = before.metadata().namespace_();
  if (const api::OwnerReference* owner = SoleOwner(before.metadata(), api::Kind::kPtahSchema)) {
    const auto schema = Read<api::PtahSchema>(reader, namespace_, owner->name());
    if (!schema) return Refused("the owner of the Job is gone");
    return ReviewSchemaTtl(before, *schema);
  }
  if (const api::OwnerReference* owner = SoleOwner(before.metadata(), api::Kind::kPtahMigration)) {
    const auto migration = Read<api::PtahMigration>(reader, namespace_, owner->name());
    if (!migration) return Refused("the owner of the Job is gone");
    return ReviewClaimedTtl(before,
                            {.family = Family::kMigration,
                             .owner = migration->metadata(),
                             .claim = migration->status().active_operation(),
                             .binding = migration->status().execution_binding()},
                            migration->status().has_active_operation());
  }
  return Refused("the Job must be owned by exactly one PtahSchema or PtahMigration");
}

absl::Status ReviewJobDelete(const api::Job& job, const api::DirectReader& reader) {
  const auto& labels = job.metadata().labels();
  const auto operation = labels.find(api::label::kOperation);
  const bool is_apply = operation != labels.end() &&
                        operation->second == rules::OperationLabel(api::operation::kApply);
  if (!is_apply) return absl::OkStatus();
  for (const api::OwnerReference& reference : job.metadata().owner_references()) {
    const std::optional<api::Kind> kind = api::KindByName(reference.kind());
    if (kind != api::Kind::kPtahSchema && kind != api::Kind::kPtahMigration) continue;
    const api::AnyStored stored =
        reader.Read({*kind, job.metadata().namespace_(), reference.name()});
    if (stored.object == nullptr) continue;
    const api::ObjectMeta& owner = api::MetaOf(*stored.object);
    const bool is_in_foreground =
        IsDeleting(owner) && dispatch::HasFinalizer(owner, api::kForegroundFinalizer);
    const bool has_work = dispatch::HasFinalizer(owner, api::kSchemaFinalizer) ||
                          dispatch::HasFinalizer(owner, api::kMigrationFinalizer);
    if (owner.uid() == reference.uid() && is_in_foreground && has_work) {
      return Refused(
          "the Job may be running SQL; it can be deleted once its owner has lost the operator's "
          "finalizer");
    }
  }
  return absl::OkStatus();
}

}  // namespace lifecycle::admission

#include "lifecycle/dispatch/workload.h"

#include <string>

#include "base/files.h"
#include "gtest/gtest.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/rules/admission_snapshot.h"
#include "lifecycle/testing/workload_samples.h"

namespace lifecycle::dispatch {
namespace {

api::Job MigrationApply(const samples::MigrationApply& sample) {
  return *BuildMigrationJob(sample.migration, sample.claim(), &sample.plan, sample.configuration);
}

const api::EnvVar* FindEnv(const api::Job& job, const char* name) {
  for (const api::EnvVar& one : job.spec().template_().spec().containers(0).env()) {
    if (one.name() == name) return &one;
  }
  return nullptr;
}

TEST(WorkloadTest, MigrationApplyMatchesTheSpecification) {
  const samples::MigrationApply sample;
  const api::Job job = MigrationApply(sample);
  EXPECT_EQ(job.metadata().name(), sample.claim().job_name());
  EXPECT_EQ(job.metadata().owner_references(0).uid(), "migration-uid");
  EXPECT_TRUE(job.metadata().owner_references(0).controller());
  EXPECT_TRUE(job.metadata().owner_references(0).block_owner_deletion());
  EXPECT_EQ(job.spec().backoff_limit(), 0);
  EXPECT_EQ(job.spec().parallelism(), 1);
  EXPECT_EQ(job.spec().completions(), 1);
  EXPECT_FALSE(job.spec().has_ttl_seconds_after_finished());
  // The window, and the Job's minute of grace.
  EXPECT_EQ(job.spec().active_deadline_seconds(), 900 + 60);
  const api::PodSpec& pod = job.spec().template_().spec();
  EXPECT_EQ(pod.restart_policy(), "Never");
  EXPECT_EQ(pod.termination_grace_period_seconds(), 30);
  EXPECT_TRUE(pod.has_automount_service_account_token());
  EXPECT_FALSE(pod.automount_service_account_token());
  EXPECT_EQ(pod.containers(0).name(), api::kExecutorContainer);
  EXPECT_EQ(pod.containers(0).termination_message_policy(), "File");
}

TEST(WorkloadTest, MutatingPodGetsDeadlinesAndSequence) {
  const samples::MigrationApply sample;
  const api::Job job = MigrationApply(sample);
  EXPECT_EQ(FindEnv(job, api::kEnvOperation)->value(), "migration-apply");
  EXPECT_EQ(FindEnv(job, api::kEnvOperationId)->value(), sample.claim().id());
  EXPECT_EQ(FindEnv(job, api::kEnvCoordinationDigest)->value(),
            sample.claim().coordination_digest());
  EXPECT_EQ(FindEnv(job, api::kEnvDispatchNotAfter)->time_ms(),
            sample.claim().dispatch_not_after_ms());
  EXPECT_EQ(FindEnv(job, api::kEnvExecutionNotAfter)->time_ms(),
            sample.claim().execution_not_after_ms());
  EXPECT_EQ(FindEnv(job, api::kEnvTerminationGrace)->value(), "30");
  EXPECT_EQ(FindEnv(job, api::kEnvExpectSequence)->value(), "3:c3,4:c4");
}

TEST(WorkloadTest, ReadOnlyPodHasNoDeadlineOrEvictionAnnotation) {
  samples::MigrationApply sample;
  sample.migration.mutable_status()->mutable_active_operation()->set_type("History");
  const api::Job job =
      *BuildMigrationJob(sample.migration, sample.claim(), nullptr, sample.configuration);
  EXPECT_EQ(FindEnv(job, api::kEnvDispatchNotAfter), nullptr);
  EXPECT_EQ(FindEnv(job, api::kEnvExpectSequence), nullptr);
  EXPECT_EQ(job.metadata().annotations().count(api::annotation::kSafeToEvict), 0u);
}

// A resource may have a name of 253 characters, and a label 63.
TEST(WorkloadTest, LabelsFitTheLengthLimit) {
  samples::MigrationApply sample;
  sample.migration.mutable_metadata()->set_name(std::string(200, 'm'));
  const api::Job job = MigrationApply(sample);
  for (const auto& [key, value] : job.metadata().labels()) EXPECT_LE(value.size(), 63u) << key;
}

TEST(WorkloadTest, PassesRegistryAccessSettings) {
  samples::MigrationApply sample;
  EXPECT_EQ(FindEnv(MigrationApply(sample), api::kEnvPlainHttp), nullptr);
  EXPECT_EQ(FindEnv(MigrationApply(sample), api::kEnvRegistryToken), nullptr);
  api::OciAccess* source =
      sample.migration.mutable_status()->mutable_active_operation()->mutable_source();
  source->mutable_registry_auth_from()->set_name("registry");
  source->mutable_registry_auth_from()->set_username_key("account");
  source->mutable_transport()->set_plain_http(true);
  api::Job job = MigrationApply(sample);
  EXPECT_EQ(FindEnv(job, api::kEnvPlainHttp)->value(), "true");
  const auto secret = [&job](const char* name) -> const api::SecretKeySelector& {
    return FindEnv(job, name)->value_from().secret_key_ref();
  };
  EXPECT_EQ(secret(api::kEnvRegistryUsername).name(), "registry");
  EXPECT_EQ(secret(api::kEnvRegistryUsername).key(), "account");
  EXPECT_EQ(secret(api::kEnvRegistryPassword).key(), "password");
  EXPECT_EQ(secret(api::kEnvRegistryToken).key(), "token");
  EXPECT_TRUE(secret(api::kEnvRegistryToken).optional());
  source->mutable_registry_auth_from()->set_mode(api::registry_auth::kDockerConfigJson);
  job = MigrationApply(sample);
  EXPECT_EQ(FindEnv(job, api::kEnvRegistryToken), nullptr);
  EXPECT_EQ(secret(api::kEnvRegistryDockerConfig).key(), ".dockerconfigjson");
  EXPECT_FALSE(secret(api::kEnvRegistryDockerConfig).optional());
}

TEST(WorkloadTest, AnApplyWithoutItsPlanOrDeadlinesCannotBeBuilt) {
  samples::MigrationApply sample;
  EXPECT_FALSE(
      BuildMigrationJob(sample.migration, sample.claim(), nullptr, sample.configuration).ok());
  sample.migration.mutable_status()->mutable_active_operation()->clear_execution_not_after_ms();
  EXPECT_FALSE(
      BuildMigrationJob(sample.migration, sample.claim(), &sample.plan, sample.configuration).ok());
}

TEST(WorkloadTest, AnUnknownTypeHasNoJob) {
  samples::MigrationApply sample;
  sample.migration.mutable_status()->mutable_active_operation()->set_type("Rewind");
  EXPECT_FALSE(
      BuildMigrationJob(sample.migration, sample.claim(), &sample.plan, sample.configuration).ok());
}

TEST(WorkloadTest, SchemaApplyMountsEachChunkAndNamesItsPlan) {
  const samples::SchemaApply sample;
  const api::Job job =
      *BuildSchemaJob(sample.schema, sample.claim(), &sample.plan, sample.configuration);
  EXPECT_EQ(job.spec().active_deadline_seconds(), 900 + 60);
  const api::Volume* plan = nullptr;
  for (const api::Volume& volume : job.spec().template_().spec().volumes()) {
    if (volume.name() == api::kPlanVolume) plan = &volume;
  }
  ASSERT_NE(plan, nullptr);
  ASSERT_EQ(plan->projected().sources_size(), 2);
  EXPECT_EQ(plan->projected().sources(0).config_map().name(), "plan-000");
  EXPECT_EQ(plan->projected().sources(1).config_map().name(), "plan-001");
  EXPECT_EQ(job.metadata().annotations().at(api::annotation::kPlanFingerprint),
            sample.plan.spec().fingerprint());
  EXPECT_EQ(job.spec().template_().metadata().annotations().at(api::annotation::kPlanContentDigest),
            sample.plan.spec().content_digest());
}

TEST(WorkloadTest, BuildingTwiceGivesTheSameJob) {
  const samples::MigrationApply sample;
  EXPECT_TRUE(api::Equal(MigrationApply(sample), MigrationApply(sample)));
}

TEST(WorkloadTest, NoTextAndNoDigestDependsOnTheTimeOfDay) {
  samples::MigrationApply early;
  samples::MigrationApply late;
  api::ActiveOperation& claim = *late.migration.mutable_status()->mutable_active_operation();
  constexpr int64_t kLaterMs = 86'400'000;
  claim.set_started_at_ms(claim.started_at_ms() + kLaterMs);
  claim.set_dispatch_not_after_ms(claim.dispatch_not_after_ms() + kLaterMs);
  claim.set_execution_not_after_ms(claim.execution_not_after_ms() + kLaterMs);
  const api::Job a = MigrationApply(early);
  const api::Job b = MigrationApply(late);
  EXPECT_EQ(TemplateDigestOf(a, early.claim()), TemplateDigestOf(b, late.claim()));
  EXPECT_EQ(api::Encoder().MessageWithoutTimes(a).bytes(),
            api::Encoder().MessageWithoutTimes(b).bytes());
}

// A claim that a released manager has stored has this digest of its Job's template.
TEST(WorkloadTest, TheDigestOfAStoredTemplateNeverChanges) {
  const absl::StatusOr<std::string> text =
      base::ReadFile("lifecycle/dispatch/released_template.json");
  ASSERT_TRUE(text.ok()) << text.status();
  api::PodTemplateSpec stored;
  ASSERT_TRUE(api::FromObjectJson(*text, &stored).ok());
  EXPECT_EQ(rules::TemplateDigest(stored, /*started_at_ms=*/1'000'000'000),
            "sha256:6a47583a882e72ee5ec451148f8357d5c28b2f6486403008e6cec0dcacb071d9");
}

TEST(WorkloadTest, RelativeDeadlineAffectsTemplateDigest) {
  const samples::MigrationApply sample;
  api::Job job = MigrationApply(sample);
  const std::string before = TemplateDigestOf(job, sample.claim());
  for (api::EnvVar& one : *job.mutable_spec()
                               ->mutable_template_()
                               ->mutable_spec()
                               ->mutable_containers(0)
                               ->mutable_env()) {
    if (one.name() == api::kEnvDispatchNotAfter) one.set_time_ms(one.time_ms() + 1);
  }
  EXPECT_NE(TemplateDigestOf(job, sample.claim()), before);
}

TEST(WorkloadTest, TheResolvedSnapshotIsValidAndPinsTheTemplate) {
  const samples::MigrationApply sample;
  const api::Job job = MigrationApply(sample);
  const api::AdmissionSnapshot snapshot = samples::SnapshotOf(job, sample.claim());
  EXPECT_TRUE(rules::ValidateSnapshot(snapshot).ok());
  EXPECT_EQ(snapshot.template_digest(), TemplateDigestOf(job, sample.claim()));
}

TEST(WorkloadTest, TheSnapshotAnnotationIsNoPartOfTheTemplateDigest) {
  samples::MigrationApply sample;
  const std::string without = TemplateDigestOf(MigrationApply(sample), sample.claim());
  sample.TakeSnapshot();
  EXPECT_EQ(TemplateDigestOf(MigrationApply(sample), sample.claim()), without);
}

TEST(WorkloadTest, TheManagerIdentityTakenFromALiveTemplateIsAllThatDiffers) {
  const samples::MigrationApply sample;
  samples::MigrationApply upgraded;
  upgraded.configuration.controller_image = samples::Pinned('d');
  upgraded.configuration.controller_revision = "r2";
  upgraded.configuration.runner_image = samples::Pinned('e');
  const api::Job live = MigrationApply(sample);
  api::Job expected = MigrationApply(upgraded);
  ASSERT_FALSE(api::Equal(expected, live));
  TakeManagerIdentity(live.spec().template_(), expected);
  EXPECT_TRUE(api::Equal(expected, live));
}

TEST(WorkloadTest, BuilderRevisionChangesTemplateRegardlessOfIdentity) {
  const samples::MigrationApply sample;
  samples::MigrationApply rebuilt;
  rebuilt.configuration.builder_revision = 2;
  const api::Job live = MigrationApply(sample);
  api::Job expected = MigrationApply(rebuilt);
  EXPECT_NE(TemplateDigestOf(expected, sample.claim()), TemplateDigestOf(live, sample.claim()));
  TakeManagerIdentity(live.spec().template_(), expected);
  EXPECT_FALSE(api::Equal(expected, live));
}

TEST(WorkloadTest, TheDispatcherIsReadOffTheTemplate) {
  const samples::MigrationApply sample;
  const api::ManagerRecord manager = DispatchedBy(MigrationApply(sample).spec().template_());
  EXPECT_EQ(manager.controller_image(), sample.configuration.controller_image);
  EXPECT_EQ(manager.controller_revision(), sample.configuration.controller_revision);
  EXPECT_EQ(manager.controller_state_version(), 1);
  EXPECT_EQ(manager.ptah_version(), sample.configuration.ptah_version);
  EXPECT_EQ(manager.runner_image(), sample.configuration.runner_image);
}

TEST(WorkloadTest, AJobHasEndedWhenATerminalConditionIsTrue) {
  api::Job job;
  EXPECT_FALSE(EndOf(job).terminal);
  api::JobCondition* condition = job.mutable_status()->add_conditions();
  condition->set_type("Failed");
  condition->set_status("False");
  EXPECT_FALSE(EndOf(job).terminal);
  condition->set_status("True");
  condition->set_last_transition_time_ms(7);
  EXPECT_TRUE(EndOf(job).terminal);
  EXPECT_FALSE(EndOf(job).succeeded);
  EXPECT_EQ(EndOf(job).at_ms, 7);
  condition->set_type("Complete");
  EXPECT_TRUE(EndOf(job).succeeded);
}

std::string EnvValue(const api::Job& job, const char* name) {
  const api::EnvVar* found = FindEnv(job, name);
  if (found == nullptr) return "nothing";
  return found->has_value_from() ? found->value_from().secret_key_ref().name() : found->value();
}

// A schema with all observation settings specified.
struct SchemaReading {
  api::PtahSchema schema;
  api::ActiveOperation claim;
  api::Configuration configuration = api::DefaultConfiguration();

  SchemaReading() {
    schema.mutable_metadata()->set_name("a");
    schema.mutable_spec()->mutable_policy()->set_transaction_mode("per-statement");
    claim.set_type("Plan");
    claim.set_id(samples::Digest('2'));
    claim.set_job_name("plan-a");
    claim.mutable_target()->mutable_url_from()->set_name("production");
    claim.mutable_observation_dev()->mutable_url_from()->set_name("scratch");
    claim.mutable_source()->set_resolved_reference("registry.example/a@" + samples::Digest('6'));
    claim.mutable_source()->set_digest(samples::Digest('6'));
    for (const char* table : {"accounts", "audit,old", "a$$b"}) {
      claim.add_observation_protected_tables(table);
      claim.add_observation_exclude(table);
    }
    claim.set_observation_severity("warning");
    claim.set_observation_connect_timeout_seconds(5);
    claim.set_observation_lock_timeout_seconds(6);
  }
  api::Job Build() const { return *BuildSchemaJob(schema, claim, nullptr, configuration); }
};

TEST(WorkloadTest, ReadOnlyJobGetsScopeFromClaim) {
  const SchemaReading sample;
  const api::Job job = sample.Build();
  EXPECT_EQ(EnvValue(job, api::kEnvTargetUrl), "production");
  EXPECT_EQ(EnvValue(job, api::kEnvDevUrl), "scratch") << "planning cleans it";
  EXPECT_EQ(EnvValue(job, api::kEnvArtifactReference),
            "registry.example/a@" + samples::Digest('6'));
  EXPECT_EQ(EnvValue(job, api::kEnvArtifactDigest), samples::Digest('6'));
  // The kubelet unescapes "$$" to "$".
  EXPECT_EQ(EnvValue(job, api::kEnvExclude), "accounts\naudit,old\na$$$$b");
  EXPECT_EQ(EnvValue(job, api::kEnvProtectedTables), "accounts\naudit,old\na$$$$b");
  EXPECT_EQ(EnvValue(job, api::kEnvDriftSeverity), "warning");
  EXPECT_EQ(EnvValue(job, api::kEnvConnectTimeout), "5");
  EXPECT_EQ(EnvValue(job, api::kEnvLockTimeout), "6");
  EXPECT_EQ(EnvValue(job, api::kEnvTransactionMode), "nothing") << "it changes nothing";
  for (const api::Job& one : {job, samples::SchemaApply().Build()}) {
    EXPECT_EQ(one.spec().backoff_limit(), 0) << "what failed is not started again by itself";
  }
}

TEST(WorkloadTest, MigrationJobGetsDatabaseSettings) {
  samples::MigrationApply sample;
  EXPECT_EQ(EnvValue(MigrationApply(sample), api::kEnvLockTimeout), "nothing");
  sample.migration.mutable_spec()->mutable_policy()->set_lock_timeout_seconds(7);
  sample.migration.mutable_spec()->mutable_policy()->set_transaction_mode("per-file");
  sample.migration.mutable_spec()->mutable_execution()->set_connect_timeout_seconds(8);
  const api::Job job = MigrationApply(sample);
  EXPECT_EQ(EnvValue(job, api::kEnvLockTimeout), "7");
  EXPECT_EQ(EnvValue(job, api::kEnvTransactionMode), "per-file");
  EXPECT_EQ(EnvValue(job, api::kEnvConnectTimeout), "8");
}

}  // namespace
}  // namespace lifecycle::dispatch

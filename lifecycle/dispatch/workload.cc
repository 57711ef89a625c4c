#include "lifecycle/dispatch/workload.h"

#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/quantity.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/api/sequence.h"
#include "lifecycle/api/upload.h"
#include "lifecycle/rules/admission_snapshot.h"
#include "lifecycle/rules/names_rule.h"
#include "lifecycle/rules/operation.h"

namespace lifecycle::dispatch {
namespace {

using api::ActiveOperation;
using api::Container;
using api::Job;
using rules::Family;
using rules::OperationTraits;

// See docs/lifecycle/objects.md#constants.
constexpr int64_t kDefaultWindowSeconds = 900;
constexpr int64_t kMigrationJobGraceSeconds = 60;
constexpr int64_t kDefaultGraceSeconds = 30;

constexpr char kRunnerContainer[] = "runner";
constexpr char kRunnerVolume[] = "runner";
constexpr char kRunnerPath[] = "/ptah/runner";
constexpr char kPlanPath[] = "/ptah/plan";

// The user and group `nonroot` of distroless images. An image without a user would run as root.
constexpr int64_t kUnprivilegedId = 65532;

// From this revision of the builder on, the runner verifies what it installed before the executor
// starts.
constexpr int64_t kVerifyingRevision = 2;

// The Job inputs common to both families.
struct Parts {
  Family family;
  api::Kind kind;
  const api::ObjectMeta& owner;
  const api::TargetSpec& target;
  const api::ArtifactSpec& artifact;
  const api::ExecutionSpec& execution;
  const ActiveOperation& claim;
  const OperationTraits& operation;
  const api::Configuration& configuration;
};

int64_t WindowSeconds(const api::ExecutionSpec& execution) {
  const int64_t declared = execution.active_deadline_seconds();
  return declared > 0 ? declared : kDefaultWindowSeconds;
}

// A mutating Job's deadline comes from the claim, because the spec may have changed since.
int64_t DeadlineSeconds(const Parts& parts) {
  if (!parts.operation.mutating) return WindowSeconds(parts.execution);
  const int64_t window =
      (parts.claim.execution_not_after_ms() - parts.claim.started_at_ms()) / 1000;
  if (parts.family == Family::kMigration) return window + kMigrationJobGraceSeconds;
  return window + rules::SchemaJobGraceSeconds(parts.claim.dispatch_not_after_ms(),
                                               parts.claim.execution_not_after_ms());
}

int64_t GraceSeconds(const ActiveOperation& claim) {
  const int64_t grace = claim.termination_grace_period_seconds();
  return grace > 0 ? grace : kDefaultGraceSeconds;
}

// Escapes "$" as "$$", so that the kubelet does not expand "$(NAME)" in the value.
std::string Unexpanded(absl::string_view value) {
  return absl::StrReplaceAll(value, {{"$", "$$"}});
}

void AddEnv(Container* container, const char* name, absl::string_view value) {
  api::EnvVar* variable = container->add_env();
  variable->set_name(name);
  variable->set_value(Unexpanded(value));
}

// Unset values are omitted; the runner has its own defaults.
void AddSeconds(Container* container, const char* name, int64_t seconds) {
  if (seconds > 0) AddEnv(container, name, absl::StrCat(seconds));
}

void AddEnvIfSet(Container* container, const char* name, absl::string_view word) {
  if (!word.empty()) AddEnv(container, name, word);
}

void AddInstant(Container* container, const char* name, int64_t time_ms) {
  api::EnvVar* variable = container->add_env();
  variable->set_name(name);
  variable->set_time_ms(time_ms);
}

void AddSecret(Container* container, const char* name, const api::SecretKeySelector& selector) {
  if (selector.name().empty()) return;
  api::EnvVar* variable = container->add_env();
  variable->set_name(name);
  *variable->mutable_value_from()->mutable_secret_key_ref() = selector;
}

// Adds registry credentials. The Secret has either a user name and password or a token, so each of
// these keys is optional.
void AddRegistryAuth(Container* container, const api::RegistryAuthSource& source) {
  const auto add = [&](const char* name, const std::string& key, const char* usual, bool optional) {
    api::SecretKeySelector selector;
    selector.set_name(source.name());
    selector.set_key(key.empty() ? usual : key);
    selector.set_optional(optional);
    AddSecret(container, name, selector);
  };
  if (source.mode() == api::registry_auth::kDockerConfigJson) {
    add(api::kEnvRegistryDockerConfig, source.docker_config_json_key(), ".dockerconfigjson", false);
    return;
  }
  add(api::kEnvRegistryUsername, source.username_key(), "username", true);
  add(api::kEnvRegistryPassword, source.password_key(), "password", true);
  add(api::kEnvRegistryToken, source.token_key(), "token", true);
}

// Labels and annotations are the same on the Job and on its template (check 16 of
// lifecycle/rules/job_claim.h).
void SetLabels(const Parts& parts, api::ObjectMeta* meta) {
  auto& labels = *meta->mutable_labels();
  for (const auto& [key, value] : parts.execution.pod_metadata().labels()) labels[key] = value;
  const bool schema = parts.family == Family::kSchema;
  labels[api::label::kManagedBy] = api::label::kManagedByValue;
  labels[api::label::kComponent] =
      schema ? api::label::kSchemaOperation : api::label::kMigrationOperation;
  labels[schema ? api::label::kSchema : api::label::kMigration] =
      rules::LabelValue(parts.owner.name());
  labels[api::label::kOperation] = rules::OperationLabel(parts.claim.type());
  labels[api::label::kOperationHash] = rules::ShortOperationHash(parts.claim.id());
}

void SetAnnotations(const Parts& parts, api::ObjectMeta* meta) {
  auto& annotations = *meta->mutable_annotations();
  for (const auto& [key, value] : parts.execution.pod_metadata().annotations()) {
    annotations[key] = value;
  }
  const api::Configuration& configuration = parts.configuration;
  annotations[api::annotation::kOperationId] = parts.claim.id();
  annotations[api::annotation::kInputFingerprint] = parts.claim.input_fingerprint();
  annotations[api::annotation::kPtahVersion] = configuration.ptah_version;
  annotations[api::annotation::kExecutionBindingId] = parts.claim.execution_binding_id();
  annotations[api::annotation::kControllerImage] = configuration.controller_image;
  annotations[api::annotation::kControllerRevision] = configuration.controller_revision;
  annotations[api::annotation::kControllerStateVersion] =
      absl::StrCat(configuration.controller_state_version);
  if (parts.claim.has_admission_snapshot()) {
    annotations[api::annotation::kAdmissionSnapshotDigest] =
        parts.claim.admission_snapshot().digest();
  }
  if (parts.operation.mutating) annotations[api::annotation::kSafeToEvict] = "false";
}

void SetOwner(const Parts& parts, Job* job) {
  api::ObjectMeta* meta = job->mutable_metadata();
  meta->set_name(parts.claim.job_name());
  meta->set_namespace_(parts.owner.namespace_());
  api::OwnerReference* owner = meta->add_owner_references();
  owner->set_api_version(api::kGroupVersion);
  owner->set_kind(api::KindName(parts.kind));
  owner->set_name(parts.owner.name());
  owner->set_uid(parts.owner.uid());
  owner->set_controller(true);
  owner->set_block_owner_deletion(true);
}

// The builder sets every field that the API server would default, and spells quantities as the
// server does. The stored Job then equals the built one, so they can be compared exactly.
void SetServerDefaults(Container* container) {
  container->set_image_pull_policy("IfNotPresent");  // Images are pinned by digest.
  container->set_termination_message_path(api::job_shape::kTerminationMessagePath);
  container->set_termination_message_policy(api::job_shape::kTerminationMessageFile);
  api::CanonicalizeQuantities(container->mutable_resources()->mutable_requests());
  api::CanonicalizeQuantities(container->mutable_resources()->mutable_limits());
}

void SetServerDefaults(api::JobSpec* spec) {
  spec->set_manual_selector(false);
  api::PodSpec* pod = spec->mutable_template_()->mutable_spec();
  pod->set_dns_policy("ClusterFirst");
  pod->set_scheduler_name("default-scheduler");
  for (Container& container : *pod->mutable_init_containers()) SetServerDefaults(&container);
  for (Container& container : *pod->mutable_containers()) SetServerDefaults(&container);
}

// Meets the Pod Security level `restricted`. A compute quota also checks init containers, and
// counts only the largest container, because they do not run together.
void Confine(const Parts& parts, api::PodSpec* pod) {
  api::PodSecurityContext* security = pod->mutable_security_context();
  security->set_run_as_non_root(true);
  security->set_run_as_user(kUnprivilegedId);
  security->set_run_as_group(kUnprivilegedId);
  security->mutable_seccomp_profile()->set_type("RuntimeDefault");
  for (auto* containers : {pod->mutable_init_containers(), pod->mutable_containers()}) {
    for (Container& container : *containers) {
      container.mutable_security_context()->set_allow_privilege_escalation(false);
      container.mutable_security_context()->mutable_capabilities()->add_drop("ALL");
      *container.mutable_resources() = parts.execution.resources();
    }
  }
}

// Adds an init container that copies the runner into a volume shared with the stock Ptah image.
void AddRunner(const Parts& parts, api::PodSpec* pod) {
  Container* runner = pod->add_init_containers();
  runner->set_name(kRunnerContainer);
  runner->set_image(parts.configuration.runner_image);
  runner->add_args("install");
  if (parts.configuration.builder_revision >= kVerifyingRevision) runner->add_args("--verify");
  api::VolumeMount* mount = runner->add_volume_mounts();
  mount->set_name(kRunnerVolume);
  mount->set_mount_path(kRunnerPath);
  api::Volume* volume = pod->add_volumes();
  volume->set_name(kRunnerVolume);
  volume->mutable_empty_dir();
}

Container* AddExecutor(const Parts& parts, api::PodSpec* pod) {
  Container* executor = pod->add_containers();
  executor->set_name(api::kExecutorContainer);
  executor->set_image(parts.configuration.executor_image);
  executor->add_command(absl::StrCat(kRunnerPath, "/run"));
  api::VolumeMount* mount = executor->add_volume_mounts();
  mount->set_name(kRunnerVolume);
  mount->set_mount_path(kRunnerPath);
  mount->set_read_only(true);
  return executor;
}

// Sets the variables common to all operations (runner_contract.h), and the deadlines of a mutating
// one (configure-executor-limits).
void SetEnvironment(const Parts& parts, Container* executor) {
  const ActiveOperation& claim = parts.claim;
  AddEnv(executor, api::kEnvOperation, parts.operation.runner_operation);
  AddEnv(executor, api::kEnvOperationId, claim.id());
  AddEnv(executor, api::kEnvProtocolVersion,
         absl::StrCat(parts.configuration.runner_protocol_version));
  AddEnv(executor, api::kEnvEngine,
         claim.has_target() ? claim.target().engine() : parts.target.engine());
  AddEnv(executor, api::kEnvArtifactReference,
         claim.has_source() ? claim.source().resolved_reference() : parts.artifact.oci_ref());
  if (claim.has_source()) AddEnv(executor, api::kEnvArtifactDigest, claim.source().digest());
  const auto add_registry_access = [&](const auto& artifact) {
    AddRegistryAuth(executor, artifact.registry_auth_from());
    if (artifact.transport().plain_http()) AddEnv(executor, api::kEnvPlainHttp, "true");
  };
  claim.has_source() ? add_registry_access(claim.source()) : add_registry_access(parts.artifact);
  if (!claim.coordination_digest().empty()) {
    AddEnv(executor, api::kEnvCoordinationDigest, claim.coordination_digest());
  }
  if (!claim.verification_policy_digest().empty()) {
    AddEnv(executor, api::kEnvPolicyDigest, claim.verification_policy_digest());
  }
  if (!parts.operation.mutating) return;
  AddInstant(executor, api::kEnvDispatchNotAfter, claim.dispatch_not_after_ms());
  AddInstant(executor, api::kEnvExecutionNotAfter, claim.execution_not_after_ms());
  AddEnv(executor, api::kEnvTerminationGrace, absl::StrCat(GraceSeconds(claim)));
  AddEnvIfSet(executor, api::kEnvExpectTarget, claim.target_identity_digest());
}

void SetScheduling(const Parts& parts, api::PodSpec* pod) {
  const api::ExecutionSpec& execution = parts.execution;
  pod->set_service_account_name(execution.service_account_name());
  pod->set_priority_class_name(execution.priority_class_name());
  if (!execution.runtime_class_name().empty()) {
    pod->set_runtime_class_name(execution.runtime_class_name());
  }
  *pod->mutable_tolerations() = execution.tolerations();
  *pod->mutable_node_selector() = execution.node_selector();
}

// Builds the parts common to both families. Returns the executor container.
Container* Build(const Parts& parts, Job* job) {
  SetOwner(parts, job);
  SetLabels(parts, job->mutable_metadata());
  SetAnnotations(parts, job->mutable_metadata());

  api::JobSpec* spec = job->mutable_spec();
  spec->set_backoff_limit(0);
  spec->set_parallelism(1);
  spec->set_completions(1);
  spec->set_completion_mode(api::job_shape::kNonIndexed);
  spec->set_suspend(false);
  spec->set_pod_replacement_policy(api::job_shape::kReplaceFailed);
  spec->set_active_deadline_seconds(DeadlineSeconds(parts));
  api::PodTemplateMeta* pod_metadata = spec->mutable_template_()->mutable_metadata();
  *pod_metadata->mutable_labels() = job->metadata().labels();
  *pod_metadata->mutable_annotations() = job->metadata().annotations();

  api::PodSpec* pod = spec->mutable_template_()->mutable_spec();
  pod->set_restart_policy(api::job_shape::kRestartNever);
  pod->set_active_deadline_seconds(DeadlineSeconds(parts));
  pod->set_termination_grace_period_seconds(GraceSeconds(parts.claim));
  pod->set_automount_service_account_token(false);
  SetScheduling(parts, pod);
  AddRunner(parts, pod);
  Container* executor = AddExecutor(parts, pod);
  SetEnvironment(parts, executor);
  Confine(parts, pod);
  SetServerDefaults(spec);
  return executor;
}

absl::Status RefuseUnbuildable(const Parts& parts, bool plan_present) {
  if (!parts.operation.known) {
    return absl::FailedPreconditionError("cannot build a Job for an unknown operation type");
  }
  if (!parts.operation.mutating) return absl::OkStatus();
  if (!plan_present) return absl::FailedPreconditionError("the plan of the claim is gone");
  if (parts.claim.execution_not_after_ms() == 0 || parts.claim.dispatch_not_after_ms() == 0) {
    return absl::FailedPreconditionError("the claim has no deadlines");
  }
  return absl::OkStatus();
}

void AddTarget(const Parts& parts, Container* executor) {
  const api::SecretKeySelector& url =
      parts.claim.has_target() ? parts.claim.target().url_from() : parts.target.url_from();
  AddSecret(executor, api::kEnvTargetUrl, url);
  if (parts.claim.target().proxy_keeps_sessions()) {
    AddEnv(executor, api::kEnvProxyKeepsSessions, "true");
  }
}

// Sets a PtahSchema's database settings. All but the transaction mode come from the claim, so spec
// edits do not affect them.
void SetScope(const api::SchemaPolicy& policy, const ActiveOperation& claim, Container* executor) {
  AddEnvIfSet(executor, api::kEnvExclude, absl::StrJoin(claim.observation_exclude(), "\n"));
  AddEnvIfSet(executor, api::kEnvDriftSeverity, claim.observation_severity());
  AddSeconds(executor, api::kEnvConnectTimeout, claim.observation_connect_timeout_seconds());
  AddSeconds(executor, api::kEnvLockTimeout, claim.observation_lock_timeout_seconds());
  if (claim.type() == api::operation::kApply) {
    AddEnvIfSet(executor, api::kEnvTransactionMode, policy.transaction_mode());
  }
}

// Mounts one ConfigMap per plan chunk, named after the chunk
// (docs/lifecycle/objects.md#projection).
void MountPlan(const api::PtahSchemaPlanSpec& plan, api::PodSpec* pod, Container* executor) {
  api::Volume* volume = pod->add_volumes();
  volume->set_name(api::kPlanVolume);
  volume->mutable_projected()->set_default_mode(0644);
  for (const api::PlanChunkRef& chunk : plan.chunks()) {
    api::ConfigMapProjection* source =
        volume->mutable_projected()->add_sources()->mutable_config_map();
    source->set_name(chunk.name());
    api::KeyToPath* item = source->add_items();
    item->set_key(kProjectionKey);
    item->set_path(chunk.name());
  }
  api::VolumeMount* mount = executor->add_volume_mounts();
  mount->set_name(api::kPlanVolume);
  mount->set_mount_path(kPlanPath);
  mount->set_read_only(true);
}

// Only a schema's Apply names its plan on the Job.
void SetPlanMarks(const api::PtahSchemaPlanSpec& plan, Job* job) {
  for (auto* annotations :
       {job->mutable_metadata()->mutable_annotations(),
        job->mutable_spec()->mutable_template_()->mutable_metadata()->mutable_annotations()}) {
    (*annotations)[api::annotation::kPlanFingerprint] = plan.fingerprint();
    (*annotations)[api::annotation::kPlanContentDigest] = plan.content_digest();
  }
}

}  // namespace

absl::StatusOr<Job> BuildSchemaJob(const api::PtahSchema& schema, const ActiveOperation& claim,
                                   const api::PtahSchemaPlan* plan,
                                   const api::Configuration& configuration) {
  const Parts parts{Family::kSchema,
                    api::Kind::kPtahSchema,
                    schema.metadata(),
                    schema.spec().target(),
                    schema.spec().desired(),
                    schema.spec().execution(),
                    claim,
                    rules::SchemaOperation(claim.type()),
                    configuration};
  RETURN_IF_ERROR(RefuseUnbuildable(parts, plan != nullptr));
  Job job;
  Container* executor = Build(parts, &job);
  if (parts.operation.lock != rules::LockUse::kNever) {
    AddTarget(parts, executor);
    SetScope(schema.spec().policy(), claim, executor);
  }
  if (claim.has_observation_dev()) {
    AddSecret(executor, api::kEnvDevUrl, claim.observation_dev().url_from());
  }
  if (claim.type() == api::operation::kPlan && claim.observation_protected_tables_size() > 0) {
    AddEnv(executor, api::kEnvProtectedTables,
           absl::StrJoin(claim.observation_protected_tables(), "\n"));
  }
  if (parts.operation.mutating) {
    SetPlanMarks(plan->spec(), &job);
    AddEnv(executor, api::kEnvPlanContentDigest, plan->spec().content_digest());
    MountPlan(plan->spec(), job.mutable_spec()->mutable_template_()->mutable_spec(), executor);
  }
  return job;
}

absl::StatusOr<Job> BuildMigrationJob(const api::PtahMigration& migration,
                                      const ActiveOperation& claim,
                                      const api::PtahMigrationPlan* plan,
                                      const api::Configuration& configuration) {
  const Parts parts{Family::kMigration,
                    api::Kind::kPtahMigration,
                    migration.metadata(),
                    migration.spec().target(),
                    migration.spec().artifact(),
                    migration.spec().execution(),
                    claim,
                    rules::MigrationOperation(claim.type()),
                    configuration};
  RETURN_IF_ERROR(RefuseUnbuildable(parts, plan != nullptr));
  Job job;
  Container* executor = Build(parts, &job);
  if (claim.type() == api::operation::kHistory || parts.operation.mutating) {
    AddTarget(parts, executor);
    const api::MigrationPolicy& policy = migration.spec().policy();
    AddSeconds(executor, api::kEnvConnectTimeout, parts.execution.connect_timeout_seconds());
    AddSeconds(executor, api::kEnvLockTimeout, policy.lock_timeout_seconds());
    AddEnvIfSet(executor, api::kEnvTransactionMode, policy.transaction_mode());
  }
  if (parts.operation.mutating) {
    AddEnv(executor, api::kEnvExpectSequence,
           api::FittedSequence(api::SequenceOf(plan->spec().migrations())));
    if (configuration.uploads_results) AddEnv(executor, api::upload::kEnvUploadResult, "true");
  }
  return job;
}

std::string TemplateDigestOf(const Job& job, const ActiveOperation& claim) {
  return rules::TemplateDigest(job.spec().template_(), claim.started_at_ms());
}

void TakeManagerIdentity(const api::PodTemplateSpec& live, Job& expected) {
  api::PodTemplateSpec* built = expected.mutable_spec()->mutable_template_();
  for (const char* key :
       {api::annotation::kControllerImage, api::annotation::kControllerRevision}) {
    const auto found = live.metadata().annotations().find(key);
    if (found == live.metadata().annotations().end()) continue;
    (*expected.mutable_metadata()->mutable_annotations())[key] = found->second;
    (*built->mutable_metadata()->mutable_annotations())[key] = found->second;
  }
  for (const Container& container : live.spec().init_containers()) {
    if (container.name() != kRunnerContainer) continue;
    built->mutable_spec()->mutable_init_containers(0)->set_image(container.image());
    return;
  }
}

api::ManagerRecord DispatchedBy(const api::PodTemplateSpec& live) {
  const auto& annotations = live.metadata().annotations();
  const auto text = [&annotations](const char* key) {
    const auto found = annotations.find(key);
    return found == annotations.end() ? std::string() : found->second;
  };
  api::ManagerRecord record;
  record.set_controller_image(text(api::annotation::kControllerImage));
  record.set_controller_revision(text(api::annotation::kControllerRevision));
  int64_t version = 0;
  if (absl::SimpleAtoi(text(api::annotation::kControllerStateVersion), &version)) {
    record.set_controller_state_version(version);
  }
  record.set_ptah_version(text(api::annotation::kPtahVersion));
  for (const Container& container : live.spec().init_containers()) {
    if (container.name() == kRunnerContainer) record.set_runner_image(container.image());
  }
  return record;
}

JobEnd EndOf(const Job& job) {
  JobEnd end;
  for (const api::JobCondition& condition : job.status().conditions()) {
    if (condition.status() != api::condition_status::kTrue) continue;
    if (end.decided_at_ms == 0 && condition.type() != api::condition::kJobSuspended) {
      end.decided_at_ms = condition.last_transition_time_ms();
    }
    const bool complete = condition.type() == api::condition::kJobComplete;
    if (!complete && condition.type() != api::condition::kJobFailed) continue;
    end.terminal = true;
    end.succeeded = end.succeeded || complete;
    end.at_ms = condition.last_transition_time_ms();
    end.reason = condition.reason();
  }
  return end;
}

}  // namespace lifecycle::dispatch

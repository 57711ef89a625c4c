// See: docs/lifecycle/objects.md#job. job-matches-its-spec checks the variables from the spec.

#include <cstdint>
#include <map>
#include <string>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/quantity.h"
#include "lifecycle/api/runner_contract.h"
#include "model/checks/sampled/content.h"
#include "model/passes/check_context.h"

namespace model::sampled {
namespace {

void CheckJobMetadata(const ResourceView& owner, const api::Configuration& manager,
                      const api::Job& job, Fields& fields) {
  const api::ActiveOperation& claim = *owner.claim;
  const std::string type = absl::AsciiStrToLower(claim.type());
  // A hyphen and 16 digits follow, and the name must fit into a label.
  const std::string prefix =
      absl::StrCat("ptah-", type, "-", owner.meta->name()).substr(0, kLabelLengthMax - 17) + "-";
  const api::ObjectMeta& meta = job.metadata();
  fields.Pin("the prefix of a Job's name", meta.name().substr(0, meta.name().rfind('-') + 1),
             prefix);
  fields.Expect("name", meta.name().size() - meta.name().rfind('-') > 16);
  const auto& labels = meta.labels();
  fields.Entry(labels, api::label::kManagedBy, api::label::kManagedByValue);
  fields.Pin("the component label", LabelOf(meta, api::label::kComponent),
             owner.schema != nullptr ? "schema-operation" : "migration-operation");
  fields.Pin("the operation label", LabelOf(meta, api::label::kOperation), type);
  fields.Entry(labels, api::label::kOperationHash,
               absl::ClippedSubstr(claim.id(), sizeof "sha256", 16));
  const auto& annotations = job.metadata().annotations();
  fields.Entry(annotations, api::annotation::kOperationId, claim.id());
  fields.Entry(annotations, api::annotation::kInputFingerprint, claim.input_fingerprint());
  fields.Entry(annotations, api::annotation::kPtahVersion, manager.ptah_version);
  fields.Entry(annotations, api::annotation::kControllerImage, manager.controller_image);
  fields.Entry(annotations, api::annotation::kControllerRevision, manager.controller_revision);
  fields.Entry(annotations, api::annotation::kSafeToEvict, IsApply(claim) ? "false" : "");
  const api::PodMetadata& declared = ExecutionOf(owner).pod_metadata();
  for (const auto& [key, value] : declared.labels())
    fields.Expect("podMetadata.labels", labels.contains(key) && labels.at(key) == value);
  for (const auto& [key, value] : declared.annotations())
    fields.Expect("podMetadata.annotations",
                  annotations.contains(key) && annotations.at(key) == value);
  fields.CopiedByName(job.spec().template_().metadata(), job.metadata());
}

void CheckEnvironment(const ResourceView& owner, const api::Container& executor, Fields& fields) {
  const api::ActiveOperation& claim = *owner.claim;
  std::map<std::string, std::string> values;
  for (const api::EnvVar& variable : executor.env()) {
    const api::SecretKeySelector& secret = variable.value_from().secret_key_ref();
    const std::string value =
        variable.time_ms() != 0
            ? absl::StrCat(variable.time_ms())
            : absl::StrReplaceAll(variable.value(), {{"$$", "$"}}) + secret.name();
    const bool optional = absl::StartsWith(variable.name(), "PTAH_REGISTRY_") &&
                          variable.name() != api::kEnvRegistryDockerConfig;
    fields.Expect(variable.name(), !optional || secret.optional());
    if (!value.empty())
      fields.Expect(variable.name(), values.emplace(variable.name(), value).second);
  }
  const auto number = [](int64_t value) { return value == 0 ? "" : absl::StrCat(value); };
  const api::ArtifactSpec& artifact =
      owner.schema != nullptr ? owner.schema->spec().desired() : owner.migration->spec().artifact();
  fields.Entry(values, api::kEnvEngine,
               claim.has_target() ? claim.target().engine() : TargetOf(owner).engine());
  fields.Entry(values, api::kEnvArtifactReference,
               claim.has_source() ? claim.source().resolved_reference() : artifact.oci_ref());
  fields.Entry(values, api::kEnvArtifactDigest, claim.source().digest());
  fields.Entry(values, api::kEnvCoordinationDigest, claim.coordination_digest());
  fields.Entry(values, api::kEnvPolicyDigest, claim.verification_policy_digest());
  fields.Entry(values, api::kEnvDispatchNotAfter, number(claim.dispatch_not_after_ms()));
  fields.Entry(values, api::kEnvExecutionNotAfter, number(claim.execution_not_after_ms()));
  fields.Entry(values, api::kEnvTerminationGrace, number(claim.termination_grace_period_seconds()));
  fields.Entry(values, api::kEnvExpectTarget, IsApply(claim) ? claim.target_identity_digest() : "");
  fields.Entry(values, "PTAH_TARGET_URL", claim.target().url_from().name());
  fields.Entry(values, "PTAH_DEV_URL", claim.observation_dev().url_from().name());
}

// The executor mounts every volume, and runs its command from the one that the runner fills.
void CheckVolumes(const api::PodSpec& pod, Fields& fields) {
  const api::Container& runner = pod.init_containers(0);
  const api::Container& executor = pod.containers(0);
  fields.Expect("the runner's arguments", runner.args_size() > 0 && runner.args(0) == "install");
  if (runner.volume_mounts().empty() || executor.command().empty() || pod.volumes().empty() ||
      executor.volume_mounts_size() != pod.volumes_size()) {
    return fields.Expect("volumeMounts", false);
  }
  fields.Copied(runner.volume_mounts(0), executor.volume_mounts(0), "name mount_path");
  fields.Expect("command",
                absl::StartsWith(executor.command(0), runner.volume_mounts(0).mount_path()));
  for (int at = 0; at < pod.volumes_size(); ++at) {
    const api::Volume& volume = pod.volumes(at);
    const api::VolumeMount& mount = executor.volume_mounts(at);
    fields.Expect("volumeMounts", mount.name() == volume.name() && !mount.mount_path().empty());
    const bool holds_runner_or_plan = at == 0 || volume.has_projected();
    fields.Expect("readOnly", mount.read_only() || !holds_runner_or_plan);
    fields.Expect("volumes", volume.has_empty_dir() != volume.has_projected());
    for (const api::VolumeProjection& source : volume.projected().sources()) {
      const auto& items = source.config_map().items();
      fields.Expect("the plan's items", items.size() == 1 && items[0].key() == "plan" &&
                                            items[0].path() == source.config_map().name());
    }
  }
}

// The Pod Security level `restricted`, with a user that does not depend on the image.
void CheckSecurity(const api::PodSpec& pod, Fields& fields) {
  const api::PodSecurityContext& shared = pod.security_context();
  fields.Expect("runAsNonRoot",
                shared.run_as_non_root() && shared.run_as_user() > 0 && shared.run_as_group() > 0);
  fields.Expect("seccompProfile", shared.seccomp_profile().type() == "RuntimeDefault");
  for (const api::Container* container : {&pod.init_containers(0), &pod.containers(0)}) {
    const api::SecurityContext& own = container->security_context();
    fields.Expect("allowPrivilegeEscalation",
                  own.has_allow_privilege_escalation() && !own.allow_privilege_escalation());
    const auto& dropped = own.capabilities().drop();
    fields.Expect("capabilities", dropped.size() == 1 && dropped[0] == "ALL");
  }
}

}  // namespace

void CheckNewJob(const CheckContext& context, const api::Job& job, Fields& fields) {
  const ResourceView owner = context.Resource();
  const api::Configuration& manager = *context.process().configuration;
  const api::PodSpec& pod = job.spec().template_().spec();
  if (owner.claim == nullptr) return;
  CheckJobMetadata(owner, manager, job, fields);
  const api::Timing& timing = context.timing();
  const bool has_grace = IsApply(*owner.claim);
  const int64_t deadline =
      (WindowMs(owner, timing) + (has_grace ? timing.migration_job_grace_ms : 0)) / 1000;
  fields.Expect("activeDeadlineSeconds", job.spec().active_deadline_seconds() == deadline &&
                                             pod.active_deadline_seconds() == deadline);
  fields.Expect("terminationGracePeriodSeconds",
                pod.termination_grace_period_seconds() == timing.termination_grace_seconds);
  fields.Expect("automountServiceAccountToken", pod.has_automount_service_account_token() &&
                                                    !pod.automount_service_account_token());
  fields.Expect("restartPolicy", pod.restart_policy() == "Never");
  fields.Copied(
      pod, ExecutionOf(owner),
      "service_account_name priority_class_name runtime_class_name tolerations node_selector");
  if (pod.init_containers_size() != 1 || pod.containers_size() != 1)
    return fields.Expect("containers", false);
  const api::Container& executor = pod.containers(0);
  fields.Pin("the runner's name", pod.init_containers(0).name(), "runner");
  fields.Expect("the runner's image", pod.init_containers(0).image() == manager.runner_image);
  fields.Expect("the executor's image", executor.image() == BindingOf(owner).executor_image());
  fields.Expect("terminationMessagePath",
                executor.termination_message_path() == "/dev/termination-log");
  fields.Pin("terminationMessagePolicy", executor.termination_message_policy(), "File");
  api::ResourceRequirements resources = ExecutionOf(owner).resources();
  api::CanonicalizeQuantities(resources.mutable_requests());
  api::CanonicalizeQuantities(resources.mutable_limits());
  fields.CopiedByName(executor.resources(), resources);
  fields.CopiedByName(pod.init_containers(0).resources(), resources);
  CheckSecurity(pod, fields);
  CheckEnvironment(owner, executor, fields);
  CheckVolumes(pod, fields);
}

}  // namespace model::sampled

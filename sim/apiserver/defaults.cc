#include "sim/apiserver/defaults.h"

#include "absl/strings/match.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/quantity.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// An image with neither a tag nor a digest has the tag "latest".
bool HasLatestTag(absl::string_view image) {
  const absl::string_view last_part = image.substr(image.rfind('/') + 1);
  return absl::EndsWith(last_part.substr(0, last_part.find('@')), ":latest") ||
         (!image.empty() && !absl::StrContains(last_part, ':'));
}

void DefaultContainer(api::Container& container) {
  if (container.image_pull_policy().empty()) {
    container.set_image_pull_policy(HasLatestTag(container.image()) ? "Always" : "IfNotPresent");
  }
  if (container.termination_message_path().empty()) {
    container.set_termination_message_path("/dev/termination-log");
  }
  if (container.termination_message_policy().empty()) {
    container.set_termination_message_policy("File");
  }
  // The server always writes `resources`, even if it is empty.
  api::ResourceRequirements& resources = *container.mutable_resources();
  if (!resources.requests().empty()) api::CanonicalizeQuantities(resources.mutable_requests());
  if (!resources.limits().empty()) api::CanonicalizeQuantities(resources.mutable_limits());
}

void DefaultVolume(api::Volume& volume) {
  const auto default_mode = [](auto* source) {
    if (!source->has_default_mode()) source->set_default_mode(0644);
  };
  if (volume.has_projected()) return default_mode(volume.mutable_projected());
  if (volume.has_config_map()) return default_mode(volume.mutable_config_map());
  volume.mutable_empty_dir();
}

void DefaultPodSpec(api::PodSpec& spec) {
  if (spec.restart_policy().empty()) spec.set_restart_policy("Always");
  if (spec.dns_policy().empty()) spec.set_dns_policy("ClusterFirst");
  if (spec.scheduler_name().empty()) spec.set_scheduler_name("default-scheduler");
  if (!spec.has_termination_grace_period_seconds()) spec.set_termination_grace_period_seconds(30);
  spec.mutable_security_context();
  // The server keeps the deprecated alias equal to the name.
  if (spec.service_account_name() != spec.service_account()) {
    if (spec.service_account_name().empty()) spec.set_service_account_name(spec.service_account());
    spec.set_service_account(spec.service_account_name());
  }
  for (api::Container& container : *spec.mutable_init_containers()) DefaultContainer(container);
  for (api::Container& container : *spec.mutable_containers()) DefaultContainer(container);
  for (api::Volume& volume : *spec.mutable_volumes()) DefaultVolume(volume);
}

// A Pod gets two defaults that a template does not.
void DefaultPod(api::PodSpec& spec) {
  DefaultPodSpec(spec);
  if (!spec.has_enable_service_links()) spec.set_enable_service_links(true);
  for (auto* containers : {spec.mutable_init_containers(), spec.mutable_containers()}) {
    for (api::Container& container : *containers) {
      for (const auto& limit : container.resources().limits()) {
        container.mutable_resources()->mutable_requests()->insert(limit);
      }
    }
  }
}

void DefaultJob(api::Job& job) {
  api::JobSpec& spec = *job.mutable_spec();
  if (!spec.has_completions() && !spec.has_parallelism()) spec.set_completions(1);
  if (!spec.has_parallelism()) spec.set_parallelism(1);
  if (!spec.has_backoff_limit()) spec.set_backoff_limit(6);
  if (!spec.has_suspend()) spec.set_suspend(false);
  if (!spec.has_manual_selector()) spec.set_manual_selector(false);
  if (spec.completion_mode().empty()) spec.set_completion_mode("NonIndexed");
  if (spec.pod_replacement_policy().empty()) spec.set_pod_replacement_policy("TerminatingOrFailed");
  if (job.metadata().labels().empty()) {
    *job.mutable_metadata()->mutable_labels() = spec.template_().metadata().labels();
  }
  DefaultPodSpec(*spec.mutable_template_()->mutable_spec());
}

void DefaultLimitRange(api::LimitRange& range) {
  for (api::LimitRangeItem& item : *range.mutable_spec()->mutable_limits()) {
    for (api::ResourceList* list :
         {item.mutable_max(), item.mutable_min(), item.mutable_default_(),
          item.mutable_default_request(), item.mutable_max_limit_request_ratio()}) {
      api::CanonicalizeQuantities(list);
    }
    if (item.type() != "Container") continue;
    item.mutable_default_()->insert(item.max().begin(), item.max().end());
    item.mutable_default_request()->insert(item.default_().begin(), item.default_().end());
    item.mutable_default_request()->insert(item.min().begin(), item.min().end());
  }
}

void DefaultPriorityClass(api::PriorityClass& priority) {
  if (!priority.has_preemption_policy()) priority.set_preemption_policy(kDefaultPreemptionPolicy);
}

void DefaultRuntimeClass(api::RuntimeClass& runtime) {
  if (!runtime.has_overhead()) return;
  api::CanonicalizeQuantities(runtime.mutable_overhead()->mutable_pod_fixed());
}

}  // namespace

void SetDefaults(api::Kind kind, google::protobuf::Message* object) {
  using enum api::Kind;
  if (kind == kJob) DefaultJob(*static_cast<api::Job*>(object));
  if (kind == kPod) DefaultPod(*static_cast<api::Pod*>(object)->mutable_spec());
  if (kind == kLimitRange) DefaultLimitRange(*static_cast<api::LimitRange*>(object));
  if (kind == kPriorityClass) DefaultPriorityClass(*static_cast<api::PriorityClass*>(object));
  if (kind == kRuntimeClass) DefaultRuntimeClass(*static_cast<api::RuntimeClass*>(object));
}

}  // namespace sim

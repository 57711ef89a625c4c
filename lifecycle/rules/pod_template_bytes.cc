#include "lifecycle/rules/pod_template_bytes.h"

#include <google/protobuf/unknown_field_set.h>

#include <algorithm>

#include "absl/container/inlined_vector.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"

namespace lifecycle::rules {
namespace {

using Texts = google::protobuf::Map<std::string, std::string>;

// Encodes one template. Length prefixes and presence flags make the encoding unambiguous.
class Writer {
 public:
  explicit Writer(int64_t started_at_ms) : started_at_ms_(started_at_ms) {}

  void Template(const api::PodTemplateSpec& pod_template) {
    out_.Bool(pod_template.has_metadata()).Bool(pod_template.has_spec());
    Entries(pod_template.metadata().labels(), IsGeneratedLabel);
    Entries(pod_template.metadata().annotations(),
            [](absl::string_view key) { return key == api::annotation::kAdmissionSnapshotDigest; });
    Pod(pod_template.spec());
    Unknown(pod_template.metadata());
    Unknown(pod_template);
  }
  std::string Take() { return out_.Text(unknown_.bytes()).bytes(); }

 private:
  template <class LeftOut>
  void Entries(const Texts& texts, LeftOut left_out) {
    absl::InlinedVector<const Texts::value_type*, 24> entries;
    for (const auto& entry : texts) {
      if (!left_out(entry.first)) entries.push_back(&entry);
    }
    std::sort(entries.begin(), entries.end(),
              [](const auto* a, const auto* b) { return a->first < b->first; });
    out_.Int(entries.size());
    for (const auto* entry : entries) out_.Text(entry->first).Text(entry->second);
  }
  void All(const Texts& texts) {
    Entries(texts, [](absl::string_view) { return false; });
  }

  template <class List, class Element>
  void Each(const List& list, Element element) {
    out_.Int(list.size());
    for (const auto& one : list) {
      element(one);
      Unknown(one);
    }
  }
  template <class List>
  void Each(const List& texts) {
    out_.Int(texts.size());
    for (const std::string& text : texts) out_.Text(text);
  }

  // Collects fields such as hostNetwork or envFrom, which are stored as alternating names and
  // values. Servers before Kubernetes 1.34 add "creationTimestamp": null to every template.
  template <class Message>
  void Unknown(const Message& message) {
    static const google::protobuf::Reflection* const reflection = Message::GetReflection();
    const google::protobuf::UnknownFieldSet& fields = reflection->GetUnknownFields(message);
    for (int i = 0; i + 1 < fields.field_count(); i += 2) {
      const std::string& value = fields.field(i + 1).length_delimited();
      if (value == "null") continue;
      unknown_.Int(out_.bytes().size()).Text(fields.field(i).length_delimited()).Text(value);
    }
  }

  // Writes a presence flag and returns it.
  bool Present(bool present) {
    out_.Bool(present);
    return present;
  }

  void Pod(const api::PodSpec& pod) {
    out_.Text(pod.restart_policy());
    if (Present(pod.has_active_deadline_seconds())) out_.Int(pod.active_deadline_seconds());
    if (Present(pod.has_termination_grace_period_seconds())) {
      out_.Int(pod.termination_grace_period_seconds());
    }
    out_.Text(pod.service_account_name());
    // The API server copies the name into the alias, so only a different value matters.
    const bool alias_differs = pod.service_account() != pod.service_account_name();
    out_.Text(alias_differs ? pod.service_account() : std::string());
    if (Present(pod.has_automount_service_account_token())) {
      out_.Bool(pod.automount_service_account_token());
    }
    const auto container = [this](const api::Container& one) { Container(one); };
    Each(pod.init_containers(), container);
    Each(pod.containers(), container);
    Each(pod.volumes(), [this](const api::Volume& one) { Volume(one); });
    out_.Text(pod.priority_class_name());
    if (Present(pod.has_runtime_class_name())) out_.Text(pod.runtime_class_name());
    Each(pod.tolerations(), [this](const api::Toleration& one) { Toleration(one); });
    All(pod.node_selector());
    out_.Text(pod.node_name()).Text(pod.dns_policy()).Text(pod.scheduler_name());
    if (Present(pod.has_security_context())) Security(pod.security_context());
    if (Present(pod.has_enable_service_links())) out_.Bool(pod.enable_service_links());
    if (Present(pod.has_priority())) out_.Int(pod.priority());
    out_.Text(pod.preemption_policy());
    Each(pod.image_pull_secrets(), [this](const auto& secret) { out_.Text(secret.name()); });
    All(pod.overhead());
    Unknown(pod);
  }

  // Stored snapshots have digests of templates without security settings. So these settings are
  // appended like unknown fields, and add no bytes if they are absent.
  template <class Settings>
  void Append(const Settings& settings) {
    unknown_.Int(out_.bytes().size()).Text("").Message(settings);
  }

  void Security(const api::PodSecurityContext& context) {
    if (context.has_run_as_non_root() || context.has_run_as_user() || context.has_run_as_group() ||
        context.has_seccomp_profile()) {
      Append(context);
    }
    Unknown(context);
    Unknown(context.seccomp_profile());
  }

  void Security(const api::SecurityContext& context) {
    Append(context);
    Unknown(context);
    Unknown(context.capabilities());
  }

  void Toleration(const api::Toleration& toleration) {
    out_.Text(toleration.key())
        .Text(toleration.operator_())
        .Text(toleration.value())
        .Text(toleration.effect());
    if (Present(toleration.has_toleration_seconds())) out_.Int(toleration.toleration_seconds());
  }

  void Container(const api::Container& container) {
    out_.Text(container.name()).Text(container.image());
    Each(container.command());
    Each(container.args());
    Each(container.env(), [this](const api::EnvVar& one) { Variable(one); });
    Each(container.volume_mounts(), [this](const api::VolumeMount& mount) {
      out_.Text(mount.name())
          .Text(mount.mount_path())
          .Text(mount.sub_path())
          .Bool(mount.read_only());
    });
    if (Present(container.has_resources())) {
      All(container.resources().requests());
      All(container.resources().limits());
      Unknown(container.resources());
    }
    out_.Text(container.termination_message_path())
        .Text(container.termination_message_policy())
        .Text(container.image_pull_policy());
    if (container.has_security_context()) Security(container.security_context());
  }

  void Variable(const api::EnvVar& variable) {
    out_.Text(variable.name()).Text(variable.value());
    if (Present(variable.has_value_from())) {
      const api::EnvVarSource& source = variable.value_from();
      if (Present(source.has_secret_key_ref())) {
        Selector(source.secret_key_ref());
        out_.Bool(source.secret_key_ref().optional());
      }
      if (Present(source.has_config_map_key_ref())) Selector(source.config_map_key_ref());
      Unknown(source);
    }
    if (Present(variable.time_ms() != 0)) out_.Int(variable.time_ms() - started_at_ms_);
  }

  template <class KeySelector>
  void Selector(const KeySelector& selector) {
    out_.Text(selector.name()).Text(selector.key());
    Unknown(selector);
  }

  void Volume(const api::Volume& volume) {
    out_.Text(volume.name());
    if (Present(volume.has_projected())) {
      Each(volume.projected().sources(), [this](const api::VolumeProjection& source) {
        if (Present(source.has_config_map())) ConfigMap(source.config_map());
        if (Present(source.has_secret())) Projection(source.secret());
      });
      Mode(volume.projected());
      Unknown(volume.projected());
    }
    if (Present(volume.has_config_map())) ConfigMap(volume.config_map());
    if (Present(volume.has_empty_dir())) Unknown(volume.empty_dir());
  }

  void ConfigMap(const api::ConfigMapProjection& source) {
    Projection(source);
    Mode(source);
  }

  template <class Source>
  void Mode(const Source& source) {
    if (Present(source.has_default_mode())) out_.Int(source.default_mode());
  }

  template <class Source>
  void Projection(const Source& source) {
    out_.Text(source.name());
    Each(source.items(),
         [this](const api::KeyToPath& item) { out_.Text(item.key()).Text(item.path()); });
    Unknown(source);
  }

  const int64_t started_at_ms_;
  api::Encoder out_;
  api::Encoder unknown_;  // Each unknown field's position in `out_`, name and value.
};

}  // namespace

bool IsGeneratedLabel(absl::string_view key) {
  return key == api::label::kControllerUid || key == api::label::kJobName ||
         key == api::label::kLegacyControllerUid || key == api::label::kLegacyJobName;
}

std::string PodTemplateBytes(const api::PodTemplateSpec& pod_template, int64_t started_at_ms) {
  Writer writer(started_at_ms);
  writer.Template(pod_template);
  return writer.Take();
}

}  // namespace lifecycle::rules

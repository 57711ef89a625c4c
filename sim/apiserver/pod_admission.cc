#include "sim/apiserver/pod_admission.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/quantity.h"
#include "sim/apiserver/api_errors.h"
#include "sim/apiserver/cluster_reader.h"
#include "sim/apiserver/defaults.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

constexpr char kNoExecute[] = "NoExecute";

// Returns the global default PriorityClass with the lowest value, or null.
const api::PriorityClass* GlobalDefault(const Cluster& cluster) {
  const api::PriorityClass* lowest = nullptr;
  for (const api::AnyStored& one : ClusterReader(cluster).List(api::Kind::kPriorityClass, "")) {
    const auto* known = static_cast<const api::PriorityClass*>(one.object.get());
    if (!known->global_default()) continue;
    if (lowest == nullptr || known->value() < lowest->value()) lowest = known;
  }
  return lowest;
}

// Adds the missing `defaults` to `resources`, and describes them in `notes`.
void AddResources(const api::ResourceList& defaults, absl::string_view description,
                  api::ResourceList* resources, std::vector<std::string>* notes) {
  std::vector<std::string> added;
  for (const auto& entry : defaults) {
    if (resources->insert(entry).second) added.push_back(entry.first);
  }
  if (added.empty()) return;
  std::sort(added.begin(), added.end());
  notes->push_back(absl::StrCat(absl::StrJoin(added, ", "), " ", description));
}

void ApplyContainerLimits(const api::LimitRangeItem& item, api::Pod* pod) {
  std::vector<std::string> notes;
  const auto apply = [&](auto* containers, absl::string_view noun) {
    for (api::Container& container : *containers) {
      const std::string target = absl::StrCat(" for ", noun, " ", container.name());
      api::ResourceRequirements& resources = *container.mutable_resources();
      AddResources(item.default_request(), "request" + target, resources.mutable_requests(),
                   &notes);
      AddResources(item.default_(), "limit" + target, resources.mutable_limits(), &notes);
    }
  };
  apply(pod->mutable_spec()->mutable_containers(), "container");
  apply(pod->mutable_spec()->mutable_init_containers(), "init container");
  if (notes.empty()) return;
  (*pod->mutable_metadata()->mutable_annotations())[std::string("kubernetes.io/limit-ranger")] =
      absl::StrCat("LimitRanger plugin set: ", absl::StrJoin(notes, "; "));
}

void ApplyLimitRanges(const Cluster& cluster, const api::Key& key, api::Pod* pod) {
  for (const api::AnyStored& one :
       ClusterReader(cluster).List(api::Kind::kLimitRange, key.namespace_)) {
    for (const auto& item : static_cast<const api::LimitRange&>(*one.object).spec().limits()) {
      if (item.type() == "Container") ApplyContainerLimits(item, pod);
    }
  }
}

absl::Status AdmitAccount(const Cluster& cluster, const api::Key& key, api::PodSpec* pod) {
  if (pod->service_account_name().empty()) {
    pod->set_service_account_name(api::kDefaultServiceAccount);
  }
  const std::string& name = pod->service_account_name();
  const auto* account = cluster.Get<api::ServiceAccount>(key.namespace_, name);
  if (account == nullptr) {
    return ForbiddenError(
        key, absl::StrCat("error looking up service account ", key.namespace_, "/", name,
                          ": serviceaccount \"", name, "\" not found"));
  }
  if (pod->image_pull_secrets().empty()) {
    *pod->mutable_image_pull_secrets() = account->image_pull_secrets();
  }
  return absl::OkStatus();
}

absl::Status AdmitPriority(const Cluster& cluster, const api::Key& key, api::PodSpec* pod) {
  const std::string& name = pod->priority_class_name();
  const api::PriorityClass* priority =
      name.empty() ? GlobalDefault(cluster) : cluster.Get<api::PriorityClass>("", name);
  if (priority != nullptr) {
    pod->set_priority_class_name(priority->metadata().name());
    pod->set_priority(priority->value());
    pod->set_preemption_policy(priority->preemption_policy());
  } else if (name.empty()) {
    pod->set_priority(0);
    pod->set_preemption_policy(kDefaultPreemptionPolicy);
  } else {
    return ForbiddenError(key, absl::StrCat("no PriorityClass with name ", name, " was found"));
  }
  return absl::OkStatus();
}

void AddDefaultTolerations(api::PodSpec* pod) {
  for (const char* taint : {"node.kubernetes.io/not-ready", "node.kubernetes.io/unreachable"}) {
    const auto tolerates = [&](const api::Toleration& one) {
      return (one.key().empty() || one.key() == taint) &&
             (one.effect().empty() || one.effect() == kNoExecute);
    };
    if (std::any_of(pod->tolerations().begin(), pod->tolerations().end(), tolerates)) continue;
    api::Toleration& added = *pod->add_tolerations();
    added.set_key(taint);
    added.set_operator_("Exists");
    added.set_effect(kNoExecute);
    added.set_toleration_seconds(300);
  }
}

// Returns whether the RuntimeClass plugin drops `narrow` in favour of a different toleration.
bool Supersedes(const api::Toleration& wide, const api::Toleration& narrow) {
  const bool lasts =
      !wide.has_toleration_seconds() ||
      (narrow.has_toleration_seconds() && narrow.toleration_seconds() <= wide.toleration_seconds());
  const bool has_value = wide.operator_() == "Exists" ||
                         (narrow.operator_() == "Equal" && narrow.value() == wide.value());
  return lasts && has_value && (wide.key().empty() || wide.key() == narrow.key()) &&
         (wide.effect().empty() || wide.effect() == narrow.effect()) && !api::Equal(wide, narrow);
}

void RemoveRedundantTolerations(api::PodSpec* pod) {
  auto& all = *pod->mutable_tolerations();
  for (auto at = all.begin(); at != all.end();) {
    const bool redundant =
        std::any_of(all.begin(), at, [&](const auto& one) { return api::Equal(one, *at); }) ||
        std::any_of(all.begin(), all.end(), [&](const auto& one) { return Supersedes(one, *at); });
    at = redundant ? all.erase(at) : at + 1;
  }
}

absl::Status AdmitRuntime(const Cluster& cluster, const api::Key& key, api::PodSpec* pod) {
  if (!pod->has_runtime_class_name()) return absl::OkStatus();
  const auto* runtime = cluster.Get<api::RuntimeClass>("", pod->runtime_class_name());
  if (runtime == nullptr) {
    return ForbiddenError(key, absl::StrCat("pod rejected: RuntimeClass \"",
                                            pod->runtime_class_name(), "\" not found"));
  }
  *pod->mutable_overhead() = runtime->overhead().pod_fixed();
  if (!runtime->has_scheduling()) return absl::OkStatus();
  for (const auto& entry : runtime->scheduling().node_selector()) {
    if (pod->mutable_node_selector()->insert(entry).first->second == entry.second) continue;
    return ForbiddenError(key, "conflict: runtimeClass.scheduling.nodeSelector");
  }
  pod->mutable_tolerations()->MergeFrom(runtime->scheduling().tolerations());
  RemoveRedundantTolerations(pod);
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::shared_ptr<api::Pod>> AdmitPod(const Cluster& cluster,
                                                   const api::Request& create) {
  auto pod = std::make_shared<api::Pod>(static_cast<const api::Pod&>(*create.body));
  SetDefaults(api::Kind::kPod, pod.get());
  ApplyLimitRanges(cluster, create.key, pod.get());
  api::PodSpec* spec = pod->mutable_spec();
  RETURN_IF_ERROR(AdmitAccount(cluster, create.key, spec));
  RETURN_IF_ERROR(AdmitPriority(cluster, create.key, spec));
  AddDefaultTolerations(spec);
  RETURN_IF_ERROR(AdmitRuntime(cluster, create.key, spec));
  return pod;
}

}  // namespace sim

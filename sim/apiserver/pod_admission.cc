#include "sim/apiserver/pod_admission.h"

#include <memory>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/meta.pb.h"
#include "lifecycle/api/names.h"
#include "sim/apiserver/api_errors.h"
#include "sim/apiserver/cluster_reader.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

bool IsThere(const Cluster& cluster, api::Kind kind, const std::string& namespace_,
             const std::string& name) {
  return cluster.Find({kind, namespace_, name}) != nullptr;
}

// Returns the global default PriorityClass with the lowest value, or null.
std::shared_ptr<const api::PriorityClass> GlobalDefault(const Cluster& cluster) {
  std::shared_ptr<const api::PriorityClass> lowest;
  for (const api::AnyStored& one : ClusterReader(cluster).List(api::Kind::kPriorityClass, "")) {
    auto known = std::static_pointer_cast<const api::PriorityClass>(one.object);
    if (!known->global_default()) continue;
    if (lowest == nullptr || known->value() < lowest->value()) lowest = std::move(known);
  }
  return lowest;
}

absl::Status AdmitAccount(const Cluster& cluster, const api::Key& key, api::PodSpec* pod) {
  if (pod->service_account_name().empty()) {
    pod->set_service_account_name(api::kDefaultServiceAccount);
  }
  const std::string& name = pod->service_account_name();
  if (IsThere(cluster, api::Kind::kServiceAccount, key.namespace_, name)) return absl::OkStatus();
  return ForbiddenError(key, absl::StrCat("error looking up service account ", key.namespace_, "/",
                                          name, ": serviceaccount \"", name, "\" not found"));
}

absl::Status AdmitPriority(const Cluster& cluster, const api::Key& key, api::PodSpec* pod) {
  if (pod->priority_class_name().empty()) {
    if (const auto usual = GlobalDefault(cluster)) {
      pod->set_priority_class_name(usual->metadata().name());
    }
    return absl::OkStatus();
  }
  const std::string& name = pod->priority_class_name();
  if (IsThere(cluster, api::Kind::kPriorityClass, "", name)) return absl::OkStatus();
  return ForbiddenError(key, absl::StrCat("no PriorityClass with name ", name, " was found"));
}

absl::Status AdmitRuntime(const Cluster& cluster, const api::Key& key, const api::PodSpec& pod) {
  if (!pod.has_runtime_class_name() ||
      IsThere(cluster, api::Kind::kRuntimeClass, "", pod.runtime_class_name())) {
    return absl::OkStatus();
  }
  return ForbiddenError(
      key, absl::StrCat("pod rejected: RuntimeClass \"", pod.runtime_class_name(), "\" not found"));
}

}  // namespace

absl::StatusOr<std::shared_ptr<api::Pod>> AdmitPod(const Cluster& cluster,
                                                   const api::Request& create) {
  auto pod = std::make_shared<api::Pod>(static_cast<const api::Pod&>(*create.body));
  api::PodSpec* spec = pod->mutable_spec();
  RETURN_IF_ERROR(AdmitAccount(cluster, create.key, spec));
  RETURN_IF_ERROR(AdmitPriority(cluster, create.key, spec));
  RETURN_IF_ERROR(AdmitRuntime(cluster, create.key, *spec));
  return pod;
}

}  // namespace sim

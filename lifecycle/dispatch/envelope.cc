#include "lifecycle/dispatch/envelope.h"

#include <algorithm>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/operation.pb.h"
#include "lifecycle/api/patch.h"
#include "lifecycle/api/quantity.h"
#include "lifecycle/dispatch/workload.h"
#include "lifecycle/rules/admission_snapshot.h"

namespace lifecycle::dispatch {
namespace {

using api::AdmissionSnapshot;
using api::BoundObject;
using api::Job;
using api::PodSpec;
using api::Stored;

constexpr char kLimitsOfContainers[] = "Container";
// kube-apiserver's default for how long a Pod stays on a node that is not ready or unreachable.
constexpr int64_t kDefaultTolerationSeconds = 300;

// Adapters that give the manager's Client and the webhook's DirectReader a common interface.
struct ThroughEnv {
  api::Client& client;

  template <class T>
  absl::StatusOr<Stored<T>> Get(const std::string& namespace_, const std::string& name) const {
    return client.Get<T>(namespace_, name);
  }
  template <class T>
  absl::StatusOr<std::vector<Stored<T>>> List(const std::string& namespace_) const {
    return client.List<T>(namespace_);
  }
};

struct ByDirectReads {
  const api::DirectReader& reader;

  template <class T>
  static Stored<T> Typed(api::AnyStored any) {
    return {std::static_pointer_cast<const T>(std::move(any.object)), any.version};
  }
  template <class T>
  absl::StatusOr<Stored<T>> Get(const std::string& namespace_, const std::string& name) const {
    const api::Key key{api::KindOf<T>(), namespace_, name};
    Stored<T> stored = Typed<T>(reader.Read(key));
    if (stored.object != nullptr) return stored;
    return api::ToStatus(
        {404, api::kNotFound, absl::StrCat(api::ShortName(key), " does not exist")});
  }
  template <class T>
  absl::StatusOr<std::vector<Stored<T>>> List(const std::string& namespace_) const {
    std::vector<Stored<T>> all;
    for (api::AnyStored& one : reader.List(api::KindOf<T>(), namespace_)) {
      all.push_back(Typed<T>(std::move(one)));
    }
    return all;
  }
};

template <class T>
void Bind(const Stored<T>& stored, BoundObject* bound) {
  bound->set_name(stored->metadata().name());
  bound->set_uid(stored->metadata().uid());
  bound->set_resource_version(absl::StrCat(stored.version));
}

void Bind(const Stored<api::ServiceAccount>& account, api::ServiceAccountSnapshot* bound) {
  Bind(account, bound->mutable_object());
  *bound->mutable_image_pull_secrets() = account->image_pull_secrets();
}

void Bind(const Stored<api::LimitRange>& range, api::LimitRangeSnapshot* bound) {
  Bind(range, bound->mutable_object());
  for (const api::LimitRangeItem& item : range->spec().limits()) {
    if (item.type() != kLimitsOfContainers) continue;
    for (const auto& [resource, amount] : item.default_request()) {
      (*bound->mutable_default_requests())[resource] = amount;
    }
    for (const auto& [resource, amount] : item.default_()) {
      (*bound->mutable_default_limits())[resource] = amount;
    }
  }
}

void Bind(const Stored<api::RuntimeClass>& runtime, api::RuntimeClassSnapshot* bound) {
  Bind(runtime, bound->mutable_object());
  bound->set_handler(runtime->handler());
  bound->set_overhead_defined(runtime->has_overhead());
  *bound->mutable_overhead() = runtime->overhead().pod_fixed();
  *bound->mutable_node_selector() = runtime->scheduling().node_selector();
  *bound->mutable_tolerations() = runtime->scheduling().tolerations();
}

void Bind(const Stored<api::PriorityClass>& ranked, api::PriorityClassSnapshot* bound) {
  Bind(ranked, bound->mutable_object());
  bound->set_name(ranked->metadata().name());
  bound->set_value(ranked->value());
  if (ranked->has_preemption_policy()) bound->set_preemption_policy(ranked->preemption_policy());
}

const std::string& AccountOf(const PodSpec& pod) {
  static const std::string& unnamed = *new std::string(api::kDefaultServiceAccount);
  return pod.service_account_name().empty() ? unnamed : pod.service_account_name();
}

// A Pod without a priority class gets the global default, if there is one.
template <class Reader>
absl::Status BindPriorityClass(const PodSpec& pod, const Reader& reader,
                               api::PriorityClassSnapshot* bound) {
  if (!pod.priority_class_name().empty()) {
    const auto named = reader.template Get<api::PriorityClass>("", pod.priority_class_name());
    if (named.ok()) Bind(*named, bound);
    return named.status();
  }
  ASSIGN_OR_RETURN(const auto classes, reader.template List<api::PriorityClass>(""));
  for (const Stored<api::PriorityClass>& one : classes) {
    if (!one->global_default()) continue;
    if (bound->has_object()) {
      return absl::FailedPreconditionError("more than one PriorityClass sets globalDefault");
    }
    Bind(one, bound);
  }
  return absl::OkStatus();
}

// Returns a snapshot in which nothing but the objects is set.
template <class Reader>
absl::StatusOr<AdmissionSnapshot> BindObjects(const PodSpec& pod, const std::string& namespace_,
                                              const Reader& reader) {
  AdmissionSnapshot bound;
  ASSIGN_OR_RETURN(const auto account,
                   reader.template Get<api::ServiceAccount>(namespace_, AccountOf(pod)));
  Bind(account, bound.mutable_service_account());
  ASSIGN_OR_RETURN(const auto ranges, reader.template List<api::LimitRange>(namespace_));
  if (ranges.size() > rules::kLimitRangesMax) {
    return absl::FailedPreconditionError("the namespace has too many limit ranges");
  }
  for (const Stored<api::LimitRange>& range : ranges) Bind(range, bound.add_limit_ranges());
  if (pod.has_runtime_class_name()) {
    ASSIGN_OR_RETURN(const auto runtime,
                     reader.template Get<api::RuntimeClass>("", pod.runtime_class_name()));
    Bind(runtime, bound.mutable_runtime_class());
  }
  RETURN_IF_ERROR(BindPriorityClass(pod, reader, bound.mutable_priority_class()));
  return bound;
}

AdmissionSnapshot ObjectsOf(const AdmissionSnapshot& snapshot) {
  AdmissionSnapshot objects = snapshot;
  objects.clear_version();
  objects.clear_digest();
  objects.clear_template_digest();
  objects.clear_default_tolerations_enabled();
  objects.clear_default_not_ready_toleration_seconds();
  objects.clear_default_unreachable_toleration_seconds();
  objects.clear_extended_resource_toleration_enabled();
  objects.clear_always_pull_images_enabled();
  return objects;
}

// The Expect functions add to a copy of the template the values that the API server gives a Pod.

void ExpectAccount(const api::ServiceAccountSnapshot& account, PodSpec& expected) {
  expected.set_service_account_name(AccountOf(expected));
  expected.set_service_account(expected.service_account_name());
  if (expected.image_pull_secrets().empty()) {
    *expected.mutable_image_pull_secrets() = account.image_pull_secrets();
  }
}

void ExpectPriority(const api::PriorityClassSnapshot& priority, PodSpec& expected) {
  expected.set_priority_class_name(priority.name());
  expected.set_priority(priority.value());
  expected.set_preemption_policy(priority.has_preemption_policy() ? priority.preemption_policy()
                                                                  : "PreemptLowerPriority");
}

// The server applies LimitRanges in no fixed order, so the default of any of them is valid.
void ExpectDefaults(const api::ResourceList& defaults, const api::ResourceList& declared,
                    const api::ResourceList& actual, api::ResourceList& expected) {
  for (const auto& [resource, amount] : defaults) {
    if (declared.contains(resource)) continue;
    const bool chosen = actual.contains(resource) && actual.at(resource) == amount;
    if (chosen || !expected.contains(resource)) expected[resource] = amount;
  }
}

using Containers = google::protobuf::RepeatedPtrField<api::Container>;

void ExpectResources(const AdmissionSnapshot& snapshot, const Containers& actual,
                     Containers& expected) {
  for (int i = 0; i < std::min(actual.size(), expected.size()); ++i) {
    api::ResourceRequirements& resources = *expected[i].mutable_resources();
    // A missing request defaults to the limit.
    for (const auto& limit : resources.limits()) resources.mutable_requests()->insert(limit);
    const api::ResourceRequirements declared = resources;
    for (const api::LimitRangeSnapshot& range : snapshot.limit_ranges()) {
      ExpectDefaults(range.default_requests(), declared.requests(),
                     actual[i].resources().requests(), *resources.mutable_requests());
      ExpectDefaults(range.default_limits(), declared.limits(), actual[i].resources().limits(),
                     *resources.mutable_limits());
    }
  }
}

bool MatchesKeyAndEffect(const api::Toleration& wide, const api::Toleration& narrow) {
  return (wide.key().empty() || wide.key() == narrow.key()) &&
         (wide.effect().empty() || wide.effect() == narrow.effect());
}

void ExpectDefaultToleration(const char* taint, int64_t seconds, PodSpec& expected) {
  api::Toleration added;
  added.set_key(taint);
  added.set_operator_("Exists");
  added.set_effect("NoExecute");
  added.set_toleration_seconds(seconds);
  for (const api::Toleration& declared : expected.tolerations()) {
    if (MatchesKeyAndEffect(declared, added)) return;
  }
  *expected.add_tolerations() = std::move(added);
}

// Returns whether `wide` tolerates every taint that `narrow` does, for at least as long.
bool Implies(const api::Toleration& wide, const api::Toleration& narrow) {
  const auto seconds = [](const api::Toleration& one) {
    return one.has_toleration_seconds() ? one.toleration_seconds() : INT64_MAX;
  };
  return MatchesKeyAndEffect(wide, narrow) && seconds(wide) >= seconds(narrow) &&
         (wide.operator_() == "Exists" ||
          (narrow.operator_() != "Exists" && wide.value() == narrow.value()));
}

// The server drops redundant tolerations when it adds those of a RuntimeClass. Any subset with the
// same effect is therefore valid.
void ExpectRuntime(const api::RuntimeClassSnapshot& runtime, const PodSpec& actual,
                   PodSpec& expected) {
  *expected.mutable_overhead() = runtime.overhead();
  for (const auto& label : runtime.node_selector()) expected.mutable_node_selector()->insert(label);
  auto& all = *expected.mutable_tolerations();
  all.MergeFrom(runtime.tolerations());
  const auto& kept = actual.tolerations();
  for (const api::Toleration& one : kept) {
    const auto equals = [&](const api::Toleration& other) { return api::Equal(other, one); };
    if (std::none_of(all.begin(), all.end(), equals)) return;
  }
  for (const api::Toleration& one : all) {
    const auto implies = [&](const api::Toleration& other) { return Implies(other, one); };
    if (std::none_of(kept.begin(), kept.end(), implies)) return;
  }
  all = kept;
}

}  // namespace

absl::StatusOr<AdmissionSnapshot> ResolveSnapshot(const Job& job, const api::ActiveOperation& claim,
                                                  api::Client& client) {
  ASSIGN_OR_RETURN(
      AdmissionSnapshot snapshot,
      BindObjects(job.spec().template_().spec(), job.metadata().namespace_(), ThroughEnv{client}));
  snapshot.set_version(rules::kSnapshotVersion);
  snapshot.set_default_tolerations_enabled(true);
  snapshot.set_default_not_ready_toleration_seconds(kDefaultTolerationSeconds);
  snapshot.set_default_unreachable_toleration_seconds(kDefaultTolerationSeconds);
  snapshot.set_template_digest(TemplateDigestOf(job, claim));
  snapshot.set_digest(rules::SnapshotDigest(snapshot));
  return snapshot;
}

absl::Status CheckSnapshotCurrent(const AdmissionSnapshot& snapshot, const Job& job,
                                  const api::DirectReader& reader) {
  ASSIGN_OR_RETURN(const AdmissionSnapshot now,
                   BindObjects(job.spec().template_().spec(), job.metadata().namespace_(),
                               ByDirectReads{reader}));
  if (api::Equal(now, ObjectsOf(snapshot))) return absl::OkStatus();
  return absl::FailedPreconditionError(
      "the objects that affect Pod admission changed since the snapshot");
}

bool IsWithin(const AdmissionSnapshot& snapshot, const PodSpec& pod_template, const PodSpec& pod) {
  PodSpec expected = pod_template;
  expected.set_node_name(pod.node_name());
  if (!expected.has_enable_service_links()) expected.set_enable_service_links(true);
  ExpectResources(snapshot, pod.init_containers(), *expected.mutable_init_containers());
  ExpectResources(snapshot, pod.containers(), *expected.mutable_containers());
  ExpectAccount(snapshot.service_account(), expected);
  ExpectPriority(snapshot.priority_class(), expected);
  if (snapshot.default_tolerations_enabled()) {
    ExpectDefaultToleration("node.kubernetes.io/not-ready",
                            snapshot.default_not_ready_toleration_seconds(), expected);
    ExpectDefaultToleration("node.kubernetes.io/unreachable",
                            snapshot.default_unreachable_toleration_seconds(), expected);
  }
  if (snapshot.has_runtime_class()) ExpectRuntime(snapshot.runtime_class(), pod, expected);
  return api::Equal(expected, pod);
}

}  // namespace lifecycle::dispatch

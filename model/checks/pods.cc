// Checks pod-starts-as-bound. When a Pod is created, the objects that affect its admission are
// compared with the claim's snapshot, independently of the webhook.
//
// See: docs/lifecycle/objects.md#admission-snapshot, docs/lifecycle/objects.md#pod-intent-webhook.

#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "model/catalog/objects.h"
#include "model/checks/queries.h"
#include "sim/state/actor.h"

namespace model {
namespace {

namespace api = lifecycle::api;

const api::Job* ControllerOf(const sim::World& world, const api::Pod& pod) {
  for (const api::OwnerReference& owner : pod.metadata().owner_references()) {
    if (owner.kind() != "Job") continue;
    const auto* job = world.Get<api::Job>(pod.metadata().namespace_(), owner.name());
    if (job != nullptr && job->metadata().uid() == owner.uid()) return job;
  }
  return nullptr;
}

bool Owns(const ResourceView& view, const api::Job& job) {
  const auto& owners = job.metadata().owner_references();
  return std::any_of(owners.begin(), owners.end(), [&](const api::OwnerReference& owner) {
    return owner.uid() == view.meta->uid();
  });
}

// Whether the Job names a PtahSchema or PtahMigration as an owner, even one that is gone.
bool IsOwnedByAResource(const api::Job& job) {
  const auto& owners = job.metadata().owner_references();
  return std::any_of(owners.begin(), owners.end(), [](const api::OwnerReference& owner) {
    return owner.kind() == "PtahSchema" || owner.kind() == "PtahMigration";
  });
}

// Returns the snapshot of the claim or proof that names the Job, or null.
const api::AdmissionSnapshot* SnapshotOf(const sim::World& world, const api::Job& job) {
  const auto names_it = [&](const std::string& name, const std::string& uid) {
    return name == job.metadata().name() && (uid.empty() || uid == job.metadata().uid());
  };
  for (const sim::Entry& entry : world.objects) {
    const ResourceView view = ViewOf(entry.object);
    if (view.key == nullptr || view.key->namespace_ != job.metadata().namespace_()) continue;
    if (IsOwnedByAResource(job) && !Owns(view, job)) continue;
    if (view.claim != nullptr && names_it(view.claim->job_name(), view.claim->job_uid()) &&
        view.claim->has_admission_snapshot()) {
      return &view.claim->admission_snapshot();
    }
    if (view.proof != nullptr &&
        names_it(view.proof->apply_job_name(), view.proof->apply_job_uid()) &&
        view.proof->has_admission_snapshot()) {
      return &view.proof->admission_snapshot();
    }
  }
  return nullptr;
}

// Name, UID and resource version. All are empty for a missing object.
using Identity = std::tuple<std::string, std::string, std::string>;

Identity IdentityOf(const api::BoundObject& bound) {
  return {bound.name(), bound.uid(), bound.resource_version()};
}

Identity IdentityOf(const sim::Entry* entry) {
  if (entry == nullptr) return {};
  return {entry->object->key.name, api::MetaOf(*entry->object->message).uid(),
          absl::StrCat(entry->version)};
}

std::vector<Identity> LimitRangesOf(const sim::World& world, const std::string& namespace_) {
  std::vector<Identity> ranges;
  for (const sim::Entry& entry : world.objects) {
    const api::Key& key = entry.object->key;
    if (key.kind == api::Kind::kLimitRange && key.namespace_ == namespace_) {
      ranges.push_back(IdentityOf(&entry));
    }
  }
  std::sort(ranges.begin(), ranges.end());
  return ranges;
}

std::vector<Identity> LimitRangesOf(const api::AdmissionSnapshot& snapshot) {
  std::vector<Identity> ranges;
  for (const api::LimitRangeSnapshot& range : snapshot.limit_ranges()) {
    ranges.push_back(IdentityOf(range.object()));
  }
  std::sort(ranges.begin(), ranges.end());
  return ranges;
}

// Returns `container` with the default resources that it gets in a Pod under `snapshot`.
api::Container WithBoundResources(api::Container container,
                                  const api::AdmissionSnapshot& snapshot) {
  auto& requests = *container.mutable_resources()->mutable_requests();
  auto& limits = *container.mutable_resources()->mutable_limits();
  requests.insert(limits.begin(), limits.end());
  for (const api::LimitRangeSnapshot& range : snapshot.limit_ranges()) {
    requests.insert(range.default_requests().begin(), range.default_requests().end());
    limits.insert(range.default_limits().begin(), range.default_limits().end());
  }
  return container;
}

// Describes the first difference between the Pod and the snapshot; empty if there is none.
std::string Unbound(const sim::World& world, const api::Pod& pod, const api::Job& job,
                    const api::AdmissionSnapshot& snapshot) {
  const api::PodSpec& spec = pod.spec();
  const std::string& space = pod.metadata().namespace_();
  const auto current = [&](api::Kind kind, const std::string& where, const std::string& name) {
    return IdentityOf(name.empty() ? nullptr : world.Find({kind, where, name}));
  };
  const auto digest = pod.metadata().annotations().find(api::annotation::kAdmissionSnapshotDigest);
  if (digest == pod.metadata().annotations().end() || digest->second != snapshot.digest()) {
    return "another snapshot";
  }
  if (current(api::Kind::kServiceAccount, space, spec.service_account_name()) !=
      IdentityOf(snapshot.service_account().object())) {
    return "another service account";
  }
  if (current(api::Kind::kRuntimeClass, "", spec.runtime_class_name()) !=
      IdentityOf(snapshot.runtime_class().object())) {
    return "another runtime class";
  }
  if (current(api::Kind::kPriorityClass, "", spec.priority_class_name()) !=
      IdentityOf(snapshot.priority_class().object())) {
    return "another priority class";
  }
  if (LimitRangesOf(world, space) != LimitRangesOf(snapshot)) return "other limit ranges";
  const api::PodSpec& from = job.spec().template_().spec();
  const auto is_bound = [&](const api::Container& actual, const api::Container& declared) {
    return SameMessage(actual, declared) ||
           SameMessage(actual, WithBoundResources(declared, snapshot));
  };
  const bool same = spec.containers_size() == from.containers_size() &&
                    std::equal(spec.containers().begin(), spec.containers().end(),
                               from.containers().begin(), is_bound);
  return same ? "" : "other containers";
}

void PodStartsAsBound(const StepContext& context, Findings& findings) {
  if (context.step.kind() != sim::StepKind::kStartPod) return;
  const sim::World& before = context.before;
  for (const sim::Entry& entry : context.after.objects) {
    if (entry.object->key.kind != api::Kind::kPod) continue;
    const auto& pod = entry.object->As<api::Pod>();
    const auto* existing =
        before.Get<api::Pod>(entry.object->key.namespace_, entry.object->key.name);
    if (existing != nullptr && existing->metadata().uid() == pod.metadata().uid()) continue;
    const api::Job* job = ControllerOf(before, pod);
    if (job == nullptr || sim::ExecutorOf(pod.spec()) == nullptr) continue;
    const api::AdmissionSnapshot* snapshot = SnapshotOf(before, *job);
    if (snapshot == nullptr) {
      findings.Violate([&] {
        return absl::StrCat(api::ShortName(entry.object->key),
                            " starts although no claim or proof has its snapshot");
      });
      continue;
    }
    const std::string unbound = Unbound(before, pod, *job, *snapshot);
    findings.Expect(unbound.empty(), [&] {
      return absl::StrCat(api::ShortName(entry.object->key), " starts with ", unbound,
                          " than its claim's snapshot binds");
    });
  }
}

}  // namespace

std::vector<PropertyInfo> PodInvariants() {
  return {
      {.name = "pod-starts-as-bound",
       .level = Level::kInvariant,
       .risk = Risk::kUnauthorized,
       .definition = "An operation's Pod starts only if it matches the admission snapshot of its "
                     "claim.",
       .check = "At Pod creation, a claim or proof has the snapshot. The service account, runtime "
                "class, priority class and limit ranges match it by name, UID and version, and "
                "the containers match the template.",
       .at_step = {PodStartsAsBound}},
  };
}

}  // namespace model

#include "sim/users/cluster_objects.h"

#include <algorithm>
#include <iterator>
#include <memory>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/users/act_handler.h"

namespace sim {

namespace api = lifecycle::api;

namespace {

constexpr char kVolumeLimits[] = "volumes";
constexpr char kUsualPriority[] = "usual";

template <class Visit>
void ForEachResource(const World& world, const Visit& visit) {
  ForEachOfKind(world, api::Kind::kPtahSchema, [&](const Entry& entry) {
    visit(entry.object->As<api::PtahSchema>());
    return true;
  });
  ForEachOfKind(world, api::Kind::kPtahMigration, [&](const Entry& entry) {
    visit(entry.object->As<api::PtahMigration>());
    return true;
  });
}

// Returns the ServiceAccounts and RuntimeClasses that resources refer to.
std::set<api::Key> NamedObjects(const World& world) {
  std::set<api::Key> keys;
  ForEachResource(world, [&](const auto& resource) {
    const api::ExecutionSpec& execution = resource.spec().execution();
    if (!execution.service_account_name().empty()) {
      keys.insert({api::Kind::kServiceAccount, resource.metadata().namespace_(),
                   execution.service_account_name()});
    }
    if (!execution.runtime_class_name().empty()) {
      keys.insert({api::Kind::kRuntimeClass, "", execution.runtime_class_name()});
    }
  });
  return keys;
}

// Returns the keys of objects that would affect Pods implicitly if they were created.
std::set<api::Key> UnnamedObjects(const World& world) {
  std::set<api::Key> keys;
  ForEachResource(world, [&](const auto& resource) {
    keys.insert({api::Kind::kLimitRange, resource.metadata().namespace_(), kVolumeLimits});
    if (resource.spec().execution().priority_class_name().empty()) {
      keys.insert({api::Kind::kPriorityClass, "", kUsualPriority});
    }
  });
  return keys;
}

void AddLimitRange(const ApiServer& server, World& world, const api::Key& key) {
  auto range = std::make_shared<api::LimitRange>();
  range->mutable_metadata()->set_namespace_(key.namespace_);
  range->mutable_metadata()->set_name(key.name);
  api::LimitRangeItem& item = *range->mutable_spec()->add_limits();
  item.set_type("PersistentVolumeClaim");
  (*item.mutable_max())["storage"] = "1Gi";
  CheckSucceeded(Create(server, world, kPersonUser, std::move(range)));
}

void AddDefaultPriority(const ApiServer& server, World& world, const api::Key& key) {
  auto usual = std::make_shared<api::PriorityClass>();
  usual->mutable_metadata()->set_name(key.name);
  usual->set_global_default(true);
  CheckSucceeded(Create(server, world, kPersonUser, std::move(usual)));
}

void Make(const ApiServer& server, World& world, const api::Key& key) {
  if (key.kind == api::Kind::kServiceAccount) {
    auto account = std::make_shared<api::ServiceAccount>();
    account->mutable_metadata()->set_namespace_(key.namespace_);
    account->mutable_metadata()->set_name(key.name);
    return CheckSucceeded(Create(server, world, kPersonUser, std::move(account)));
  }
  auto runtime = std::make_shared<api::RuntimeClass>();
  runtime->mutable_metadata()->set_name(key.name);
  runtime->set_handler(kRuntimeHandler);
  CheckSucceeded(Create(server, world, kPersonUser, std::move(runtime)));
}

void Annotate(const ApiServer& server, World& world, const api::Key& key) {
  auto account =
      std::make_shared<api::ServiceAccount>(world.Find(key)->object->As<api::ServiceAccount>());
  (*account->mutable_metadata()->mutable_annotations())[kNote] = kSomething;
  CheckSucceeded(Update(server, world, kPersonUser, std::move(account), api::Subresource::kMain));
}

}  // namespace

void OfferClusterActs(const World& world, std::vector<WorldStep>& steps) {
  const auto offer_of = [&](const api::Key& key, Act act, int32_t cost) {
    if (world.person.Left(act, key) == 0) return;
    OfferAct(steps, act, key, cost);
  };
  for (const api::Key& key : UnnamedObjects(world)) {
    if (world.Find(key) != nullptr) continue;
    const bool range = key.kind == api::Kind::kLimitRange;
    offer_of(key, range ? Act::kAddLimitRange : Act::kAddDefaultPriorityClass, 1);
  }
  for (const api::Key& key : NamedObjects(world)) {
    const auto offer = [&](Act act, int32_t cost) { offer_of(key, act, cost); };
    const Entry* const entry = world.Find(key);
    if (key.kind == api::Kind::kRuntimeClass) {
      entry != nullptr ? offer(Act::kDeleteRuntimeClass, 1) : offer(Act::kRestoreRuntimeClass, 0);
      continue;
    }
    if (entry == nullptr) {
      offer(Act::kRestoreServiceAccount, 0);
      continue;
    }
    offer(Act::kDeleteServiceAccount, 1);
    offer(Act::kReplaceServiceAccount, 1);
    if (api::MetaOf(*entry->object->message).annotations().count(kNote) == 0) {
      offer(Act::kAnnotateServiceAccount, 1);
    }
  }
}

void TakeClusterAct(const ApiServer& server, World& world, const WorldStep& step) {
  if (step.Is(Act::kAnnotateServiceAccount)) return Annotate(server, world, step.target);
  if (step.Is(Act::kAddLimitRange)) return AddLimitRange(server, world, step.target);
  if (step.Is(Act::kAddDefaultPriorityClass)) return AddDefaultPriority(server, world, step.target);
  if (world.Find(step.target) != nullptr) {
    CheckSucceeded(Delete(server, world, kPersonUser, step.target));
    const bool is_held_by_a_finalizer = world.Find(step.target) != nullptr;
    if (!step.Is(Act::kReplaceServiceAccount) || is_held_by_a_finalizer) return;
  }
  Make(server, world, step.target);
}

}  // namespace sim

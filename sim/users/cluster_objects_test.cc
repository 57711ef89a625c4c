#include "sim/users/cluster_objects.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/schema.pb.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

// Two resources that name the same account and the same class.
struct Cluster : ActorWorld {
  Cluster() {
    AddResource<api::PtahSchema>();
    AddResource<api::PtahMigration>();
    auto account = std::make_shared<api::ServiceAccount>();
    account->mutable_metadata()->set_namespace_("test");
    account->mutable_metadata()->set_name("runner");
    Add(account);
    auto runtime = std::make_shared<api::RuntimeClass>();
    runtime->mutable_metadata()->set_name("sandboxed");
    runtime->set_handler(kRuntimeHandler);
    Add(runtime);
  }

  template <class Resource>
  void AddResource() {
    auto resource = std::make_shared<Resource>();
    resource->mutable_metadata()->set_namespace_("test");
    resource->mutable_metadata()->set_name("a");
    resource->mutable_spec()->mutable_execution()->set_service_account_name("runner");
    resource->mutable_spec()->mutable_execution()->set_runtime_class_name("sandboxed");
    Add(resource);
  }
  int Offers(Act act) {
    world.person.Edit(act) = 1;
    int count = 0;
    for (const WorldStep& step : Offer()) count += step.Is(act) ? 1 : 0;
    return count;
  }
  int32_t Cost(Act act) {
    world.person.Edit(act) = 1;
    return Find(act)->cost;
  }
  void Do(Act act) {
    world.person.Edit(act) = 1;
    Take(act);
  }
  const api::ServiceAccount* Account() const {
    return world.Get<api::ServiceAccount>("test", "runner");
  }
  const api::RuntimeClass* Runtime() const { return world.Get<api::RuntimeClass>("", "sandboxed"); }
  // Keeps the account's UID from being given again, as a snapshot that binds it does.
  void BindAccount() {
    auto next = std::make_shared<api::PtahSchema>(*world.Get<api::PtahSchema>("test", "a"));
    next->mutable_status()
        ->mutable_active_operation()
        ->mutable_admission_snapshot()
        ->mutable_service_account()
        ->mutable_object()
        ->set_uid(Account()->metadata().uid());
    ASSERT_TRUE(Update(server, world, "test", next, api::Subresource::kStatus).status.ok());
  }
};

TEST(ClusterObjectsTest, SharedObjectIsOfferedOnce) {
  Cluster cluster;
  EXPECT_EQ(cluster.Offers(Act::kDeleteServiceAccount), 1);
  EXPECT_EQ(cluster.Offers(Act::kReplaceServiceAccount), 1);
  EXPECT_EQ(cluster.Offers(Act::kAnnotateServiceAccount), 1);
  EXPECT_EQ(cluster.Offers(Act::kDeleteRuntimeClass), 1);
  EXPECT_EQ(cluster.Offers(Act::kRestoreServiceAccount), 0);
  EXPECT_EQ(cluster.Offers(Act::kRestoreRuntimeClass), 0);
}

TEST(ClusterObjectsTest, DeletingIsAFaultAndRestoringIsFree) {
  Cluster cluster;
  EXPECT_EQ(cluster.Cost(Act::kDeleteServiceAccount), 1);
  EXPECT_EQ(cluster.Cost(Act::kReplaceServiceAccount), 1);
  EXPECT_EQ(cluster.Cost(Act::kAnnotateServiceAccount), 1);
  EXPECT_EQ(cluster.Cost(Act::kDeleteRuntimeClass), 1);
  cluster.Do(Act::kDeleteServiceAccount);
  cluster.Do(Act::kDeleteRuntimeClass);
  EXPECT_EQ(cluster.Offers(Act::kDeleteServiceAccount), 0);
  EXPECT_EQ(cluster.Cost(Act::kRestoreServiceAccount), 0);
  EXPECT_EQ(cluster.Cost(Act::kRestoreRuntimeClass), 0);
}

TEST(ClusterObjectsTest, RestoredObjectHasANewUid) {
  for (const bool at_once : {false, true}) {
    Cluster cluster;
    cluster.BindAccount();
    const std::string before = cluster.Account()->metadata().uid();
    if (at_once) {
      cluster.Do(Act::kReplaceServiceAccount);
    } else {
      cluster.Do(Act::kDeleteServiceAccount);
      EXPECT_EQ(cluster.Account(), nullptr);
      cluster.Do(Act::kRestoreServiceAccount);
    }
    ASSERT_NE(cluster.Account(), nullptr);
    EXPECT_NE(cluster.Account()->metadata().uid(), before);
  }
}

TEST(ClusterObjectsTest, ARuntimeClassComesBackWithItsHandler) {
  Cluster cluster;
  cluster.Do(Act::kDeleteRuntimeClass);
  EXPECT_EQ(cluster.Runtime(), nullptr);
  cluster.Do(Act::kRestoreRuntimeClass);
  ASSERT_NE(cluster.Runtime(), nullptr);
  EXPECT_EQ(cluster.Runtime()->handler(), kRuntimeHandler);
}

TEST(ClusterObjectsTest, AnnotatingAnAccountChangesItsVersionPermanently) {
  Cluster cluster;
  const api::Key key{api::Kind::kServiceAccount, "test", "runner"};
  const std::string uid = cluster.Account()->metadata().uid();
  const api::Version before = cluster.world.Find(key)->version;
  cluster.Do(Act::kAnnotateServiceAccount);
  EXPECT_EQ(cluster.world.Find(key)->version, before + 1);
  EXPECT_EQ(cluster.Account()->metadata().uid(), uid);
  EXPECT_EQ(cluster.Offers(Act::kAnnotateServiceAccount), 0);
}

TEST(ClusterObjectsTest, AddsOneLimitRangePerNamespace) {
  Cluster cluster;
  EXPECT_EQ(cluster.Offers(Act::kAddLimitRange), 1) << "both resources share a namespace";
  EXPECT_EQ(cluster.Cost(Act::kAddLimitRange), 1);
  cluster.Do(Act::kAddLimitRange);
  const auto* range = cluster.world.Get<api::LimitRange>("test", "volumes");
  ASSERT_NE(range, nullptr);
  ASSERT_EQ(range->spec().limits_size(), 1);
  EXPECT_EQ(range->spec().limits(0).type(), "PersistentVolumeClaim") << "it asks nothing of a Pod";
  EXPECT_EQ(cluster.Offers(Act::kAddLimitRange), 0);
}

TEST(ClusterObjectsTest, AddsDefaultPriorityClassIfAResourceNamesNone) {
  Cluster cluster;
  EXPECT_EQ(cluster.Offers(Act::kAddDefaultPriorityClass), 1);
  cluster.Do(Act::kAddDefaultPriorityClass);
  const auto* usual = cluster.world.Get<api::PriorityClass>("", "usual");
  ASSERT_NE(usual, nullptr);
  EXPECT_TRUE(usual->global_default());
  EXPECT_EQ(cluster.Offers(Act::kAddDefaultPriorityClass), 0);
}

}  // namespace
}  // namespace sim

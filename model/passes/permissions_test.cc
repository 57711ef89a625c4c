#include "model/passes/permissions.h"

#include <gtest/gtest.h>

#include <string>

#include "sim/apiserver/cluster_reader.h"
#include "sim/state/world.h"

namespace model {
namespace {

namespace api = lifecycle::api;

api::Request WriteTo(api::Verb verb, const api::Key& key) {
  api::Request request;
  request.verb = verb;
  request.key = key;
  return request;
}

TEST(PermissionsTest, OnlyTheSettingGrantsTheRecordsOfUploads) {
  const api::Request request =
      WriteTo(api::Verb::kDelete, {api::Kind::kPtahResultRecord, "shop", "a"});
  api::Configuration configuration;
  EXPECT_FALSE(Authorize(request, configuration).ok());
  configuration.uploads_results = true;
  EXPECT_TRUE(Authorize(request, configuration).ok());
  EXPECT_TRUE(Authorize(api::ListCall{api::Kind::kPod, "shop"}, configuration).ok());
}

TEST(PermissionsTest, ADenialNamesTheVerbAndTheKind) {
  EXPECT_TRUE(Authorize(api::ReadCall{{api::Kind::kServiceAccount, "shop", "a"}}).ok());
  EXPECT_EQ(Authorize(api::ListCall{api::Kind::kServiceAccount, "shop"}).message(),
            "rbac.yaml does not allow \"list\" on ServiceAccount (serviceaccounts) in the "
            "namespace shop");
}

TEST(PermissionsTest, AWriteNeedsItsVerbSubresourceAndNamespace) {
  api::Request job = WriteTo(api::Verb::kPatch, {api::Kind::kJob, "shop", "a"});
  EXPECT_TRUE(Authorize(job).ok());
  job.subresource = api::Subresource::kStatus;
  EXPECT_FALSE(Authorize(job).ok());
  EXPECT_FALSE(Authorize(WriteTo(api::Verb::kDelete, job.key)).ok());
  EXPECT_TRUE(Authorize(WriteTo(api::Verb::kUpdate, {api::Kind::kLease, "ptah-system", "a"})).ok());
  EXPECT_FALSE(Authorize(WriteTo(api::Verb::kUpdate, {api::Kind::kLease, "shop", "a"})).ok());
}

TEST(PermissionsTest, ACachedReadNeedsAWatch) {
  EXPECT_TRUE(Authorize(api::ListCall{api::Kind::kPod, "shop"}).ok());
  EXPECT_FALSE(Authorize(api::ListCall{api::Kind::kPod, "shop", api::Freshness::kCached}).ok());
}

// Lets the manager list everything, and watch its own kinds and `resources`.
sim::Rbac RoleThatWatches(const std::string& resources) {
  return sim::Rbac::Parse(R"(
kind: ClusterRoleBinding
metadata: {name: b}
roleRef: {kind: ClusterRole, name: r}
subjects: [{kind: ServiceAccount, name: ptah-operator, namespace: ptah-system}]
---
kind: ClusterRole
metadata: {name: r}
rules:
  - {apiGroups: ["*"], resources: ["*"], verbs: [list]}
  - {apiGroups: [operator.ptah.run], resources: ["*"], verbs: [watch]}
  - {apiGroups: ["*"], verbs: [watch], resources: )" +
                          resources + "}")
      .value();
}

TEST(PermissionsTest, EachWatchedKindNeedsAWatch) {
  EXPECT_EQ(AuthorizeWatches(sim::ShippedRbac({})), absl::OkStatus());
  EXPECT_EQ(AuthorizeWatches(RoleThatWatches("[jobs, configmaps]")), absl::OkStatus());
  EXPECT_EQ(AuthorizeWatches(RoleThatWatches("[configmaps]")).message(),
            "rbac.yaml does not allow \"watch\" on Job (jobs)");
  EXPECT_FALSE(AuthorizeWatches(RoleThatWatches("[jobs]")).ok());
}

TEST(PermissionsTest, TheWebhookHasTheManagersPermissions) {
  const sim::World world;
  const sim::ClusterReader cluster(world);
  const AuthorizedReader reader(cluster);
  reader.List(api::Kind::kPod, "shop");
  EXPECT_TRUE(reader.status().ok());
  reader.Read({api::Kind::kPod, "shop", "a"});
  EXPECT_FALSE(reader.status().ok());
}

}  // namespace
}  // namespace model

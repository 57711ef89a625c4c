#include "sim/rbac/rbac.h"

#include <gtest/gtest.h>

#include <string>

namespace sim {
namespace {

constexpr char kReader[] = "system:serviceaccount:shop:reader";

// Binds a ClusterRole with these rules to kReader.
std::string Manifest(const std::string& rules, const std::string& kind = "ClusterRoleBinding") {
  return "{kind: ClusterRole, metadata: {name: r}, rules: " + rules + "}\n---\n{kind: " + kind +
         ", metadata: {name: b, namespace: shop}, roleRef: {kind: ClusterRole, name: r},"
         " subjects: [{kind: ServiceAccount, name: reader, namespace: shop}]}";
}

constexpr char kGetPods[] = R"([{apiGroups: [""], resources: [pods], verbs: [get]}])";

TEST(RbacTest, EveryAttributeMustMatch) {
  const Rbac rbac = Rbac::Parse(Manifest(kGetPods)).value();
  EXPECT_TRUE(rbac.Allows({kReader, "get", "", "pods", "any", "p"}));
  EXPECT_FALSE(rbac.Allows({"alice", "get", "", "pods", "any", "p"}));
  EXPECT_FALSE(rbac.Allows({kReader, "list", "", "pods", "any", ""}));
  EXPECT_FALSE(rbac.Allows({kReader, "get", "batch", "pods", "any", "p"}));
  EXPECT_FALSE(rbac.Allows({kReader, "get", "", "pods/log", "any", "p"}));
}

TEST(RbacTest, ARoleBindingHoldsOnlyInItsNamespace) {
  const Rbac rbac = Rbac::Parse(Manifest(kGetPods, "RoleBinding")).value();
  EXPECT_TRUE(rbac.Allows({kReader, "get", "", "pods", "shop", "p"}));
  EXPECT_FALSE(rbac.Allows({kReader, "get", "", "pods", "other", "p"}));
  EXPECT_FALSE(rbac.Allows({kReader, "get", "", "pods", "", "p"}));
}

TEST(RbacTest, WildcardsAndResourceNamesApply) {
  const Rbac rbac = Rbac::Parse(Manifest(R"([{apiGroups: ["*"], resources: ["*/status"],
                                              verbs: ["*"], resourceNames: [a]}])"))
                        .value();
  EXPECT_TRUE(rbac.Allows({kReader, "patch", "batch", "jobs/status", "shop", "a"}));
  EXPECT_FALSE(rbac.Allows({kReader, "patch", "batch", "jobs", "shop", "a"}));
  EXPECT_FALSE(rbac.Allows({kReader, "patch", "batch", "jobs/status", "shop", "b"}));
}

TEST(RbacTest, AnInvalidManifestIsRefused) {
  EXPECT_FALSE(Rbac::Parse("{kind: [").ok());
  const std::string manifest = Manifest(kGetPods);
  EXPECT_EQ(Rbac::Parse(manifest.substr(manifest.find("---"))).status().message(),
            "no role is named r");
}

}  // namespace
}  // namespace sim

#include "operator/kube/credentials.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "absl/strings/str_replace.h"
#include "base/files.h"

namespace ptah::kube {
namespace {

constexpr char kKubeconfig[] = R"(
current-context: b
contexts: [{name: a, context: {cluster: x}}, {name: b, context: {cluster: c, user: u}}]
clusters: [{name: c, cluster: {server: "https://localhost/", certificate-authority: ca.crt}}]
users: [{name: u, user: {token: t, client-key-data: a2V5}}]
)";

absl::StatusOr<Credentials> LoadText(const std::string& text) {
  EXPECT_TRUE(base::WriteFile(testing::TempDir() + "/ca.crt", "authority").ok());
  EXPECT_TRUE(base::WriteFile(testing::TempDir() + "/config", text).ok());
  return LoadKubeconfig(testing::TempDir() + "/config");
}

TEST(CredentialsTest, ReadsTheCurrentContext) {
  const Credentials loaded = LoadText(kKubeconfig).value();
  EXPECT_EQ(loaded.server, "https://localhost");
  EXPECT_EQ(loaded.authority_pem, "authority");
  EXPECT_EQ(loaded.key_pem, "key");
  EXPECT_EQ(loaded.token, "t");
}

TEST(CredentialsTest, NamesTheProblemInAKubeconfig) {
  constexpr const char* kCases[][3] = {
      {kKubeconfig, "", "current-context is not set"},
      {"context: b", "context: a", "no cluster named \"x\""},
      {"users:", "others:", "no user named \"u\""},
      {"}}]", "}", "line"},
      {"https://", "", "URL"},
      {"ca.crt", "absent.crt", "absent.crt"},
      {"a2V5", "a*", "client-key-data is not base64"},
      {"token: t", "exec: {command: aws}", "\"exec\" is not supported"},
  };
  for (const auto& [from, to, problem] : kCases) {
    const absl::Status status = LoadText(absl::StrReplaceAll(kKubeconfig, {{from, to}})).status();
    EXPECT_THAT(status.ToString(), testing::HasSubstr(problem));
  }
}

TEST(CredentialsTest, ReadsTheServiceAccountOfAPod) {
  const InCluster pod{.host = "::1", .port = "443", .directory = testing::TempDir() + "/account"};
  EXPECT_FALSE(LoadInCluster(pod).ok());
  ASSERT_TRUE(base::WriteFile(pod.directory + "/ca.crt", "authority").ok());
  EXPECT_EQ(LoadInCluster(pod).value().server, "https://[::1]:443");
  EXPECT_EQ(LoadInCluster(pod).value().token_file, pod.directory + "/token");
}

}  // namespace

}  // namespace ptah::kube

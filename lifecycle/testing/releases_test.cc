// Runs the controllers on what earlier releases have stored. record_release.cc has the format.

#include <gtest/gtest.h>

#include <filesystem>
#include <fstream>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/testing/migration_fixture.h"
#include "lifecycle/testing/schema_fixture.h"

namespace lifecycle::testing {
namespace {

using migration::MigrationFixture;
using schema::SchemaFixture;

struct StoredCluster {
  std::string title;  // "FILE:LINE".
  std::string history;
  std::vector<std::pair<api::Kind, std::string>> objects;  // Their JSON, oldest first.
  std::map<std::string, std::string> logs;
  int64_t wall_ms = 0;
  std::string phase, next_phase;

  bool IsOfSchema() const { return history.starts_with("schema"); }
};

void ReadClusters(const std::filesystem::path& path, std::vector<StoredCluster>& all) {
  std::ifstream file(path);
  StoredCluster cluster;
  int number = 0;
  for (std::string line; std::getline(file, line);) {
    cluster.title = absl::StrCat(path.string(), ":", ++number);
    const std::vector<std::string> words = absl::StrSplit(line, absl::MaxSplits(' ', 2));
    if (words.at(0) == "history") {
      cluster = {};
      cluster.history = words.at(1);
    } else if (words.at(0) == "object") {
      cluster.objects.emplace_back(api::KindByName(words.at(1)).value(), words.at(2));
    } else if (words.at(0) == "log") {
      EXPECT_TRUE(absl::CUnescape(words.at(2), &cluster.logs[words.at(1)])) << cluster.title;
    } else {
      cluster.wall_ms = std::stoll(words.at(1));
      std::tie(cluster.phase, cluster.next_phase) =
          std::pair<std::string, std::string>(absl::StrSplit(words.at(2), ' '));
      all.push_back(cluster);
    }
  }
}

std::vector<StoredCluster> StoredClusters() {
  std::set<std::filesystem::path> files;
  for (const auto& release : std::filesystem::directory_iterator("tests/releases"))
    files.insert(release.path() / "clusters.txt");
  std::vector<StoredCluster> all;
  for (const std::filesystem::path& file : files) ReadClusters(file, all);
  EXPECT_GE(files.size(), 2);
  return all;
}

// Replaces the objects of a fixture.
void Restore(const StoredCluster& cluster, MemoryEnv& env) {
  constexpr int kDrawnMax = 100;  // New UIDs and random numbers must differ from the stored ones.
  for (int drawn = 0; drawn < kDrawnMax; ++drawn) {
    env.Put(api::ConfigMap());
    api::Client(env, "test").Random16("", "");
  }
  for (const api::Kind kind : api::kAllKinds) {
    for (const api::AnyStored& stored : env.List(kind, "")) env.Remove(api::KeyOf(*stored.object));
  }
  for (const auto& [kind, json] : cluster.objects) {
    const std::shared_ptr<google::protobuf::Message> object = api::NewMessage(kind);
    EXPECT_EQ(api::FromJson(json, object.get()), absl::OkStatus());
    env.Store(object);
  }
  env.logs = cluster.logs;
  env.wall_ms = cluster.wall_ms;
}

void ExpectToGoOn(const StoredCluster& cluster, auto& fixture, MemoryEnv& env) {
  constexpr int kPassesMax = 10;
  Restore(cluster, env);
  const std::string epoch = fixture.status().execution_binding().epoch();
  const std::string job = fixture.status().active_operation().job_name();
  EXPECT_EQ(fixture.Pass().status, absl::OkStatus());
  if (cluster.next_phase != "-") {
    const auto has_job = [&] { return fixture.status().active_operation().job_name() == job; };
    for (int pass = 0; pass < kPassesMax && has_job(); ++pass) fixture.Pass();
    EXPECT_EQ(fixture.status().phase(), cluster.next_phase);
  }
  EXPECT_EQ(fixture.status().execution_binding().epoch(), epoch);
}

TEST(ReleasesTest, EachStoredObjectIsReadWhole) {
  for (const StoredCluster& cluster : StoredClusters()) {
    for (const auto& [kind, json] : cluster.objects) {
      const std::unique_ptr<google::protobuf::Message> object = api::NewMessage(kind);
      ASSERT_EQ(api::FromJson(json, object.get()), absl::OkStatus()) << cluster.title;
      ASSERT_EQ(api::ToJson(*object), json) << cluster.title;
    }
  }
}

TEST(ReleasesTest, EachStoredFrameKeepsItsDigest) {
  for (const StoredCluster& cluster : StoredClusters()) {
    for (const auto& [pod, log] : cluster.logs) {
      const std::vector<std::string> lines = absl::StrSplit(log, '\n');
      api::FramePayload frame;
      ASSERT_EQ(api::FromJson(lines.at(1), &frame), absl::OkStatus()) << cluster.title;
      ASSERT_EQ(api::RenderFrame(frame), log) << cluster.title;
    }
  }
}

TEST(ReleasesTest, EachStoredResourceGoesOnInItsEpoch) {
  for (const StoredCluster& cluster : StoredClusters()) {
    SCOPED_TRACE(cluster.title);
    if (cluster.IsOfSchema()) {
      SchemaFixture fixture;
      ExpectToGoOn(cluster, fixture, fixture.env);
    } else {
      MigrationFixture fixture("Always");
      ExpectToGoOn(cluster, fixture, fixture.store);
    }
  }
}

TEST(ReleasesTest, AFailedApplyIsNeitherForgottenNorRepeated) {
  int proofs = 0;
  for (const StoredCluster& cluster : StoredClusters()) {
    if (cluster.history != "schema-fails" || cluster.phase != api::phase::kVerifyingConvergence)
      continue;
    SCOPED_TRACE(cluster.title);
    ++proofs;
    SchemaFixture fixture;
    Restore(cluster, fixture.env);
    ASSERT_TRUE(fixture.RunUntil([&] { return fixture.IsSettled(); }));
    EXPECT_EQ(fixture.status().phase(), api::phase::kFailed);
    EXPECT_EQ(fixture.status().unconfirmed_apply().failure(), "division by zero");
    EXPECT_EQ(fixture.status().unconfirmed_apply().target_identity_digest(),
              fixture.status().target().identity_digest());
    EXPECT_EQ(fixture.JobsMade(api::runner_operation::kApply), 0);
  }
  EXPECT_GE(proofs, 4);
}

}  // namespace
}  // namespace lifecycle::testing

// Runs the controllers on what earlier releases have stored, and on what this one stores.

#include <gtest/gtest.h>

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "lifecycle/api/database_identity.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "lifecycle/dispatch/unconfirmed_apply.h"
#include "tests/releases/stored_cluster.h"

namespace lifecycle::testing {
namespace {

constexpr int kPassesMax = 400;

const std::vector<StoredCluster>& StoredClusters() {
  static const std::vector<StoredCluster> clusters = [] {
    std::set<std::filesystem::path> files;
    for (const auto& release : std::filesystem::directory_iterator("tests/releases")) {
      if (release.is_directory()) files.insert(release.path() / "clusters.txt");
    }
    EXPECT_GE(files.size(), 3);
    std::vector<StoredCluster> all;
    for (const std::filesystem::path& file : files)
      std::ranges::move(ReadClusters(file), std::back_inserter(all));
    return all;
  }();
  return clusters;
}

// Calls `test(cluster, manager)` for each stored cluster.
void ForEachCluster(const auto& test) {
  for (const StoredCluster& cluster : StoredClusters()) {
    SCOPED_TRACE(cluster.title);
    UpgradedManager manager(cluster);
    test(cluster, manager);
  }
}

std::string EpochOf(const UpgradedManager& manager) {
  return manager.ReadStatus([](const auto& status) { return status.execution_binding().epoch(); });
}

int CountApplies(const UpgradedManager& manager) {
  return static_cast<int>(std::ranges::count_if(manager.Jobs(), [](const auto& job) {
    return job.second.ends_with(api::runner_operation::kApply);
  }));
}

// Runs passes until the claim has no longer its present Job.
void EndTheClaim(UpgradedManager& manager) {
  const std::string job = manager.Claim().job_name();
  for (int pass = 0; manager.Claim().job_name() == job; ++pass) {
    ASSERT_LT(pass, kPassesMax);
    EXPECT_EQ(manager.Pass(), absl::OkStatus());
  }
}

// Runs passes, and ends each Job as the history's Apply or the reading after it did. Stops at a Job
// that the history lacks, and before the next round of readings.
void FinishTheApply(const StoredCluster& cluster, UpgradedManager& manager) {
  for (int pass = 0; pass < kPassesMax; ++pass) {
    EXPECT_EQ(manager.Pass(), absl::OkStatus());
    const api::ActiveOperation claim = manager.Claim();
    if (claim.type() == api::operation::kResolve) return;
    if (claim.job_uid().empty()) continue;
    const auto frame = cluster.frames->find(manager.Jobs().at(claim.job_name()));
    if (frame == cluster.frames->end()) return;
    manager.EndJob(frame->second);
  }
}

TEST(ReleasesTest, EachStoredObjectIsReadWhole) {
  std::set<std::pair<api::Kind, std::string>> objects;
  for (const StoredCluster& cluster : StoredClusters())
    objects.insert(cluster.objects.begin(), cluster.objects.end());
  for (const auto& [kind, json] : objects) {
    const std::unique_ptr<google::protobuf::Message> object = api::NewMessage(kind);
    ASSERT_EQ(api::FromJson(json, object.get()), absl::OkStatus()) << json;
    ASSERT_EQ(api::ToJson(*object), json);
  }
}

TEST(ReleasesTest, EachStoredFrameKeepsItsDigest) {
  for (const StoredCluster& cluster : StoredClusters()) {
    SCOPED_TRACE(cluster.title);
    for (const auto& [pod, log] : cluster.logs) ASSERT_EQ(api::RenderFrame(FrameIn(log)), log);
  }
}

TEST(ReleasesTest, EachStoredResourceGoesOnInItsEpoch) {
  ForEachCluster([](const StoredCluster& cluster, UpgradedManager& manager) {
    const std::string epoch = EpochOf(manager);
    const auto jobs = manager.Jobs();
    if (cluster.next_phase == "-") {
      EXPECT_EQ(manager.Pass(), absl::OkStatus());
    } else {
      EndTheClaim(manager);
      EXPECT_EQ(manager.Jobs(), jobs);
    }
    EXPECT_EQ(EpochOf(manager), epoch);
  });
}

// A controller rejects a Job that it would now build otherwise, and does not read its frame. So a
// migration is told not to compare, and a schema gets the frame again from its next attempt.
void ReadStoredFrame(UpgradedManager& manager) {
  if (!manager.IsOfSchema()) {
    manager.design.policy.matches_supervised_job = false;
    return EndTheClaim(manager);
  }
  const std::string type = manager.Claim().type();
  const api::FramePayload frame = manager.FrameOfClaim();
  for (int pass = 0; manager.Claim().type() == type; ++pass) {
    ASSERT_LT(pass, kPassesMax);
    manager.EndJob(frame);
    EXPECT_EQ(manager.Pass(), absl::OkStatus());
  }
}

TEST(ReleasesTest, EachStoredFrameMeansWhatItDid) {
  ForEachCluster([](const StoredCluster& cluster, UpgradedManager& manager) {
    if (cluster.next_phase == "-") return;
    ReadStoredFrame(manager);
    EXPECT_EQ(manager.ReadStatus([](const auto& status) { return status.phase(); }),
              cluster.next_phase);
  });
}

TEST(ReleasesTest, AnApplyEndsAndRunsAtMostOnceWhereverTheUpgradeFindsIt) {
  int unmarked = 0;
  int marked = 0;
  ForEachCluster([&](const StoredCluster& cluster, UpgradedManager& manager) {
    const api::ActiveOperation claim = manager.Claim();
    const int before = CountApplies(manager);
    if (claim.type() != api::operation::kApply && before == 0) return;
    FinishTheApply(cluster, manager);
    EXPECT_NE(manager.Claim().type(), api::operation::kApply);
    const bool may_have_run = before > 0 || claim.dispatch_started();
    ++(may_have_run ? marked : unmarked);
    EXPECT_EQ(CountApplies(manager), may_have_run ? before : 1);
  });
  EXPECT_GE(unmarked, 20);
  EXPECT_GE(marked, 100);
}

// Runs passes until a schema's proof is settled, and ends each reading with `frame_of(operation)`.
void FinishTheProof(UpgradedManager& manager, const auto& frame_of) {
  for (int pass = 0; manager.Resource<api::PtahSchema>().status().has_pending_observation();
       ++pass) {
    ASSERT_LT(pass, kPassesMax);
    EXPECT_EQ(manager.Pass(), absl::OkStatus());
    if (!manager.Claim().job_uid().empty())
      manager.EndJob(frame_of(manager.Jobs().at(manager.Claim().job_name())));
  }
}

TEST(ReleasesTest, AFailedApplyIsNeitherForgottenNorRepeated) {
  int proofs = 0;
  ForEachCluster([&](const StoredCluster& cluster, UpgradedManager& manager) {
    if (cluster.history != "schema-fails" || cluster.phase != api::phase::kVerifyingConvergence)
      return;
    ++proofs;
    const auto status = [&] { return manager.Resource<api::PtahSchema>().status(); };
    FinishTheProof(manager,
                   [&](const std::string& operation) { return cluster.frames->at(operation); });
    EXPECT_EQ(status().phase(), api::phase::kFailed);
    EXPECT_EQ(status().unconfirmed_apply().failure(),
              cluster.frames->at(api::runner_operation::kApply).error().message());
    EXPECT_EQ(status().unconfirmed_apply().target_identity_digest(),
              status().target().identity_digest());
    EXPECT_EQ(CountApplies(manager), 1);
  });
  EXPECT_GE(proofs, 6);
}

// Returns the frame of a reading as the present runner reports it: with the database's route.
api::FramePayload WithRoute(api::FramePayload frame) {
  frame.set_target_identity_digest(api::RoutedIdentity(
      {.data = frame.target_identity_digest(), .route = api::DigestOf("a route")}));
  return frame;
}

TEST(ReleasesTest, AProofWithoutARouteIsSettledByReadingsWithOne) {
  int proofs = 0;
  ForEachCluster([&](const StoredCluster& cluster, UpgradedManager& manager) {
    if (cluster.history != "schema-succeeds" || cluster.phase != api::phase::kVerifyingConvergence)
      return;
    ++proofs;
    FinishTheProof(manager, [&](const std::string& operation) {
      return WithRoute(cluster.frames->at(operation));
    });
    EXPECT_EQ(manager.Resource<api::PtahSchema>().status().phase(), api::phase::kInSync);
    EXPECT_EQ(CountApplies(manager), 1);
  });
  EXPECT_GE(proofs, 6);
}

// Returns the frames of the same release's failed Apply, whose proof finds the same work again.
const std::map<std::string, api::FramePayload>& FramesOfAFailure(const StoredCluster& cluster) {
  const std::string file = cluster.title.substr(0, cluster.title.find(':'));
  const auto is_its_failure = [&](const StoredCluster& other) {
    return other.history == "schema-fails" && other.title.starts_with(file);
  };
  return *std::ranges::find_if(StoredClusters(), is_its_failure)->frames;
}

TEST(ReleasesTest, ASuccessWithoutARouteIsNotRepeatedOnceReadingsHaveOne) {
  int proofs = 0;
  ForEachCluster([&](const StoredCluster& cluster, UpgradedManager& manager) {
    const auto status = [&] { return manager.Resource<api::PtahSchema>().status(); };
    if (cluster.history != "schema-succeeds" || !status().has_pending_observation() ||
        !status().unconfirmed_apply().succeeded() || status().has_active_operation()) {
      return;
    }
    ++proofs;
    FinishTheProof(manager, [&](const std::string& operation) {
      return WithRoute(FramesOfAFailure(cluster).at(operation));
    });
    const api::FramePayload planned =
        WithRoute(FramesOfAFailure(cluster).at(api::runner_operation::kPlan));
    EXPECT_EQ(status().plan().target_identity_digest(), planned.target_identity_digest());
    EXPECT_TRUE(dispatch::WouldRepeatApply(status()));
  });
  EXPECT_GE(proofs, 2);
}

}  // namespace
}  // namespace lifecycle::testing

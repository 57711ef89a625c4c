#include "sim/users/external_edits.h"

#include <memory>

#include "gtest/gtest.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

constexpr char kJob[] = "apply";

// A migration whose claim reserves the test's Job name.
struct Claimed : ActorWorld {
  Claimed() {
    auto migration = std::make_shared<api::PtahMigration>();
    migration->mutable_metadata()->set_namespace_("test");
    migration->mutable_metadata()->set_name("m");
    Add(migration);
    Claim("");
    TestJob none;
    OperationTruth& operation = world.truth.operations.Edit(none.operation_id);
    operation.id = none.operation_id;
    operation.resource = {api::Kind::kPtahMigration, "test", "m"};
    operation.mutating = true;
    operation.job_names = {kJob};
  }

  void Claim(const std::string& job_uid) {
    auto next = std::make_shared<api::PtahMigration>(*world.Get<api::PtahMigration>("test", "m"));
    api::ActiveOperation& claim = *next->mutable_status()->mutable_active_operation();
    claim.set_id(TestJob().operation_id);
    claim.set_job_name(kJob);
    claim.set_job_uid(job_uid);
    ASSERT_TRUE(Update(server, world, "test", next, api::Subresource::kStatus).status.ok());
  }
  bool Offers(Act act) {
    world.person.Edit(act) = 1;
    return Find(act).has_value();
  }
  void Do(Act act) {
    world.person.Edit(act) = 1;
    Take(act);
  }
};

TEST(ExternalEditTest, ResumesAJobWithoutAnOwnerButNotOneWithoutAnExecutor) {
  Claimed unowned;
  unowned.AddJob();
  ASSERT_TRUE(unowned.TheJob()->metadata().owner_references().empty());
  unowned.Do(Act::kSuspendJob);
  unowned.Do(Act::kResumeJob);
  EXPECT_FALSE(unowned.TheJob()->spec().suspend());

  Claimed squatted;
  squatted.Do(Act::kSquatJob);
  EXPECT_FALSE(squatted.Offers(Act::kResumeJob));
}

TEST(ExternalEditTest, SquattingJobIsUnownedAndNeverRuns) {
  Claimed at;
  EXPECT_EQ(at.Find(Act::kSquatJob), std::nullopt) << "not in the budget";
  at.Do(Act::kSquatJob);
  ASSERT_NE(at.TheJob(), nullptr);
  EXPECT_EQ(at.TheJob()->metadata().name(), kJob);
  EXPECT_TRUE(at.TheJob()->metadata().owner_references().empty());
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
  EXPECT_FALSE(at.Offers(Act::kSquatJob));
  EXPECT_EQ(at.TheOperation().created, Count::kNone) << "the manager made no Job";
  EXPECT_TRUE(at.TheOperation().job_uids.empty());
}

TEST(ExternalEditTest, AReplacementIsTheSameButForItsUidAndCanRun) {
  Claimed at;
  at.AddJob();
  const api::Job before = *at.TheJob();
  EXPECT_FALSE(at.Offers(Act::kReplaceJob)) << "no UID is recorded";
  at.Claim(before.metadata().uid());
  at.Do(Act::kReplaceJob);
  const api::Job& after = *at.TheJob();
  EXPECT_NE(after.metadata().uid(), before.metadata().uid());
  EXPECT_EQ(after.spec().template_().metadata().labels().at(api::label::kControllerUid),
            after.metadata().uid());
  EXPECT_EQ(after.spec().template_().spec().containers_size(),
            before.spec().template_().spec().containers_size());
  EXPECT_EQ(at.TheOperation().created, Count::kOne) << "the manager made one";
  EXPECT_EQ(at.TheOperation().job_uids.size(), 2u);
  EXPECT_TRUE(at.TheOperation().disturbed);
  EXPECT_FALSE(CanRun(at.world, at.TheOperation())) << "admission must refuse its Pod";
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.world.runs.size(), 1u);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation())) << "this world has no webhook";
}

TEST(ExternalEditTest, AJobWhoseCopyIsInvalidStaysDeleted) {
  Claimed at;
  at.AddJob();
  at.Claim(at.TheJob()->metadata().uid());
  auto manual = std::make_shared<api::Job>(*at.TheJob());
  manual->mutable_spec()->set_manual_selector(true);
  ASSERT_TRUE(Update(at.server, at.world, "test", manual, api::Subresource::kMain).status.ok());
  at.Do(Act::kReplaceJob);
  EXPECT_EQ(at.TheJob(), nullptr);
}

TEST(ExternalEditTest, JobKeepsRunningAfterMetadataEdits) {
  Claimed at;
  at.AddJob();
  auto owned = std::make_shared<api::Job>(*at.TheJob());
  owned->mutable_metadata()->add_owner_references()->set_name("m");
  owned->mutable_metadata()->mutable_owner_references(0)->set_uid(
      at.world.Get<api::PtahMigration>("test", "m")->metadata().uid());
  owned->mutable_metadata()->mutable_owner_references(0)->set_kind("PtahMigration");
  owned->mutable_metadata()->mutable_owner_references(0)->set_api_version(api::kGroupVersion);
  ASSERT_TRUE(Update(at.server, at.world, "test", owned, api::Subresource::kMain).status.ok());
  const std::string uid = at.TheJob()->metadata().uid();
  at.Do(Act::kDisownJob);
  EXPECT_TRUE(at.TheJob()->metadata().owner_references().empty());
  EXPECT_FALSE(at.Offers(Act::kDisownJob));
  at.Do(Act::kAnnotateJob);
  EXPECT_EQ(at.TheJob()->metadata().annotations().size(), 1u);
  EXPECT_FALSE(at.Offers(Act::kAnnotateJob));
  EXPECT_EQ(at.TheJob()->metadata().uid(), uid);
  EXPECT_TRUE(at.Find(StepKind::kStartPod).has_value());
}

TEST(ExternalEditTest, StripsThePodsSnapshotAnnotation) {
  Claimed at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  EXPECT_FALSE(at.Offers(Act::kStripPod)) << "it has none";
  auto pod = std::make_shared<api::Pod>(*at.ThePod());
  (*pod->mutable_metadata()->mutable_annotations())[api::annotation::kAdmissionSnapshotDigest] =
      "d";
  ASSERT_TRUE(Update(at.server, at.world, "test", pod, api::Subresource::kMain).status.ok());
  at.Do(Act::kStripPod);
  EXPECT_TRUE(at.ThePod()->metadata().annotations().empty());
}

// If the planted Pod comes first, the Job never creates its own.
TEST(ExternalEditTest, APlantedPodTakesThePlaceOfTheJobsAndFailsAtItsDeadline) {
  Claimed at;
  at.AddJob();
  at.Do(Act::kPlantPod);
  EXPECT_TRUE(ControlledBy(at.ThePod()->metadata(), at.TheJob()->metadata().uid()));
  EXPECT_FALSE(at.Offers(Act::kPlantPod));
  EXPECT_FALSE(at.Find(StepKind::kStartPod).has_value());
  while (!at.Find(FinishJobStep::kDeadline).has_value()) {
    at.Take(StepKind::kAdvanceClock);
  }
  at.Take(FinishJobStep::kDeadline);
  EXPECT_TRUE(IsFinished(*at.TheJob(), nullptr));
  EXPECT_EQ(at.TheJob()->status().failed(), 1);
}

TEST(ExternalEditTest, ExtraPlantedPodIsCountedAndCleanedUp) {
  Claimed at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Do(Act::kPlantPod);
  at.Take(RunStep::kFinish);
  at.Take(StepKind::kFinishJob);
  EXPECT_EQ(at.TheJob()->status().succeeded(), 1);
  EXPECT_EQ(at.TheJob()->status().failed(), 1);
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kSucceeded) << "one is left";
}

}  // namespace
}  // namespace sim

#include "sim/actors.h"

#include <memory>
#include <set>

#include "gtest/gtest.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/names.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

TestJob Second() {
  TestJob job;
  job.name = "second";
  job.operation = api::runner_operation::kResolve;
  job.operation_id = api::DigestOf("second");
  return job;
}

base::Hash128 KeyOf(const World& world) { return StateKey(world, {}); }

TEST(ActorsTest, EmptyWorldHasNoSteps) {
  ActorWorld at;
  EXPECT_TRUE(at.Offer().empty());
}

TEST(ActorsTest, OffersTheSameStepsInTheSameOrderEveryTime) {
  ActorWorld at;
  at.AddJob();
  at.AddJob(Second());
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(at.Offer(), at.Offer());
}

TEST(ActorsTest, LabelsAreUnique) {
  ActorWorld at;
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.AddJob();
  at.AddJob(Second());
  at.Take(StepKind::kStartPod);
  at.Take(StepKind::kStartPod);
  std::set<std::string> labels;
  for (const WorldStep& step : at.Offer()) {
    EXPECT_TRUE(labels.insert(step.label).second) << step.label;
  }
}

TEST(ActorsTest, OffersEveryInterruptionOfARun) {
  ActorWorld at({.late_clock = false});
  at.UseMigration({{.statements = 2}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  std::set<std::string> offered;
  for (const WorldStep& step : at.Offer()) {
    const int32_t statements = step.kind() == StepKind::kRun ? step.As<RunStep>().statements
                                                             : step.As<KillPodStep>().statements;
    offered.insert(StepName(step) + " " + std::to_string(statements) + " " +
                   std::to_string(step.cost));
  }
  // The dirty row and the record are statements too.
  std::set<std::string> expected = {"finish 4 0", "hard 4 1", "unsummarized 4 1"};
  for (const std::string kind : {"pause", "hard", "grace", "orphan-statement"}) {
    for (const char* sent : {" 0 1", " 1 1", " 2 1", " 3 1"}) expected.insert(kind + sent);
  }
  EXPECT_EQ(offered, expected);
}

TEST(ActorsTest, OffersNoFaultThatTheScenarioForbids) {
  ActorWorld at({.kills = false, .lose_logs = false, .late_clock = false, .slow_runs = false});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  for (const WorldStep& step : at.Offer()) EXPECT_EQ(step.cost, 0) << step.label;
}

TEST(ActorsTest, KillsOnlyTheFirstReadOnlyAttempt) {
  ActorWorld at;
  at.AddJob(Second());
  at.Take(StepKind::kStartPod);
  EXPECT_TRUE(at.Find(StepKind::kKillPod).has_value());
  at.world.truth.operations.Edit(Second().operation_id).repeated = true;
  EXPECT_FALSE(at.Find(StepKind::kKillPod).has_value());
}

TEST(ActorsTest, IndependentStepsCommute) {
  ActorWorld at;
  at.AddJob();
  at.AddJob(Second());
  const std::vector<WorldStep> steps = at.Offer();
  ASSERT_EQ(steps[0].kind(), StepKind::kStartPod);
  ASSERT_EQ(steps[1].kind(), StepKind::kStartPod);
  const World before = at.world;

  at.Take(steps[0]);
  at.Take(steps[1]);
  const base::Hash128 one_order = KeyOf(at.world);
  at.world = before;
  at.Take(steps[1]);
  at.Take(steps[0]);
  EXPECT_EQ(KeyOf(at.world), one_order);
}

TEST(ActorsTest, StepsDoNotAffectCopies) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  const World before = at.world;
  const base::Hash128 key = KeyOf(before);
  at.Take(KillPodStep{KillPodStep::kHard, 1});
  EXPECT_EQ(KeyOf(before), key);
  EXPECT_NE(KeyOf(at.world), key);
}

TEST(DeliveryTest, InFlightCreateIsStoredOrDropped) {
  for (const bool stored : {true, false}) {
    ActorWorld at;
    api::Request create;
    create.verb = api::Verb::kCreate;
    auto job = std::make_shared<api::Job>();
    job->mutable_metadata()->set_namespace_("test");
    job->mutable_metadata()->set_name("late");
    create.key = api::KeyOf(*job);
    create.body = job;
    OperationTruth& operation = at.world.truth.operations.Edit("o");
    operation.id = "o";
    operation.mutating = true;
    operation.resource.namespace_ = "test";
    operation.job_names = {"late"};
    at.world.in_flight = {{.request = create, .admitted = true, .sender_gone = true}};
    CountInFlightCreates(at.world);
    ASSERT_EQ(at.world.truth.operations.Get("o")->creates_in_flight, Count::kOne);

    at.Take(stored ? DeliverStep::kStore : DeliverStep::kDrop);
    EXPECT_EQ(at.TheJob() != nullptr, stored);
    EXPECT_TRUE(at.world.in_flight.empty());
    EXPECT_EQ(at.world.truth.operations.Get("o")->creates_in_flight, Count::kNone);
    EXPECT_EQ(at.world.truth.operations.Get("o")->created, stored ? Count::kOne : Count::kNone);
  }
}

}  // namespace
}  // namespace sim

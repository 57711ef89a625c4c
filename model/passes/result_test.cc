#include "model/passes/result.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "model/passes/check_context.h"
#include "model/search/workbench.h"

namespace model {
namespace {

class ResultTest : public testing::TestWithParam<const char*> {
 protected:
  // Runs without faults until the executor of the Apply has ended.
  void SetUp() override {
    const auto scenario = LoadNamedScenario("scenarios", GetParam());
    ASSERT_TRUE(scenario.ok()) << scenario.status();
    auto bench = Workbench::Make(*scenario, {});
    ASSERT_TRUE(bench.ok()) << bench.status();
    bench_ = *std::move(bench);
    world_ = bench_->initial();
    while (world_.runs.empty() || !HasStopped(*PodsOf(world_, world_.runs[0]->job_uid).at(0))) {
      std::vector<OperatorSystem::Step> steps;
      bench_->system().Steps(world_, steps);
      std::erase_if(steps, [](const auto& step) { return !step.traits.recovers; });
      ASSERT_FALSE(steps.empty());
      world_ = steps[0].pass ? bench_->runner().Run(world_, steps[0].id)
                             : bench_->system().TakeUnchecked(world_, *steps[0].world);
    }
    job_uid_ = world_.runs[0]->job_uid;
  }

  // Removes whatever may hold a result, without telling the ground truth.
  void HideTheResult() {
    world_.logs = {};
    std::erase_if(world_.objects, [](const sim::Entry& entry) {
      return lifecycle::api::TraitsOf(entry.object->key.kind).is_optional;
    });
  }

  std::unique_ptr<Workbench> bench_;
  sim::World world_;
  std::string job_uid_;
};

TEST_P(ResultTest, ADeliveredResultIsFoundAndCanBeReplaced) {
  EXPECT_EQ(ResultOf(world_, job_uid_).state, Result::State::kReadable);
  EXPECT_TRUE(FrameOf(world_, world_.truth.operations.Get(world_.runs[0]->operation_id)));
  EXPECT_EQ(ResultOf(world_, "another").state, Result::State::kAbsent);
  const sim::World changed = WithResult(world_, job_uid_, "other", bench_->server().interner());
  EXPECT_EQ(ResultOf(changed, job_uid_).text, "other");
}

TEST_P(ResultTest, AResultThatCannotBeFoundAbortsUnlessItsLossIsRecorded) {
  HideTheResult();
  EXPECT_DEATH(ResultOf(world_, job_uid_), "a result that the checks cannot find");
  sim::NoteResultLoss(world_, world_.runs[0]->pod_uid);
  EXPECT_FALSE(ResultOf(world_, job_uid_).text.has_value());
}

INSTANTIATE_TEST_SUITE_P(Transports, ResultTest,
                         testing::Values("schema-always", "migration-always", "migration-upload"));

}  // namespace
}  // namespace model

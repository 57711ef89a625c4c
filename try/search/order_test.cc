#include "try/search/order.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"

namespace try_ {
namespace order_test {

using ::testing::ElementsAre;

RatedRun At(const char* action, int32_t step, const char* call_site, Risk risk = Risk::kLow) {
  return {.kind = {RankOf(action)}, .step = step, .call_site = call_site, .risk = risk};
}

// Returns "ACTION STEP CALL_SITE" for each of the first runs.
std::vector<std::string> First(size_t count, const std::vector<RatedPlan>& plans) {
  std::vector<std::string> texts;
  for (const RunIndex& index : ExecutionOrder(plans, count)) {
    const RatedRun& run = plans[index.plan][index.run];
    texts.push_back(
        absl::StrCat(kFaultActions[run.kind.rank]->name, " ", *run.step, " ", run.call_site));
  }
  return texts;
}

TEST(ExecutionOrderTest, EachKindRunsOnceAndThenProductiveKindsMoreOften) {
  const RatedPlan plan = {At("lost-node", 0, "x"), At("lost-node", 0, "y"), At("crash", 0, "a"),
                          At("crash", 0, "b"), At("crash", 0, "c")};
  EXPECT_THAT(First(9, {plan}),
              ElementsAre("crash 0 a", "lost-node 0 x", "crash 0 b", "crash 0 c", "lost-node 0 y"));
}

TEST(ExecutionOrderTest, EachCellOfThePodTableRunsBeforeAnyKindRunsAgain) {
  const auto failure = [](const Trigger& trigger, const char* label) {
    const RunRequest run = {.faults = {kFailedPod.At(trigger)}};
    return RatedRun{.kind = KindOf(run), .step = 0, .call_site = label};
  };
  const RatedPlan plan = {At("stale-state", 0, "a"), At("stale-state", 0, "b"),
                          failure(WhileIdle(0), "idle"), failure(AtRestart(), "down")};
  EXPECT_THAT(First(4, {plan}), ElementsAre("stale-state 0 a", "failed-pod 0 idle",
                                            "failed-pod 0 down", "stale-state 0 b"));
}

TEST(ExecutionOrderTest, EachKindOfChildIsDeletedBeforeAnyKindRunsAgain) {
  const auto deletion = [](const char* object, const char* call_site) {
    RatedRun run = At("deleted-child", 0, call_site);
    run.object = object;
    return run;
  };
  const RatedPlan plan = {At("crash", 0, "a"), At("crash", 0, "b"), deletion("/Secret", "c"),
                          deletion("/Secret", "d"), deletion("/Service", "e")};
  EXPECT_THAT(First(4, {plan}),
              ElementsAre("crash 0 a", "deleted-child 0 c", "deleted-child 0 e", "crash 0 b"));
}

TEST(ExecutionOrderTest, ARejectionReachesASecondStepBeforeOtherKindsRunAgain) {
  const RatedPlan plan = {At("stale-state", 0, "a"), At("stale-state", 0, "b"),
                          At("rejected-write", 0, "c"), At("rejected-write", 1, "d")};
  EXPECT_THAT(First(3, {plan}),
              ElementsAre("stale-state 0 a", "rejected-write 1 d", "rejected-write 0 c"));
}

TEST(ExecutionOrderTest, TakesStepsInTurn) {
  const RatedPlan plan = {At("crash", 0, "a", Risk::kHigh), At("crash", 0, "b", Risk::kHigh),
                          At("crash", 1, "c"), At("crash", 2, "d")};
  EXPECT_THAT(First(3, {plan}), ElementsAre("crash 0 a", "crash 1 c", "crash 2 d"));
}

TEST(ExecutionOrderTest, ARiskyCallSiteIsFirstButDoesNotTakeAllRuns) {
  RatedPlan plan;
  for (const char* action : {"crash", "lost-response", "lost-request"}) {
    plan.push_back(At(action, 0, "status"));
    plan.push_back(At(action, 0, "certificate", Risk::kHigh));
  }
  EXPECT_THAT(First(3, {plan}), ElementsAre("crash 0 certificate", "lost-response 0 certificate",
                                            "lost-request 0 status"));
}

TEST(ExecutionOrderTest, WorkloadsDoNotRepeatEachOthersFirstRuns) {
  const RatedPlan plan = {At("crash", 0, "a", Risk::kHigh), At("crash", 0, "b"),
                          At("lost-node", 0, "x")};
  EXPECT_THAT(First(3, {plan, plan, plan}), ElementsAre("crash 0 a", "lost-node 0 x", "crash 0 b"));
}

TEST(ExecutionOrderTest, EachWorkloadGetsARun) {
  const RatedPlan large = {At("crash", 0, "a"), At("lost-request", 0, "a")};
  EXPECT_THAT(First(2, {large, {}, {At("crash", 0, "b")}}), ElementsAre("crash 0 a", "crash 0 b"));
}

}  // namespace order_test
}  // namespace try_

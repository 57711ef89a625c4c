#include "try/faults/pod_table.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "try/faults/actions.h"

namespace try_::pod_table_test {
namespace {

TEST(PodTableTest, EachCellHasEitherActionsOrAReason) {
  std::map<PodCell, std::set<bool>> has_action;
  for (const PodTableRow& row : PodTable()) {
    has_action[row.cell].insert(row.action != nullptr);
    EXPECT_NE(row.action != nullptr, row.why_empty != nullptr)
        << "row " << &row - PodTable().data();
  }
  EXPECT_THAT(has_action, testing::SizeIs(4 * 4));
  EXPECT_THAT(has_action, testing::Each(testing::Pair(testing::_, testing::SizeIs(1))));
}

TEST(PodTableTest, TheActionOfEachRowPlansAtItsMoment) {
  for (const PodTableRow& row : PodTable()) {
    if (row.action == nullptr) continue;
    EXPECT_NE(row.action->plan, nullptr) << row.action->name;
    EXPECT_EQ(row.plan_at_stop != nullptr, row.moment == Trigger::AT_RESTART) << row.action->name;
    EXPECT_NE(row.plan_at_stop != nullptr, row.plan != nullptr) << row.action->name;
  }
}

TEST(PodTableTest, TheMomentChoosesTheCell) {
  EXPECT_EQ(PodCellOf(kFailedPod.At(AtRestart())).value().when, PodMoment::kWhileDown);
  EXPECT_EQ(PodCellOf(kFailedPod.At(WhileIdle(0))).value().when, PodMoment::kWhileIdle);
  EXPECT_EQ(PodCellOf(kFailedPod.At(BeforeStep(1))).value().when, PodMoment::kAtStep);
}

TEST(PodTableTest, ARolloutThatNamesAPodKeepsItFromStarting) {
  Fault fault = kBrokenRollout.At(WhileIdle(0));
  EXPECT_EQ(PodCellOf(fault).value().what, PodFailure::kUnready);
  fault.set_pod("shop/db-0");
  EXPECT_EQ(PodCellOf(fault).value().what, PodFailure::kNeverStarts);
}

TEST(PodTableTest, AnEvictionDuringAnInitContainerHasItsOwnCell) {
  Fault fault = kEvictedPod.At(BeforeStep(0));
  EXPECT_EQ(PodCellOf(fault).value().when, PodMoment::kAtStep);
  fault.set_container("prepare");
  EXPECT_EQ(PodCellOf(fault).value().when, PodMoment::kAfterCreation);
}

TEST(PodTableTest, ADeletedChildIsInTheTableOnlyIfItIsANewPod) {
  WriteTarget write;
  write.set_verb("create");
  write.set_kind("Pod");
  EXPECT_EQ(PodCellOf(kDeletedChild.At(AfterWrite(write))).value().when, PodMoment::kAfterCreation);
  write.set_kind("Service");
  EXPECT_EQ(PodCellOf(kDeletedChild.At(AfterWrite(write))), std::nullopt);
}

}  // namespace
}  // namespace try_::pod_table_test

#include "live/cause.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

namespace live {
namespace {

using What = Difference::What;

Ending After(uint32_t place, Differences differences, Harm::Kind harm = Harm::Kind::kNone) {
  const auto past = std::make_shared<const Past>(
      Past{.before = nullptr, .entry = {}, .harm = {.what = harm}, .write = "", .place = place});
  return {.past = past, .request = {}, .faults = 1, .differences = std::move(differences)};
}

const Difference kSet = {.what = What::kMissing, .object = "StatefulSet a"};
const Difference kPod = {.what = What::kMissing, .object = "Pod a-0", .owner = "StatefulSet a"};
const Difference kStatus = {.what = What::kField, .object = "Task a", .field = "status.phase"};
const Difference kLeft = {.what = What::kLeftOver, .object = "Job a-*2"};
const Difference kLeftToo = {.what = What::kLeftOver, .object = "Job a-*3"};

TEST(CauseTest, LeavesOutWhatFollowsFromSomethingElse) {
  const Differences roots = Roots({kStatus, kPod, kSet});
  ASSERT_EQ(roots.size(), 1u);
  EXPECT_EQ(roots[0].object, "StatefulSet a");
  EXPECT_EQ(Roots({kStatus}).size(), 1u);
  EXPECT_EQ(Roots({kLeft, kLeftToo}).size(), 1u);
}

TEST(CauseTest, IsToldOnceHoweverOneGetsThere) {
  const std::vector<Ending> endings = {
      After(1, {}),
      After(2, {kSet}, Harm::Kind::kLostAnswer),
      After(4, {kSet, kPod, kStatus}),
      After(3, {kSet}),
      After(5, {kLeft}),
      After(6, {kLeft, kSet}),
  };
  const std::vector<Cause> causes = GroupByCause(endings);
  ASSERT_EQ(causes.size(), 2u);
  EXPECT_EQ(causes[0].ways, (std::vector<size_t>{3, 2, 5, 1}));
  EXPECT_EQ(causes[1].ways, (std::vector<size_t>{4, 5}));
}

TEST(CauseTest, IsNoFaultIfItShowsWhenNothingGoesWrongAsWell) {
  Ending killed = After(1, {kSet});
  const auto past = std::make_shared<Past>(*killed.past);
  past->entry.crash_point.ordinal = 1;
  killed.past = past;
  EXPECT_TRUE(GroupByCause({killed})[0].IsFault());
  const std::vector<Cause> causes = GroupByCause({killed, After(0, {kSet})});
  ASSERT_EQ(causes.size(), 1u);
  EXPECT_FALSE(causes[0].IsFault());
}

}  // namespace
}  // namespace live

#include "try/search/order.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace try_ {
namespace order_test {

using enum Risk;

TEST(ExecutionOrderTest, CoversEachKindAndThenFollowsTheRisk) {
  const RunKind crash = {0}, stale = {1}, race = {2};
  const std::vector<RatedRun> runs = {{race, kLow},      {crash, kLow},  {crash, kHigh},
                                      {crash, kHigh},    {crash, kHigh}, {stale, kHighest},
                                      {stale, kHighest}, {stale, kHigh}};
  EXPECT_THAT(ExecutionOrder(runs), testing::ElementsAre(2, 5, 0, 6, 7, 3, 4, 1));
}

}  // namespace order_test
}  // namespace try_

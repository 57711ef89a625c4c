#include "try/search/order.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <vector>

namespace try_ {
namespace order_test {

using enum Fault::Kind;
using enum Risk;

TEST(ExecutionOrderTest, CoversEachKindAndThenFollowsTheRisk) {
  const std::vector<RatedRun> runs = {
      {kRace, kLow},  {kNone, kLow},           {kNone, kHigh},          {kNone, kHigh},
      {kNone, kHigh}, {kStaleState, kHighest}, {kStaleState, kHighest}, {kStaleState, kHigh}};
  EXPECT_THAT(ExecutionOrder(runs), testing::ElementsAre(2, 5, 0, 6, 7, 3, 4, 1));
}

}  // namespace order_test
}  // namespace try_

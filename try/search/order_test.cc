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
  EXPECT_THAT(ExecutionOrder(runs, std::nullopt), testing::ElementsAre(2, 5, 0, 6, 7, 3, 4, 1));
}

TEST(ExecutionOrderTest, ASeedFavoursRiskyRunsButCanDrawAny) {
  const std::vector<RatedRun> runs = {{kNone, kLow}, {kNone, kMedium}, {kRace, kLow}};
  int low_first = 0;
  for (uint64_t seed = 0; seed < 400; ++seed) {
    const std::vector<size_t> order = ExecutionOrder(runs, seed);
    EXPECT_EQ(order[1], 2u);
    if (order[0] == 0) ++low_first;
  }
  EXPECT_NEAR(low_first, 400 / 8, 20);
}

}  // namespace order_test
}  // namespace try_

#include "model/search/swarm/pairs.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "model/scenarios/scenario.h"

namespace model {
namespace {

TEST(PairsTest, EveryPairIsAValidScenario) {
  for (const PairScenario& pair : AllPairs())
    ASSERT_EQ(ParseScenario(pair.text, pair.name).status(), absl::OkStatus()) << pair.text;
}

TEST(PairsTest, ConsecutivePartsHaveEveryPair) {
  constexpr size_t kCount = 1000;
  constexpr uint64_t kFirstPart = 20'823;
  const size_t total = AllPairs().size();
  std::set<std::string> names;
  for (uint64_t part = 0; part * kCount < total; ++part) {
    for (const PairScenario& pair : PartOfPairs(kFirstPart + part, kCount)) names.insert(pair.name);
  }
  EXPECT_EQ(names.size(), total);
  EXPECT_TRUE(names.contains("schema-kill_pods-move-policy"));
}

}  // namespace
}  // namespace model

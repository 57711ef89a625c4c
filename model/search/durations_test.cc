#include "model/search/durations.h"

#include <gtest/gtest.h>

#include <string>

namespace model {
namespace {

bool IsExplained(const std::string& prompt, const std::string& delayed, const std::string& actual,
                 int64_t delays) {
  const auto facts = [](const std::string& value) {
    return std::set<StoredFact>{
        {.kind = StoredFact::Kind::kHasValue, .place = {"migration/a", "note"}, .value = value}};
  };
  return !PlacesWithinDelays({facts(prompt), facts(delayed), facts(actual)}, delays).empty();
}

TEST(DurationsTest, ADurationMayGrowByTheDelayInAnyUnit) {
  EXPECT_TRUE(IsExplained("took 0 ms", "took 1000 ms", "took 55000 ms", 55));
  EXPECT_TRUE(IsExplained("took 0.", "took 1s.", "took 2m0s.", 120));
  EXPECT_TRUE(IsExplained("59s", "1m", "1h0m1.5s", 3600));
}

TEST(DurationsTest, NothingElseMayDiffer) {
  EXPECT_FALSE(IsExplained("took 0", "took 1s", "took 2m1s", 120));
  EXPECT_FALSE(IsExplained("3 files in 0s", "3 files in 1s", "2 files in 5s", 5));
  EXPECT_FALSE(IsExplained("took 0s", "took 1s", "running", 5));
  EXPECT_FALSE(IsExplained("waits 5s", "waits 5s", "waits 6s", 5));
}

}  // namespace
}  // namespace model

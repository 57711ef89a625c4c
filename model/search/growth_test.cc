#include "model/search/growth.h"

#include <string>
#include <vector>

#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "gtest/gtest.h"

namespace model {
namespace {

// Each letter of `run` is a step. Returns "ROUND x ROUNDS".
std::string LoopOfLetters(const std::string& run) {
  const std::vector<std::string> steps = absl::StrSplit(run, absl::ByLength(1));
  const std::optional<RepeatedSteps> loop = LongestRepetition(steps);
  return loop ? absl::StrJoin(loop->steps, "") + " x " + std::to_string(loop->rounds) : "none";
}

TEST(GrowthTest, FindsTheShortestRoundOfTheLongestRepetition) {
  EXPECT_EQ(LoopOfLetters("xyppsrppsrppsrppsrpz"), "ppsr x 4");
  EXPECT_EQ(LoopOfLetters("ababababab-cdecdecdecde"), "cde x 4");
}

TEST(GrowthTest, AnOrdinaryRunHasNoLoop) {
  EXPECT_EQ(LoopOfLetters("ppppsrfppppabcppppxyz"), "none");
  EXPECT_EQ(LoopOfLetters("abcdefghijklabcdefghijk"), "none");
  EXPECT_EQ(LoopOfLetters("p"), "none");
}

}  // namespace
}  // namespace model

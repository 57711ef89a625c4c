#include "base/hash.h"

#include <set>
#include <string>

#include "gtest/gtest.h"

namespace base {
namespace {

TEST(HasherTest, EmptyInputMatchesTheXxh3TestVector) {
  EXPECT_EQ(Hasher().Finish(), (Hash128{0x99aa06d3014798d8, 0x6001c324468d497f}));
}

TEST(HasherTest, StringBoundariesAndTrailingZerosMatter) {
  EXPECT_NE(Hasher().Text("ab").Text("c").Finish(), Hasher().Text("a").Text("bc").Finish());
  EXPECT_NE(Hasher().Text("a").Finish(), Hasher().Text(std::string("a\0", 2)).Finish());
}

TEST(HasherTest, EveryByteOfALongStringMatters) {
  constexpr size_t kBytes = 2051;
  std::set<Hash128> hashes = {Hasher().Text(std::string(kBytes, 'a')).Finish()};
  for (size_t i = 0; i < kBytes; ++i) {
    hashes.insert(Hasher().Text(std::string(kBytes, 'a').replace(i, 1, "b")).Finish());
  }
  EXPECT_EQ(hashes.size(), kBytes + 1);
}

}  // namespace
}  // namespace base

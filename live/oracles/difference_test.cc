#include "live/difference.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace live {
namespace {

using What = Difference::What;

World WorldWith(const std::string& task) {
  World world;
  world.objects["Task default/a"] = task;
  return world;
}

TEST(DifferenceTest, WhatIsOutsideIsComparedByItsFirstOtherLine) {
  World expected;
  World found;
  EXPECT_TRUE(Compare(expected, found).empty());
  expected.outside = "users\norders";
  found.outside = "users\ninvoices";
  const Differences differences = Compare(expected, found);
  ASSERT_EQ(differences.size(), 1u);
  EXPECT_EQ(differences[0].what, What::kOutside);
  EXPECT_EQ(Say(differences[0]), "is \"invoices\"; it should be \"orders\"");
}

TEST(DifferenceTest, ListsWithoutNamesDifferByTheirLength) {
  const Differences differences =
      Compare(WorldWith(R"({"spec":{"args":["a"]}})"), WorldWith(R"({"spec":{"args":["a","b"]}})"));
  ASSERT_EQ(differences.size(), 1u);
  EXPECT_EQ(differences[0].field, "spec.args");
}

TEST(DifferenceTest, AnAvailableStatusOfAnOlderSpecIsOutdatedAsAReadyOneIs) {
  for (const auto& [type, outdated] :
       {std::pair("Ready", true), std::pair("Available", true), std::pair("Progressing", false)}) {
    const std::string status =
        absl::StrCat(R"({"status":{"observedGeneration":"outdated","conditions":[{"type":")", type,
                     R"(","status":"True"}]}})");
    EXPECT_EQ(!Unfinished(WorldWith(status)).empty(), outdated) << type;
  }
}

TEST(DifferenceTest, NamesMayBeRandomBehindADot) {
  World one;
  World other;
  one.objects["Lease default/lock.x7f2q"] = "{}";
  other.objects["Lease default/lock.b81kd"] = "{}";
  EXPECT_EQ(Learn(one, other, Learnt::kAllFields, {}).names,
            std::set<std::string>{"Lease default/lock."});
}

}  // namespace
}  // namespace live

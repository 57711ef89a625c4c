#include "live/oracles/difference.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"

namespace live {
namespace {

using Kind = Difference::Kind;

Snapshot SnapshotWith(const std::string& task) {
  Snapshot snapshot;
  snapshot.objects["Task default/a"] = task;
  return snapshot;
}

TEST(DifferenceTest, ReportsFirstDifferingLineOfExternalState) {
  Snapshot expected;
  Snapshot found;
  EXPECT_TRUE(Compare(expected, found).empty());
  expected.external = "users\norders";
  found.external = "users\ninvoices";
  const Differences differences = Compare(expected, found);
  ASSERT_EQ(differences.size(), 1u);
  EXPECT_EQ(differences[0].kind, Kind::kExternal);
  EXPECT_EQ(Describe(differences[0]), "is \"invoices\"; it should be \"orders\"");
}

TEST(DifferenceTest, ListsWithoutNamesDifferByTheirLength) {
  const Differences differences = Compare(SnapshotWith(R"({"spec":{"args":["a"]}})"),
                                          SnapshotWith(R"({"spec":{"args":["a","b"]}})"));
  ASSERT_EQ(differences.size(), 1u);
  EXPECT_EQ(differences[0].field, "spec.args");
}

TEST(DifferenceTest, OnlyReadyOrAvailableStatusCanBeOutdated) {
  for (const auto& [type, outdated] :
       {std::pair("Ready", true), std::pair("Available", true), std::pair("Progressing", false)}) {
    const std::string status =
        absl::StrCat(R"({"status":{"observedGeneration":"outdated","conditions":[{"type":")", type,
                     R"(","status":"True"}]}})");
    EXPECT_EQ(!CheckEndState(SnapshotWith(status)).empty(), outdated) << type;
  }
}

TEST(DifferenceTest, MasksRandomSuffixAfterDot) {
  Snapshot one;
  Snapshot other;
  one.objects["Lease default/lock.x7f2q"] = "{}";
  other.objects["Lease default/lock.b81kd"] = "{}";
  EXPECT_EQ(LearnMask(one, other, MaskScope::kAllFields, {}).names,
            std::set<std::string>{"Lease default/lock."});
}

}  // namespace
}  // namespace live

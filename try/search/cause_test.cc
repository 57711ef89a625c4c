#include "try/search/cause.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace try_ {
namespace {

using Kind = Difference::Kind;

RunResult After(uint32_t position, Differences differences,
                Fault::Kind fault = Fault::Kind::kNone) {
  History history = {{.request = {.snapshot = "", .fault = {.kind = fault}},
                      .writes = position,
                      .crashed = position > 0}};
  if (position > 0) history.emplace_back();
  return {.history = history, .differences = std::move(differences)};
}

const Difference kSet = {.kind = Kind::kMissing, .object = "StatefulSet a"};
const Difference kPod = {.kind = Kind::kMissing, .object = "Pod a-0", .owner = "StatefulSet a"};
const Difference kStatus = {.kind = Kind::kField, .object = "Task a", .field = "status.phase"};
const Difference kLeft = {.kind = Kind::kExtra, .object = "Job a-*2"};
const Difference kLeftToo = {.kind = Kind::kExtra, .object = "Job a-*3"};

TEST(CauseTest, RootsOmitConsequences) {
  const Differences roots = Roots({kStatus, kPod, kSet});
  ASSERT_EQ(roots.size(), 1u);
  EXPECT_EQ(roots[0].object, "StatefulSet a");
  EXPECT_EQ(Roots({kStatus}).size(), 1u);
  EXPECT_EQ(Roots({kLeft, kLeftToo}).size(), 1u);
}

TEST(CauseTest, OwnerReferenceIsOneRoot) {
  const std::string owner = "metadata.ownerReferences[a]";
  const Differences roots = Roots({{.field = owner + ".kind"}, {.field = owner + ".uid"}});
  ASSERT_EQ(roots.size(), 1u);
  EXPECT_EQ(roots[0].field, owner);
}

TEST(CauseTest, GroupsTracesWithTheSameRoots) {
  const std::vector<RunResult> results = {
      After(1, {}),
      After(2, {kSet}, Fault::Kind::kLostResponse),
      After(4, {kSet, kPod, kStatus}),
      After(3, {kSet}),
      After(5, {kLeft}),
      After(6, {kLeft, kSet}),
  };
  const std::vector<Cause> causes = GroupByCause(results);
  ASSERT_EQ(causes.size(), 2u);
  EXPECT_EQ(causes[0].results, (std::vector<size_t>{3, 2, 1, 5}));
  EXPECT_EQ(causes[1].results, (std::vector<size_t>{4, 5}));
}

TEST(CauseTest, SmallerFindingDoesNotHideAnother) {
  Difference warning = kSet;
  warning.severity = Severity::kWarning;
  for (const Difference& smaller : {kSet, warning}) {
    const std::vector<Cause> causes =
        GroupByCause({After(2, {smaller}), After(1, {kLeft, smaller})});
    ASSERT_EQ(causes.size(), 2u);
    const Cause& hidden = causes[0];
    EXPECT_TRUE(hidden.IsBug());
    EXPECT_TRUE(Shows({kLeftToo}, hidden));
    EXPECT_FALSE(Shows({smaller}, hidden));
  }
}

TEST(CauseTest, RevisionNumberDoesNotSplitACause) {
  const auto replaced_by = [](const std::string& title) {
    return After(1, {{.kind = Kind::kMissing, .object = "Order a-1"},
                     {.kind = Kind::kExtra, .object = title}});
  };
  EXPECT_EQ(GroupByCause({replaced_by("Order a-9"), replaced_by("Order a-10")}).size(), 1u);
  EXPECT_EQ(GroupByCause({replaced_by("Order a-9"), replaced_by("Order b-9")}).size(), 2u);
}

TEST(CauseTest, NumberedDuplicatesAreOneCause) {
  const auto extra = [](const char* title) {
    return Difference{.kind = Kind::kExtra, .object = title};
  };
  const RunResult few = After(1, {extra("Order a-2")});
  EXPECT_EQ(GroupByCause({few, After(2, {extra("Order a-3"), extra("Order a-10")})}).size(), 1u);
  EXPECT_EQ(GroupByCause({few, After(2, {extra("Order b-2")})}).size(), 2u);
  EXPECT_EQ(Roots({extra("Order a-3fe01c"), extra("Order a-x7kqz")}).size(), 1u);
  EXPECT_EQ(Roots({extra("Order a-login"), extra("Order a-mysql")}).size(), 2u);
  EXPECT_EQ(Roots({extra("Order v1"), extra("Order v2")}).size(), 2u);
}

TEST(CauseTest, OneRecurringRootConfirmsACause) {
  const Cause cause = GroupByCause({After(1, {kSet, kLeft})})[0];
  EXPECT_TRUE(Shows({kLeft}, cause));
  EXPECT_FALSE(Shows({kStatus}, cause));
}

TEST(CauseTest, IsNotABugIfItAlsoOccursWithoutFaults) {
  RunResult killed = After(1, {kSet});
  EXPECT_TRUE(GroupByCause({killed})[0].IsBug());
  const std::vector<Cause> causes = GroupByCause({killed, After(0, {kSet})});
  ASSERT_EQ(causes.size(), 1u);
  EXPECT_FALSE(causes[0].IsBug());
}

}  // namespace
}  // namespace try_

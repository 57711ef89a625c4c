#include "lifecycle/dispatch/conditions.h"

#include <gtest/gtest.h>

#include <string>

#include "lifecycle/api/meta.pb.h"

namespace lifecycle::dispatch {
namespace {

// docs/lifecycle/objects.md#common-values.
TEST(ConditionsTest, TransitionTimeChangesOnlyWithStatus) {
  Conditions conditions;
  SetCondition({.type = "Ready", .status = true, .reason = "One", .now_ms = 1}, conditions);
  SetCondition({.type = "Ready", .status = true, .reason = "Two", .now_ms = 2}, conditions);
  ASSERT_EQ(conditions.size(), 1);
  EXPECT_EQ(conditions[0].last_transition_time_ms(), 1);
  EXPECT_EQ(conditions[0].reason(), "Two");
  SetCondition({.type = "Ready", .status = false, .reason = "Two", .now_ms = 3}, conditions);
  EXPECT_EQ(conditions[0].last_transition_time_ms(), 3);
  EXPECT_FALSE(IsTrue(conditions, "Ready"));
}

TEST(ConditionsTest, NeverSplitsACharacter) {
  const std::string start(1'023, 'm');
  Conditions conditions;
  SetCondition({.type = "Ready", .message = start + "€"}, conditions);
  EXPECT_EQ(conditions[0].message(), start);
  EXPECT_EQ(Shortened("a€b", 4), "a€");
}

TEST(ConditionsTest, TruncatesLongMessages) {
  Conditions conditions;
  SetCondition({.type = "Ready", .message = std::string(5'000, 'm')}, conditions);
  EXPECT_EQ(conditions[0].message().size(), 1024u);
}

}  // namespace
}  // namespace lifecycle::dispatch

#include "try/search/root.h"

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "try/search/harm.h"

namespace try_::root_test {
namespace {

std::string IdOfHarm(const Difference& one) {
  return IdOf(Root{.subject = one.object, .check = one.kind, .harm = HarmKeyOf(one)});
}

// Users keep ids in their rules, so a change that fails here makes their accepted bugs fail again.
TEST(IdTest, StaysAsUsersHaveRecordedIt) {
  const Subject app = ObjectNamed("App", "shop", "main");
  EXPECT_EQ(IdOfHarm({.kind = CheckKind::kTooFewReadyPods, .object = app}), "app-d130e66b");
  EXPECT_EQ(IdOfHarm({.kind = CheckKind::kUnmetCondition, .object = app, .field = "Ready"}),
            "app-7858259b");
  EXPECT_EQ(IdOfHarm({.kind = CheckKind::kField, .object = app, .field = "spec.size"}),
            "app-9e904f24");
}

TEST(IdTest, IgnoresTheTextsOfAReport) {
  const Difference plain = {.kind = CheckKind::kNoEndpoint,
                            .object = ObjectNamed("Service", "shop", "db")};
  Difference worded = plain;
  worded.found = "0 instead of 1";
  worded.aftermath = "after an eviction";
  EXPECT_EQ(IdOfHarm(worded), IdOfHarm(plain));
}

TEST(IdTest, EachCheckHasItsOwnName) {
  std::set<std::string> names;
  for (const Check& check : AllChecks()) EXPECT_TRUE(names.insert(check.name).second) << check.name;
}

}  // namespace
}  // namespace try_::root_test

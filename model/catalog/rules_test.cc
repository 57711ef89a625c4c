#include "model/catalog/rules.h"

#include <gtest/gtest.h>

#include <set>
#include <string>
#include <vector>

namespace model {
namespace {

TEST(RulesTest, NamesAreUnique) {
  std::set<std::string> names;
  for (const std::vector<Named>* all : {&Rules(), &Writes()}) {
    for (const Named& one : *all)
      EXPECT_TRUE(names.insert(std::string(one.name)).second) << one.name;
  }
}

TEST(RulesTest, EachIsForAFamily) {
  for (const std::vector<Named>* all : {&Rules(), &Writes()}) {
    for (const Named& one : *all) {
      // Only the older designs make these writes.
      const bool is_older =
          one.name == "failed-release-recorded" || one.name == "retirement-reason-cleared";
      EXPECT_EQ(one.schema || one.migration, !is_older) << one.name;
    }
  }
}

TEST(RulesTest, SubRulesApplyOnlyToTheFamiliesOfTheirParent) {
  for (const Named& part : Rules()) {
    if (part.part_of.empty()) continue;
    const Named* rule = FindIn(Rules(), part.part_of);
    ASSERT_NE(rule, nullptr) << part.name;
    EXPECT_TRUE(rule->schema || !part.schema) << part.name;
    EXPECT_TRUE(rule->migration || !part.migration) << part.name;
  }
}

TEST(RulesTest, AreOfTheFamilyTheyAreWrittenFor) {
  EXPECT_TRUE(FindIn(Rules(), "refuse-an-invalid-exclude")->schema);
  EXPECT_FALSE(FindIn(Rules(), "refuse-an-invalid-exclude")->migration);
  EXPECT_TRUE(FindIn(Rules(), "process-acknowledgments")->migration);
  EXPECT_FALSE(FindIn(Rules(), "process-acknowledgments")->schema);
  EXPECT_TRUE(FindIn(Rules(), "mark-the-dispatch")->schema &&
              FindIn(Rules(), "mark-the-dispatch")->migration);
  EXPECT_EQ(FindIn(Rules(), "mark-the-despatch"), nullptr);
}

TEST(RulesTest, SubRulesCanBeNested) {
  EXPECT_TRUE(IsPartOf("check-the-approval-again", "decide-on-a-schema-plan"));
  EXPECT_TRUE(IsPartOf("restore-the-record", "hold-copy-and-record-together"));
  EXPECT_TRUE(IsPartOf("record-a-deleted-migrations-run", "delete-a-migration"));
  EXPECT_FALSE(IsPartOf("ask-for-another-approval", "fingerprint-the-inputs"));
  EXPECT_FALSE(IsPartOf("decide-on-a-schema-plan", "decide-on-a-schema-plan"));
}

}  // namespace
}  // namespace model

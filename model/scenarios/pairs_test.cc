#include "model/scenarios/pairs.h"

#include <gtest/gtest.h>

#include <string>

#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"

namespace model {
namespace {

LoadedScenario Load(const std::string& name, const std::string& text) {
  LoadedScenario loaded;
  loaded.name = name;
  loaded.scenario = *ParseScenario(text, name);
  return loaded;
}

TEST(PairsTest, TakesSettingsFromTheFirstAndFaultsFromBoth) {
  const LoadedScenario first =
      Load("one", R"(family: SCHEMA policy: "Always" statements: 1 reaches: "phase InSync"
                     person { what: "suspend" } person { what: "delete" times: 2 }
                     world { kill_pods: true })");
  const LoadedScenario second =
      Load("other", R"(family: SCHEMA policy: "OnApproval" statements: 3 preemptions: 1
                       person { what: "delete" } person { what: "approve" }
                       world { lost_nodes: true rival_rounds: 1 })");
  const auto combined = CombineScenarios(first, second);
  ASSERT_TRUE(combined.ok()) << combined.status();
  EXPECT_EQ(combined->name, "one+other");
  EXPECT_EQ(combined->path, "scenarios/one+other.textproto");
  EXPECT_EQ(combined->sha256.size(), 64u);
  const Scenario& scenario = *combined->scenario;
  EXPECT_EQ(scenario.policy(), "Always");
  EXPECT_EQ(scenario.statements(), 1);
  EXPECT_EQ(scenario.preemptions(), 1) << "unset in the first";
  EXPECT_TRUE(scenario.world().kill_pods() && scenario.world().lost_nodes());
  EXPECT_EQ(scenario.world().rival_rounds(), 1);
  ASSERT_EQ(scenario.person_size(), 3);
  EXPECT_EQ(scenario.person(1).what(), "delete");
  EXPECT_EQ(scenario.person(1).times(), 2);
  EXPECT_EQ(scenario.person(2).what(), "approve");
  EXPECT_GT(scenario.person(2).times(), 1) << "two faults may require several approvals";
  EXPECT_EQ(scenario.reaches_size(), 0) << "pairs have no goals";
  EXPECT_EQ(scenario.faults_max(), 2);
}

TEST(PairsTest, RejectsIncompatibleScenarios) {
  const LoadedScenario schema = Load("schema", "family: SCHEMA");
  const LoadedScenario migration = Load("migration", "family: MIGRATION files { version: 1 }");
  const auto families = CombineScenarios(schema, migration);
  ASSERT_FALSE(families.ok());
  EXPECT_EQ(families.status().message(),
            "schema+migration: expected two scenarios of schemas or two of migrations");
  const LoadedScenario apart = Load("apart", R"(family: SCHEMA
                                                others { family: SCHEMA namespace: "billing" })");
  const LoadedScenario two = Load("two", "family: SCHEMA world { other_database: true }");
  EXPECT_FALSE(CombineScenarios(apart, two).ok()) << "both use the second database";
}

TEST(PairsTest, AUserCanSettleTheRunsOfEveryMigration) {
  const LoadedScenario alone = Load("alone", "family: SCHEMA");
  const LoadedScenario mixed =
      Load("mixed", "family: SCHEMA files { version: 1 } others { family: MIGRATION }");
  for (const auto& pair : {CombineScenarios(alone, mixed), CombineScenarios(mixed, alone)}) {
    ASSERT_TRUE(pair.ok()) << pair.status();
    ASSERT_EQ(pair->scenario->person_size(), 1);
    EXPECT_EQ(pair->scenario->person(0).what(), "acknowledge");
  }
}

TEST(PairsTest, AUserCanUndoEachEditThatBlocksAResource) {
  const auto pair = CombineScenarios(
      Load("engine", R"(family: SCHEMA person { what: "misspell-engine" resource: "a" })"),
      Load("policy", R"(family: SCHEMA person { what: "delete-policy" })"));
  ASSERT_TRUE(pair.ok()) << pair.status();
  ASSERT_EQ(pair->scenario->person_size(), 4);
  EXPECT_EQ(pair->scenario->person(2).what(), "correct-spec");
  EXPECT_EQ(pair->scenario->person(3).what(), "restore-policy");
}

TEST(PairsTest, DoesNotStartAtAReadingWithoutARealm) {
  const auto pair = CombineScenarios(Load("late", "family: SCHEMA from_last_reading: true"),
                                     Load("absent", "family: SCHEMA realm { absent: true }"));
  ASSERT_TRUE(pair.ok()) << pair.status();
  EXPECT_FALSE(pair->scenario->from_last_reading());
}

}  // namespace
}  // namespace model

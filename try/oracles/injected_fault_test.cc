#include "try/oracles/injected_fault.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "try/config/campaign.h"
#include "try/config/edit.h"
#include "try/config/file.h"

namespace try_ {
namespace {

bool Fits(const std::string& match, const InjectedFaults& faults) {
  const std::string file = "rules: [{match: {fault: [" + match + "]}, action: warn, reason: r}]";
  return HasMatch(config::ParseFile(file, "").value().campaign.rules(0).match().fault(0), faults);
}

InjectedFault AtStatusWrite(Fault::Kind kind) {
  return {.kind = kind,
          .point = InjectedFault::Point::kWrite,
          .object = ObjectNamed("Task", "default", "a"),
          .in_step = "apply a.yaml",
          .code = kind == Fault::Kind::kRejectedWrite ? 429u : 0u,
          .verb = "update",
          .subresource = "status",
          .occurrence = 3,
          .sets = "status.phase=Copying"};
}

TEST(InjectedFaultTest, EachKeyNarrowsAMatch) {
  const InjectedFaults faults = {AtStatusWrite(Fault::Kind::kRejectedWrite)};
  const auto fits = [&](const std::string& keys) {
    return Fits("{kind: [crash, rejected-write], " + keys + "}", faults);
  };
  for (const char* keys :
       {"object: Task", "object: Task */a", "verb: update, subresource: status", "by: controller",
        "sets: status.phase=Copy*", "in-step: apply a.yaml", "occurrence: 3", "code: 429"})
    EXPECT_TRUE(fits(keys)) << keys;
  for (const char* keys :
       {"object: Job", "object: Task */b", "verb: patch, subresource: status", "verb: update",
        "by: user", "sets: status.phase=Copied", "in-step: initial", "occurrence: 1", "code: 500",
        "at: idle", "then: {kind: [crash]}"})
    EXPECT_FALSE(fits(keys)) << keys;
  EXPECT_FALSE(Fits("{kind: [crash]}", faults));
}

TEST(InjectedFaultTest, AMisspelledVerbIsInvalid) {
  const std::string file = "rules: [{match: {fault: [{kind: [crash], verb: craete}]}}]";
  EXPECT_NE(config::ParseFile(file, "").status().message().find("verb: expected one of create"),
            std::string::npos);
}

TEST(InjectedFaultTest, AStepIsNamedByItsContent) {
  const std::string file = absl::StrCat(
      "steps: [delete: A/a, expect: x, patch: {object: A/a, merge: {b: 1}}, delete: A/a, ",
      "patch: {object: A/a, merge: {b: ", std::string(60, 'c'), "}}]");
  EXPECT_THAT(
      config::StepNamesOf(config::ParseFile(file, "").value().campaign),
      testing::ElementsAre("initial", "delete A/a", R"(patch A/a {"b":1})", "delete A/a (2)",
                           testing::MatchesRegex("patch A/a [0-9a-f]{8}")));
}

TEST(InjectedFaultTest, AVerbAloneIsNoWriteOfTheUser) {
  const InjectedFaults faults = {
      {.point = InjectedFault::Point::kWrite, .by = protocol::WriteRecord::USER, .verb = "delete"}};
  EXPECT_FALSE(Fits("{kind: [crash], verb: delete}", faults));
  EXPECT_TRUE(Fits("{kind: [crash], verb: delete, by: user}", faults));
}

TEST(InjectedFaultTest, AShutdownIsAlsoACrashButAnUpgradeIsNot) {
  const InjectedFault crash, shutdown = {.kind = Fault::Kind::kTermination};
  EXPECT_TRUE(Fits("{kind: [crash]}", {shutdown}));
  EXPECT_TRUE(Fits("{kind: [shutdown]}", {shutdown}));
  EXPECT_FALSE(Fits("{kind: [shutdown, upgrade]}", {crash}));
  EXPECT_FALSE(Fits("{kind: [crash]}", {{.is_upgrade = true}}));
}

TEST(InjectedFaultTest, ThenNamesTheVeryNextFault) {
  const InjectedFault idle = {.point = InjectedFault::Point::kIdle};
  const InjectedFault stale = {.kind = Fault::Kind::kStaleState},
                      race = {.kind = Fault::Kind::kRace};
  const std::string match = "{kind: [crash], at: idle, then: {kind: [stale-state]}}";
  EXPECT_TRUE(Fits(match, {race, idle, stale, race}));
  EXPECT_FALSE(Fits(match, {idle, race, stale}));
  EXPECT_FALSE(Fits(match, {stale, idle}));
}

TEST(InjectedFaultTest, AKnownBugIsAcceptedInItsStepWithAnyCode) {
  config::Match match;
  *match.add_fault() = MatchFor(AtStatusWrite(Fault::Kind::kRejectedWrite));
  EXPECT_EQ(config::MatchText(match),
            "{fault: [{kind: [rejected-write], verb: update, object: Task default/a, "
            "subresource: status, sets: status.phase=Copying, in-step: apply a.yaml}]}");
}

TEST(InjectedFaultTest, EveryKindThatCanBeSelectedCanBeMatched) {
  for (const FaultDefinition& definition : FaultDefinitions()) {
    if (definition.kind == Fault::Kind::kNoClusterFaults) continue;
    EXPECT_TRUE(Fits(std::string("{kind: [") + definition.key + "]}", {{.kind = definition.kind}}));
  }
}

}  // namespace
}  // namespace try_

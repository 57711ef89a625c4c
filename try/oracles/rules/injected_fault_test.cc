#include "try/oracles/rules/injected_fault.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "try/config/campaign.h"
#include "try/config/file.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

bool Fits(const std::string& match, const InjectedFaults& faults) {
  const std::string file = "rules: [{match: {fault: [" + match + "]}, action: warn, reason: r}]";
  return HasMatch(config::ParseFile(file, "").value().campaign.rules(0).match().fault(0), faults);
}

InjectedFault RejectedStatusWrite() {
  WriteTarget write;
  write.set_verb("update");
  write.set_kind("Task");
  write.set_namespace_("default");
  write.set_name("a");
  write.set_subresource("status");
  write.set_occurrence(3);
  Fault fault = kRejectedWrite.At(BeforeWrite(write));
  fault.set_code(429);
  return {.fault = fault, .in_step = "apply a.yaml", .sets = "status.phase=Copying"};
}

TEST(InjectedFaultTest, EachKeyNarrowsAMatch) {
  const InjectedFaults faults = {RejectedStatusWrite()};
  const auto fits = [&](const std::string& keys) {
    return Fits("{kind: [crash, rejected-write], " + keys + "}", faults);
  };
  for (const char* keys : {"object: Task", "object: Task */a", "verb: update"})
    EXPECT_TRUE(fits(keys)) << keys;
  for (const char* keys : {"object: Job", "object: Task */b", "verb: patch"})
    EXPECT_FALSE(fits(keys)) << keys;
  EXPECT_FALSE(Fits("{kind: [crash]}", faults));
}

TEST(InjectedFaultTest, ARejectionMatchesEachWriteThatItHasHit) {
  InjectedFault rejection = RejectedStatusWrite();
  WriteTarget& later = rejection.failed_writes.emplace_back(rejection.fault.trigger().write());
  later.set_verb("patch");
  later.set_name("b");
  EXPECT_TRUE(Fits("{kind: [rejected-write], verb: patch, object: Task */b}", {rejection}));
  EXPECT_FALSE(Fits("{kind: [rejected-write], verb: patch, object: Task */a}", {rejection}));
}

TEST(InjectedFaultTest, AMisspelledVerbIsInvalid) {
  const std::string file = "rules: [{match: {fault: [{kind: [crash], verb: craete}]}}]";
  EXPECT_NE(config::ParseFile(file, "").status().message().find("verb: expected one of create"),
            std::string::npos);
}

TEST(InjectedFaultTest, AStepIsNamedByItsContent) {
  config::Campaign campaign =
      config::ParseFile("steps: [delete: A/a, expect: x, delete: B/b, delete: A/a, delete: B/b]",
                        "")
          .value()
          .campaign;
  for (const auto& [at, value] : {std::pair(2, std::string("1")), {4, std::string(60, '1')}}) {
    config::Patch& patch = *campaign.mutable_steps(at)->mutable_patch();
    patch.set_object("A/a");
    patch.set_merge(absl::StrCat(R"({"b":)", value, "}"));
  }
  EXPECT_THAT(
      config::StepNamesOf(campaign),
      testing::ElementsAre("initial", "delete A/a", R"(patch A/a {"b":1})", "delete A/a (2)",
                           testing::MatchesRegex("patch A/a [0-9a-f]{8}")));
}

TEST(InjectedFaultTest, AVerbMatchesNoWriteOfTheUser) {
  WriteTarget write;
  write.set_by(WriteRecord::USER);
  write.set_verb("delete");
  const InjectedFaults faults = {{kCrash.At(AfterWrite(write))}};
  EXPECT_FALSE(Fits("{kind: [crash], verb: delete}", faults));
  EXPECT_TRUE(Fits("{kind: [crash]}", faults));
}

TEST(InjectedFaultTest, AShutdownIsAlsoACrashButAnUpgradeIsNot) {
  const InjectedFault crash = {kCrash.At(AtStart())}, shutdown = {kShutdown.At(AtStart())};
  EXPECT_TRUE(Fits("{kind: [crash]}", {shutdown}));
  EXPECT_TRUE(Fits("{kind: [shutdown]}", {shutdown}));
  EXPECT_FALSE(Fits("{kind: [shutdown, upgrade]}", {crash}));
  EXPECT_FALSE(Fits("{kind: [crash]}", {{kUpgrade.At(AtStart())}}));
}

TEST(InjectedFaultTest, AllKeysMustFitOneFault) {
  const InjectedFaults faults = {{kCrash.At(AtStart())}, RejectedStatusWrite()};
  EXPECT_TRUE(Fits("{kind: [rejected-write], verb: update}", faults));
  EXPECT_FALSE(Fits("{kind: [crash], verb: update}", faults));
}

TEST(InjectedFaultTest, APlaceHasItsStepAndPhaseButNoCodeOrOccurrence) {
  const std::string place = PlaceKeyOf(RejectedStatusWrite());
  InjectedFault repeated = RejectedStatusWrite();
  repeated.fault.set_code(500);
  repeated.fault.mutable_trigger()->mutable_write()->set_occurrence(1);
  EXPECT_EQ(PlaceKeyOf(repeated), place);
  InjectedFault in_other_step = RejectedStatusWrite();
  in_other_step.in_step = "initial";
  EXPECT_NE(PlaceKeyOf(in_other_step), place);
  InjectedFault in_other_phase = RejectedStatusWrite();
  in_other_phase.sets = "status.phase=Copied";
  EXPECT_NE(PlaceKeyOf(in_other_phase), place);
}

TEST(InjectedFaultTest, AFamilyMatchesItsMembers) {
  EXPECT_TRUE(Fits("{kind: [api]}", {RejectedStatusWrite()}));
  EXPECT_FALSE(Fits("{kind: [watches]}", {RejectedStatusWrite()}));
}

TEST(WriteLabelTest, NamesTheDeletionOfACollection) {
  WriteTarget write;
  write.set_verb("delete");
  write.set_kind("Pod");
  write.set_namespace_("shop");
  EXPECT_THAT(LabelOf(write), testing::StartsWith("delete each matching Pod in shop"));
}

TEST(WriteLabelTest, CallsAnEvictionAnEviction) {
  WriteTarget write;
  write.set_verb("create");
  write.set_kind("Pod");
  write.set_name("db-0");
  write.set_subresource("eviction");
  EXPECT_THAT(LabelOf(write), testing::StartsWith("evict Pod db-0"));
}

}  // namespace
}  // namespace try_

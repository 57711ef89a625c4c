#include "try/search/known.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <filesystem>
#include <memory>
#include <string>

#include "absl/strings/str_cat.h"
#include "try/search/search.h"
#include "try/search/test_util.h"

namespace try_ {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr char kCrashAfterCreation[] = "the controller crashes after \"create Job default/a-*\"";
constexpr char kLostCreation[] = "the response to \"create Job default/a-*\" is lost";

class KnownTest : public testing::Test {
 protected:
  // Runs a campaign against a controller of try/sandbox/fake.cc, and returns its new findings.
  KnownFindings Find(const std::string& controller, const KnownFindings& known = {}) {
    search_.reset();
    SearchOptions options = WithFake({controller}, absl::StrCat(testing::TempDir(), "/known"));
    std::filesystem::remove_all(options.pool.directory);
    std::filesystem::create_directories(options.pool.directory);
    options.pool.parallel = 1;
    options.known = known;
    search_ = std::make_unique<Search>(options);
    EXPECT_TRUE(Begin(*search_).ok());
    search_->Explore();
    return NewFindings(known, search_->causes(), search_->results(), "w", search_->snapshots());
  }

  std::unique_ptr<Search> search_;
};

TEST_F(KnownTest, AnAcceptedFindingFormsNoCause) {
  const KnownFindings found = Find("random-name");
  ASSERT_EQ(found.size(), 1u);
  // Users' files contain these texts.
  EXPECT_EQ(found[0].id, "extra-job-45898f72");
  EXPECT_THAT(found[0].symptoms, testing::Contains("extra Job default/a-*"));
  EXPECT_THAT(found[0].faults, testing::IsSupersetOf({kCrashAfterCreation, kLostCreation}));
  EXPECT_THAT(Find("random-name", found), IsEmpty());
  EXPECT_THAT(search_->causes(), IsEmpty());
}

TEST_F(KnownTest, TheSameSymptomAfterAnotherFaultIsABug) {
  KnownFindings known = Find("random-name");
  known[0].faults.erase(kLostCreation);
  const KnownFindings found = Find("random-name", known);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_THAT(found[0].faults, ElementsAre(kLostCreation));
  const Cause& cause = search_->causes()[0];
  EXPECT_TRUE(cause.IsBug());
  EXPECT_EQ(search_->results()[cause.results[0]].history[0].fault_text, kLostCreation);

  known[0].faults = {kAnyFault};
  EXPECT_THAT(Find("random-name", known), IsEmpty());
}

TEST_F(KnownTest, TheSameSymptomInAnotherPhaseIsABug) {
  const std::string crash = "the controller crashes after \"update Task default/a (status)\"";
  KnownFindings known = Find("phases");
  ASSERT_EQ(known.size(), 1u);
  EXPECT_THAT(known[0].faults, ElementsAre(crash + " [phase Copying]"));
  EXPECT_THAT(Find("phases", known), IsEmpty());

  known[0].symptoms.insert("deleted ConfigMap default/copy");
  const KnownFindings found = Find("phases-worse", known);
  ASSERT_EQ(found.size(), 1u);
  EXPECT_THAT(found[0].faults, ElementsAre(crash + " [phase Copied]"));

  known[0].faults = {crash};
  EXPECT_THAT(Find("phases-worse", known), IsEmpty());
}

TEST_F(KnownTest, AFindingCoversEachOrderOfUnorderedWrites) {
  const KnownFindings known = Find("any-order");
  ASSERT_EQ(known.size(), 1u);
  EXPECT_THAT(known[0].symptoms,
              ElementsAre("missing ConfigMap default/a", "missing ConfigMap default/b",
                          "missing ConfigMap default/c"));
  EXPECT_EQ(known[0].faults.size(), 3u);
  EXPECT_THAT(Find("any-order-back", known), IsEmpty());
}

TEST(SymptomsTest, ARecreationDoesNotHideAWrongState) {
  const Difference deleted = {.kind = Difference::Kind::kDeleted, .object = "Pod a"};
  EXPECT_THAT(SymptomsOf({deleted, {.object = "Pod a", .field = "status.phase"}}),
              ElementsAre("deleted Pod a"));
  EXPECT_THAT(SymptomsOf({deleted, {.object = "Pod a", .field = "spec.image", .found = "b:2"}}),
              ElementsAre("deleted Pod a", "wrong Pod a spec.image"));
  EXPECT_THAT(SymptomsOf({deleted, {.kind = Difference::Kind::kMissing, .object = "Pod a"}}),
              ElementsAre("deleted Pod a", "missing Pod a"));
}

TEST(SymptomsTest, AnExtraItemDiffersFromALostOne) {
  EXPECT_THAT(SymptomsOf({{.object = "App a", .field = "spec.all[#1].title", .found = "x"}}),
              ElementsAre("wrong App a spec.all has more"));
  EXPECT_THAT(SymptomsOf({{.object = "App a", .field = "spec.all[#1].title", .expected = "x"}}),
              ElementsAre("wrong App a spec.all has less"));
}

TEST_F(KnownTest, AllSymptomsOfAHistoryMustBeKnown) {
  const KnownFindings known = Find("random-name");
  RunResult run = search_->results()[search_->causes()[0].results[0]];
  EXPECT_THAT(MatchKnown(known, run, "w", search_->snapshots()), ElementsAre(0));
  for (const Difference& other :
       {Difference{.kind = Difference::Kind::kExtra, .object = "Job default/b"},
        Difference{.object = "Task default/a", .field = "status.phase"}}) {
    run.differences.push_back(other);
    EXPECT_THAT(MatchKnown(known, run, "w", search_->snapshots()), IsEmpty());
    run.differences.pop_back();
  }
}

TEST_F(KnownTest, ASymptomThatNeedsAStepIsKnownOnlyInItsWorkload) {
  Find("random-name");
  RunResult run = search_->results()[search_->causes()[0].results[0]];
  SnapshotStore& snapshots = search_->snapshots();
  EXPECT_EQ(TriggerOf(run, "scale", snapshots), kCrashAfterCreation);
  run.differences[0].step = 1;
  const KnownFindings known = {
      {"id", SymptomsOf(run.differences), {TriggerOf(run, "scale", snapshots)}}};
  EXPECT_THAT(MatchKnown(known, run, "scale", snapshots), ElementsAre(0));
  EXPECT_THAT(MatchKnown(known, run, "toggle", snapshots), IsEmpty());
}

TEST_F(KnownTest, AnErrorWithoutAFaultIsNeverKnown) {
  Find("good");
  RunResult run = search_->results()[0];
  run.differences = {{.kind = Difference::Kind::kExtra, .object = "Job b"}};
  EXPECT_THAT(
      MatchKnown({{"id", {"extra Job b"}, {kAnyFault, ""}}}, run, "w", search_->snapshots()),
      IsEmpty());
}

TEST(SymptomsTest, KeepWordsButNotNumbersOrConsequences) {
  using enum Difference::Kind;
  EXPECT_THAT(
      SymptomsOf({{.kind = kMissing, .object = "StatefulSet a"},
                  {.kind = kMissing, .object = "Pod a-0", .owner = "StatefulSet a"},
                  {.kind = kExtra, .object = "Job a-*2"},
                  {.object = "App a", .field = "status.phase", .found = "\"Failed\""},
                  {.object = "App a", .field = "status.revision", .found = "37"},
                  {.object = "App a", .field = "status.conditions[Ready].reason", .found = "\"A\""},
                  {.object = "App a", .field = "status.conditions[Ready].status"},
                  {.object = "Secret a", .field = "data.key", .found = "\"YWJj\""},
                  {.object = "App a", .field = "status.note", .severity = Severity::kWarning}}),
      ElementsAre("extra Job a-*", "missing StatefulSet a",
                  "wrong App a status.conditions[Ready] unset",
                  "wrong App a status.phase = \"Failed\"", "wrong App a status.revision",
                  "wrong Secret a data.key"));
}

}  // namespace
}  // namespace try_

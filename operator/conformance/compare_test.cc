#include "operator/conformance/compare.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include <string>
#include <vector>

namespace conformance {
namespace {

using ::testing::ElementsAre;
using ::testing::IsEmpty;

constexpr int64_t kHourMs = 3'600'000;

TEST(RenamingTest, PairsIdentifiersOneToOne) {
  Renaming renaming(0);
  EXPECT_TRUE(renaming.Match("job-aaaaaaaaaaaaaaaa", "job-1111111111111111"));
  EXPECT_TRUE(renaming.Match("sha256:aaaaaaaaaaaaaaaa", "sha256:1111111111111111"));
  EXPECT_FALSE(renaming.Match("aaaaaaaaaaaaaaaa", "2222222222222222"));
  EXPECT_FALSE(renaming.Match("bbbbbbbbbbbbbbbb", "1111111111111111"));
  EXPECT_EQ(renaming.ToLive("of aaaaaaaaaaaaaaaa."), "of 1111111111111111.");
}

TEST(RenamingTest, ComparesOtherWordsLiterallyAndLearnsNothingFromAMismatch) {
  Renaming renaming(0);
  EXPECT_FALSE(renaming.Match("aaaaaaaaaaaaaaaa Applied", "1111111111111111 Unknown"));
  EXPECT_FALSE(renaming.Match("ptahmigrationapprovals", "ptahmigrationapprovalz"));
  EXPECT_FALSE(renaming.Match("Applied", "Applied twice"));
  EXPECT_TRUE(renaming.Match("aaaaaaaaaaaaaaaa", "2222222222222222"));
}

TEST(RenamingTest, NeverRenamesAnInput) {
  Renaming renaming(0);
  EXPECT_EQ(renaming.ToLive("image@aaaaaaaaaaaaaaaa"), "image@aaaaaaaaaaaaaaaa");
  renaming.Prune([](const std::string&) { return false; });
  EXPECT_FALSE(renaming.Match("aaaaaaaaaaaaaaaa", "ffffffffffffffff"));
}

TEST(RenamingTest, ShiftsTimes) {
  Renaming renaming(kHourMs);
  EXPECT_TRUE(renaming.Match("at 2020-01-01T00:00:00.000000Z", "at 2020-01-01T01:00:00.002000Z"));
  EXPECT_FALSE(renaming.Match("2020-01-01T00:00:00Z", "2020-01-01T01:00:01Z"));
  EXPECT_EQ(renaming.ToLive("2020-01-01T00:00:00Z"), "2020-01-01T01:00:00Z");
}

Json Object(const std::string& kind, const std::string& name, const std::string& fields = "{}") {
  Json object = Json::parse(fields);
  object["kind"] = kind;
  object["metadata"]["name"] = name;
  return object;
}

std::vector<std::string> Subjects(const std::vector<Json>& simulated,
                                  const std::vector<Json>& live) {
  std::vector<std::string> subjects;
  for (const Difference& one : Comparison(0).Compare(simulated, live)) {
    subjects.push_back(one.subject);
  }
  return subjects;
}

TEST(ComparisonTest, ReportsMissingAndExtraObjects) {
  EXPECT_THAT(Subjects({Object("Job", "a")}, {Object("Job", "b")}), ElementsAre("Job a", "Job b"));
}

TEST(ComparisonTest, ReportsAFieldThatOnlyOneSideHas) {
  for (const char* spec : {R"({"spec": {"x": false}})", R"({"spec": {"x": {}}})"}) {
    const Json with = Object("Job", "a", spec), without = Object("Job", "a");
    EXPECT_THAT(Subjects({with}, {without}), ElementsAre("Job a spec.x"));
    EXPECT_THAT(Subjects({without}, {with}), ElementsAre("Job a spec.x"));
  }
}

TEST(ComparisonTest, AcceptsZeroValuesOnlyInTheStatusOfBuiltInKinds) {
  const std::string zero = R"({"status": {"active": 0}})";
  EXPECT_THAT(Subjects({Object("Job", "a")}, {Object("Job", "a", zero)}), IsEmpty());
  EXPECT_THAT(Subjects({Object("PtahSchema", "a")}, {Object("PtahSchema", "a", zero)}),
              ElementsAre("PtahSchema a status.active"));
}

TEST(ComparisonTest, RequiresADescriptionButNotItsValue) {
  const Json one = Object("Pod", "a", R"({"spec": {"nodeName": "x"}})");
  EXPECT_THAT(Subjects({one}, {Object("Pod", "a", R"({"spec": {"nodeName": "y"}})")}), IsEmpty());
  EXPECT_THAT(Subjects({one}, {Object("Pod", "a")}), ElementsAre("Pod a spec.nodeName"));
}

TEST(ComparisonTest, AllowsANewCounterpartOnlyAfterAnIdentifierWasGone) {
  Comparison comparison(0);
  const Json job = Object("Job", "aaaaaaaaaaaaaaaa"), other = Object("Job", "2222222222222222");
  EXPECT_THAT(comparison.Compare({job}, {Object("Job", "1111111111111111")}), IsEmpty());
  EXPECT_EQ(comparison.Compare({job}, {other}).size(), 2u);
  EXPECT_THAT(comparison.Compare({}, {}), IsEmpty());
  EXPECT_THAT(comparison.Compare({job}, {other}), IsEmpty());
}

TEST(MergePatchTest, TurnsOneObjectIntoTheOther) {
  Json from = Json::parse(R"({"a": {"b": 1, "c": 2}, "d": [1], "e": 1})");
  const Json to = Json::parse(R"({"a": {"c": 3}, "d": [2], "e": 1, "f": {"g": 1}})");
  const Json patch = MergePatch(from, to);
  EXPECT_FALSE(patch.contains("e"));
  from.merge_patch(patch);
  EXPECT_EQ(from, to);
}

}  // namespace
}  // namespace conformance

#include "lifecycle/rules/may_still_write.h"

#include <map>

#include "absl/strings/str_cat.h"
#include "gtest/gtest.h"
#include "lifecycle/rules/decision_table.h"

namespace lifecycle::rules {
namespace {

const std::map<std::string, PodsRead> kPods = {{"not asked", PodsRead::kNotAsked},
                                               {"error", PodsRead::kFailed},
                                               {"running", PodsRead::kSomeNotStopped},
                                               {"stopped", PodsRead::kAllStopped},
                                               {"ended", PodsRead::kAllEnded}};

std::string Describe(const ExecutorStep& step) {
  switch (step.response) {
    case ExecutorResponse::kYes:
      return "yes";
    case ExecutorResponse::kNo:
      return "no";
    case ExecutorResponse::kReadJob:
      return absl::StrCat("read ", step.name);
    case ExecutorResponse::kListPods:
      return absl::StrCat("list ", step.name, " ", step.uid);
  }
  return "?";
}

// Parses a table cell with a Job's UID and state, such as "U ended" or "V running".
std::optional<ExistingJob> JobOf(const std::string& word) {
  if (word == "none") return std::nullopt;
  return ExistingJob{.uid = word.substr(0, 1), .name = "N", .terminal = word.substr(2) == "ended"};
}

ExecutorFacts ExecutorFactsOf(const Inputs& in) {
  ExecutorFacts facts{.name = in[0],
                      .uid = in[1] == "U" ? "U" : "",
                      .in_hand = JobOf(in[2]),
                      .pods = kPods.at(in[4]),
                      .over_by_clock = in.Yes(5)};
  if (in[3] == "error") facts.job_read = JobRead::kFailed;
  if (in[3] == "not found") facts.job_read = JobRead::kNotFound;
  if (in[3] == "U running" || in[3] == "U ended" || in[3] == "V running") {
    facts.job_read = JobRead::kFound;
    facts.read = *JobOf(in[3]);
  }
  return facts;
}

const Domain kInHand = {"none", "U running", "U ended", "V running"};
const Domain kReadings = {"not asked", "error", "not found", "U running", "U ended", "V running"};
const Domain kPodReadings = {"not asked", "error", "running", "stopped", "ended"};

TEST(MayStillWriteTest, FollowsTheTable) {
  // Name | UID | supplied Job | reading N | Pods | deadline passed | result. The first match wins.
  // Without a recorded UID, the supplied Job's name and UID are used.
  ExpectFollowsTable(R"(
    | - | -      | U running      | -         | -         | no  | yes      |
    | - | -      | U running      | -         | not asked | yes | list_N_U |
    | - | -      | U running      | -         | error     | yes | yes      |
    | - | -      | U running      | -         | running   | yes | yes      |
    | - | -      | U running      | -         | -         | yes | no       |
    | - | U      | U ended        | -         | not asked | -   | list_N_U |
    | - | U      | U ended        | -         | error     | -   | yes      |
    | - | U      | U ended        | -         | running   | -   | yes      |
    | - | U      | U ended        | -         | ended     | -   | no       |
    | - | U      | U ended        | -         | stopped   | yes | no       |
    | - | U      | U ended        | -         | stopped   | no  | yes      |
    | - | -      | U ended        | -         | not asked | -   | list_N_U |
    | - | -      | U ended        | -         | error     | -   | yes      |
    | - | -      | U ended        | -         | running   | -   | yes      |
    | - | -      | U ended        | -         | ended     | -   | no       |
    | - | -      | U ended        | -         | stopped   | yes | no       |
    | - | -      | U ended        | -         | stopped   | no  | yes      |
    | N | U      | V running/none | not asked | -         | -   | read_N   |
    | N | U      | V running/none | error     | -         | -   | yes      |
    | N | U      | V running/none | not found | not asked | -   | list_N_U |
    | N | U      | V running/none | not found | error     | -   | yes      |
    | N | U      | V running/none | not found | running   | -   | yes      |
    | N | U      | V running/none | not found | ended     | -   | no       |
    | N | U      | V running/none | not found | stopped   | yes | no       |
    | N | U      | V running/none | not found | stopped   | no  | yes      |
    | N | U      | V running/none | U running | -         | no  | yes      |
    | N | U      | V running/none | U running | not asked | yes | list_N_U |
    | N | U      | V running/none | U running | error     | yes | yes      |
    | N | U      | V running/none | U running | running   | yes | yes      |
    | N | U      | V running/none | U running | -         | yes | no       |
    | N | U      | V running/none | U ended   | not asked | -   | list_N_U |
    | N | U      | V running/none | U ended   | error     | -   | yes      |
    | N | U      | V running/none | U ended   | running   | -   | yes      |
    | N | U      | V running/none | U ended   | ended     | -   | no       |
    | N | U      | V running/none | U ended   | stopped   | yes | no       |
    | N | U      | V running/none | U ended   | stopped   | no  | yes      |
    | N | U      | V running/none | V running | not asked | -   | list_N_U |
    | N | U      | V running/none | V running | error     | -   | yes      |
    | N | U      | V running/none | V running | running   | -   | yes      |
    | N | U      | V running/none | V running | ended     | yes | no       |
    | N | U      | V running/none | V running | ended     | no  | yes      |
    | N | U      | V running/none | V running | stopped   | yes | no       |
    | N | U      | V running/none | V running | stopped   | no  | yes      |
    | N | no_UID | V running      | -         | -         | no  | yes      |
    | N | no_UID | V running      | -         | not asked | yes | list_N_V |
    | N | no_UID | V running      | -         | error     | yes | yes      |
    | N | no_UID | V running      | -         | running   | yes | yes      |
    | N | no_UID | V running      | -         | -         | yes | no       |
    | N | no_UID | none           | not asked | -         | -   | read_N   |
    | N | no_UID | none           | error     | -         | -   | yes      |
    | N | no_UID | none           | not found | -         | yes | no       |
    | N | no_UID | none           | not found | -         | no  | yes      |
    | N | no_UID | none           | U running | -         | no  | yes      |
    | N | no_UID | none           | U running | not asked | yes | list_N_U |
    | N | no_UID | none           | U running | error     | yes | yes      |
    | N | no_UID | none           | U running | running   | yes | yes      |
    | N | no_UID | none           | U running | -         | yes | no       |
    | N | no_UID | none           | U ended   | not asked | -   | list_N_U |
    | N | no_UID | none           | U ended   | error     | -   | yes      |
    | N | no_UID | none           | U ended   | running   | -   | yes      |
    | N | no_UID | none           | U ended   | ended     | -   | no       |
    | N | no_UID | none           | U ended   | stopped   | yes | no       |
    | N | no_UID | none           | U ended   | stopped   | no  | yes      |
    | N | no_UID | none           | V running | -         | no  | yes      |
    | N | no_UID | none           | V running | not asked | yes | list_N_V |
    | N | no_UID | none           | V running | error     | yes | yes      |
    | N | no_UID | none           | V running | running   | yes | yes      |
    | N | no_UID | none           | V running | -         | yes | no       |
  )",
                     {{"N"}, {"U", "no_UID"}, kInHand, kReadings, kPodReadings, YesNo()},
                     [](const Inputs& in) {
                       std::string step = Describe(MayStillWrite(ExecutorFactsOf(in)));
                       for (char& c : step) c = c == ' ' ? '_' : c;
                       return step;
                     });
}

TEST(MayStillWriteTest, ReturnsNoWithoutNameAndUid) {
  EXPECT_EQ(MayStillWrite({}).response, ExecutorResponse::kNo);
}

TEST(MayStillWriteTest, UsesTheSuppliedJobForAnEmptyClaim) {
  ExecutorFacts facts{.in_hand = ExistingJob{.uid = "V", .name = "M", .terminal = true}};
  EXPECT_EQ(MayStillWrite(facts), (ExecutorStep{ExecutorResponse::kListPods, "M", "V"}));
}

TEST(ApplyPodTest, FollowsTheTable) {
  // Retirement names this Job | applyJobUID known | Pods | result | side effect
  ExpectFollowsTable(
      R"(
    | yes | no  | -         | yes   | adopt or give up |
    | no  | no  | -         | no    | none             |
    | -   | yes | error     | error | none             |
    | -   | yes | running   | yes   | merge evidence   |
    | yes | yes | stopped/ended | yes   | clean up         |
    | no  | yes | stopped/ended | no    | merge evidence   |
    | -   | yes | not asked | list  | none             |
  )",
      {YesNo(), YesNo(), kPodReadings}, [](const Inputs& in) {
        const ApplyPodStep step = ApplyPodMayRun(
            {.retirement_names_job = in.Yes(0), .uid_known = in.Yes(1), .pods = kPods.at(in[2])});
        const char* response = step.response == ApplyPodResult::kYes     ? "yes"
                               : step.response == ApplyPodResult::kNo    ? "no"
                               : step.response == ApplyPodResult::kError ? "error"
                                                                         : "list";
        const char* effect = step.effect == ApplyPodEffect::kNone            ? "none"
                             : step.effect == ApplyPodEffect::kMergeEvidence ? "merge evidence"
                             : step.effect == ApplyPodEffect::kAdoptOrGiveUp ? "adopt or give up"
                                                                             : "clean up";
        return absl::StrCat(response, "; ", effect);
      });
}

// The state of a Job with a different UID proves nothing about the claim's Job.
TEST(MayStillWriteTest, IgnoresWhetherAReplacementJobEnded) {
  const ExecutorFacts handed{
      .name = "N", .uid = "U", .in_hand = ExistingJob{.uid = "V", .name = "N", .terminal = true}};
  EXPECT_EQ(MayStillWrite(handed), (ExecutorStep{ExecutorResponse::kReadJob, "N", ""}));
  ExecutorFacts found{.name = "N",
                      .uid = "U",
                      .job_read = JobRead::kFound,
                      .read = {.uid = "V", .name = "N", .terminal = true}};
  EXPECT_EQ(MayStillWrite(found), (ExecutorStep{ExecutorResponse::kListPods, "N", "U"}));
  found.pods = PodsRead::kAllEnded;
  EXPECT_EQ(MayStillWrite(found).response, ExecutorResponse::kYes);
  found.over_by_clock = true;
  EXPECT_EQ(MayStillWrite(found).response, ExecutorResponse::kNo);
}

TEST(PodEvidenceTest, KeepsASortedUnionOfWhatWasSeen) {
  const PodEvidence merged = MergePodEvidence({.uids = {"b"}, .count = 1}, {"c", "a", "a"}, 2);
  EXPECT_EQ(merged, (PodEvidence{.uids = {"a", "b", "c"}, .count = 3, .outcome_unknown = true}));
}

TEST(PodEvidenceTest, OnePodAloneLeavesTheOutcomeAsItIs) {
  EXPECT_EQ(MergePodEvidence({}, {"a"}, 1), (PodEvidence{.uids = {"a"}, .count = 1}));
  EXPECT_EQ(MergePodEvidence({.uids = {"a"}, .count = 1}, {"a"}, 1),
            (PodEvidence{.uids = {"a"}, .count = 1}));
  EXPECT_EQ(MergePodEvidence({}, {}, 0), PodEvidence{});
}

TEST(PodEvidenceTest, CountsThePodsThatAreSeenAndNotTheirUids) {
  EXPECT_EQ(MergePodEvidence({}, {"a"}, 2),
            (PodEvidence{.uids = {"a"}, .count = 2, .outcome_unknown = true}));
}

TEST(PodEvidenceTest, CountAndUnknownOutcomeAreMonotonic) {
  EXPECT_EQ(MergePodEvidence({.uids = {"a"}, .count = 5, .outcome_unknown = true}, {}, 0),
            (PodEvidence{.uids = {"a"}, .count = 5, .outcome_unknown = true}));
  EXPECT_EQ(MergePodEvidence({.uids = {"a"}, .count = 1, .outcome_unknown = true}, {"a"}, 1),
            (PodEvidence{.uids = {"a"}, .count = 1, .outcome_unknown = true}));
}

TEST(PodEvidenceTest, KeepsTheFirstEightUidsAndCountsThemAll) {
  const PodEvidence merged =
      MergePodEvidence({.uids = {"e", "f"}, .count = 2}, {"a", "b", "c", "d", "g", "h", "i"}, 7);
  EXPECT_EQ(merged.uids, (std::vector<std::string>{"a", "b", "c", "d", "e", "f", "g", "h"}));
  EXPECT_EQ(merged.count, 9);
}

}  // namespace
}  // namespace lifecycle::rules

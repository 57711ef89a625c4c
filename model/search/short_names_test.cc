#include "model/search/short_names.h"

#include <gtest/gtest.h>

#include <string>

namespace model {
namespace {

constexpr char kApplyJob[] = "ptah-apply-a-7a1b784d2b2e63f6";
constexpr char kPlanJob[] = "ptah-plan-a-0123456789abcdef";
constexpr char kRetriedPlanJob[] = "ptah-plan-a-fedcba9876543210";

// Returns a world with one operation of schema/a, whose id is 64 times `digit`.
sim::World WorldWithOperation(char digit, const char* type, std::vector<std::string> jobs) {
  sim::World world;
  sim::OperationTruth operation;
  operation.id = "sha256:" + std::string(64, digit);
  operation.type = type;
  operation.resource = {lifecycle::api::Kind::kPtahSchema, "ns", "a"};
  operation.job_names = std::move(jobs);
  world.truth.operations.Edit(operation.id) = operation;
  return world;
}

TEST(ShortNamesTest, AnObjectHasOneNameHoweverATextIntroducesIt) {
  ShortNames names;
  names.Learn(WorldWithOperation('a', "Apply", {kApplyJob}));
  for (const std::string prefix : {"", "job/", "Job ", "the Job "})
    EXPECT_EQ(names.Shorten("deletes " + prefix + kApplyJob + "."), "deletes the Job.");
  EXPECT_EQ(names.Shorten(std::string("jobs.batch \"") + kApplyJob + "\" already exists"),
            "the Job already exists");
  EXPECT_EQ(names.Shorten("schema/a: the run sha256:aaaaaaaa... was forgotten"),
            "schema/a: the Apply was forgotten");
}

TEST(ShortNamesTest, ANameSaysWhatTellsItFromTheOthers) {
  ShortNames names;
  names.Learn(WorldWithOperation('a', "Apply", {kApplyJob}));
  names.Learn(WorldWithOperation('b', "Plan", {kPlanJob, kRetriedPlanJob}));
  EXPECT_EQ(names.Shorten(kApplyJob), "the Apply Job");
  EXPECT_EQ(names.Shorten(kRetriedPlanJob), "Plan Job 2");
}

TEST(ShortNamesTest, OtherDigestsAreNumberedAndOtherWordsStay) {
  ShortNames names;
  EXPECT_EQ(names.Shorten("sha256:01234567... is not v1-89abcdef..., but sha256:01234567..."),
            "<id 1> is not <id 2>, but <id 1>");
  constexpr char kPlain[] = "v1alpha1: pendingObservation at 1970-01-12T13:46:40Z, 86400000 ms...";
  EXPECT_EQ(names.Shorten(kPlain), kPlain);
}

}  // namespace
}  // namespace model

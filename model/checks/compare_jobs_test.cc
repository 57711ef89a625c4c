// Tests that controller-and-webhook-agree covers every kind of Job.

#include <gtest/gtest.h>

#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "model/scenarios/scenario.h"
#include "model/search/explore.h"

namespace model {
namespace {

std::set<std::string> ComparedIn(const char* name) {
  const auto scenario = LoadNamedScenario("scenarios", name);
  EXPECT_TRUE(scenario.ok()) << scenario.status();
  const auto result = Check(*scenario, CheckOptions{});
  EXPECT_TRUE(result.ok()) << result.status();
  EXPECT_TRUE(result->violations.empty());
  return result->compared_jobs;
}

TEST(CompareJobsTest, EveryJobOfASchema) {
  EXPECT_EQ(
      ComparedIn("schema-from-start"),
      (std::set<std::string>{"create Apply", "create Observe", "create Plan", "create Resolve",
                             "create Verify", "cleanup of Apply", "cleanup of Observe",
                             "cleanup of Plan", "cleanup of Resolve", "cleanup of Verify"}));
}

TEST(CompareJobsTest, EveryJobOfAMigration) {
  EXPECT_EQ(ComparedIn("migration-from-start"),
            (std::set<std::string>{"create Apply", "create History", "create Resolve",
                                   "create Verify", "cleanup of Apply", "cleanup of History",
                                   "cleanup of Resolve", "cleanup of Verify"}));
}

TEST(CompareJobsTest, RetiredJobs) {
  const std::set<std::string> held = ComparedIn("schema-upgraded");
  for (const char* kind : {"Observe", "Plan", "Apply"}) {
    EXPECT_EQ(held.count(absl::StrCat("cleanup of a retired ", kind)), 1u) << kind;
  }
}

}  // namespace
}  // namespace model

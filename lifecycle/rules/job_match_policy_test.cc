#include "lifecycle/rules/job_match_policy.h"

#include "gtest/gtest.h"

namespace lifecycle::rules {
namespace {

// One row of the specification's table.
struct Row {
  JobMatchCaller caller;
  MatchMode mode;
  bool in_force;
  bool manager_identity;
  bool record;
  bool succeeded;
};

TEST(JobMatchPolicyTest, FollowsTheTable) {
  const Row rows[] = {
      {JobMatchCaller::kReadBack, MatchMode::kBuiltStored, true, false, false, false},
      {JobMatchCaller::kInputsHold, MatchMode::kBuiltStored, true, true, false, false},
      {JobMatchCaller::kInputsMoved, MatchMode::kEnvelope, true, false, false, false},
      {JobMatchCaller::kWebhookCreate, MatchMode::kBuiltSubmitted, true, false, false, false},
      {JobMatchCaller::kWebhookTtl, MatchMode::kEnvelope, true, false, false, false},
      {JobMatchCaller::kWebhookTtlRetiredReading, MatchMode::kEnvelope, false, false, true, false},
      {JobMatchCaller::kWebhookTtlRetiredApply, MatchMode::kEnvelope, false, false, true, false},
      {JobMatchCaller::kWebhookPublication, MatchMode::kBuiltStored, true, true, false, true},
      {JobMatchCaller::kRotationCleanup, MatchMode::kEnvelope, false, false, true, false},
  };
  int asked = 0;
  for (const Row& row : rows) {
    EXPECT_EQ(static_cast<int>(row.caller), asked++) << "a row of the table is missing";
    const JobMatchPolicy holding = MatchPolicyOf(row.caller);
    EXPECT_EQ(holding, (JobMatchPolicy{.mode = row.mode,
                                       .in_force = row.in_force,
                                       .takes_manager_identity = row.manager_identity,
                                       .held_to_record = row.record,
                                       .succeeded = row.succeeded}))
        << asked;
    EXPECT_EQ(MatchesRebuiltJob(row.caller), row.mode != MatchMode::kEnvelope) << asked;
  }
  EXPECT_EQ(asked, static_cast<int>(JobMatchCaller::kRotationCleanup) + 1);
}

}  // namespace
}  // namespace lifecycle::rules

#include "lifecycle/api/sequence.h"

#include <gtest/gtest.h>

#include <cstdint>
#include <limits>

#include "lifecycle/api/digest.h"

namespace lifecycle::api {
namespace {

// The versions have as many digits as possible.
PtahMigrationPlanSpec PlanWithFiles(int count) {
  PtahMigrationPlanSpec plan;
  for (int left = count; left > 0; --left) {
    PlannedMigration* file = plan.add_migrations();
    file->set_version(std::numeric_limits<int64_t>::max() - left);
    file->set_checksum(DigestOf("file"));
  }
  return plan;
}

TEST(SequenceTest, AShortSequenceKeepsItsChecksums) {
  const std::string sequence = SequenceOf(PlanWithFiles(256).migrations());
  EXPECT_EQ(FittedSequence(sequence), sequence);
}

TEST(SequenceTest, TheLongestSequenceFitsIntoAVariableAndCoversEachChecksum) {
  PtahMigrationPlanSpec plan = PlanWithFiles(4096);
  const std::string fitted = FittedSequence(SequenceOf(plan.migrations()));
  EXPECT_LT(fitted.size(), 127U * 1024);
  EXPECT_EQ(FittedSequence(fitted), fitted);
  plan.mutable_migrations(1000)->set_checksum(DigestOf("another file"));
  EXPECT_NE(FittedSequence(SequenceOf(plan.migrations())), fitted);
}

}  // namespace
}  // namespace lifecycle::api

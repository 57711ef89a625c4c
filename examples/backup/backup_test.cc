#include <gmock/gmock.h>
#include <gtest/gtest.h>

#include "examples/backup/explore.h"
#include "examples/backup/kind.h"

namespace backup {
namespace {

class BackupTest : public ::testing::Test {
 protected:
  static void SetUpTestSuite() { AddBackupKind(); }
};

TEST_F(BackupTest, CorrectControllerMakesEachCopyOnce) {
  Scenario scenario;
  scenario.set_asks(2);
  const Found found = Explore(scenario);
  EXPECT_TRUE(found.holds) << found.text;
  EXPECT_THAT(found.text, ::testing::HasSubstr("any number of faults"));
}

TEST_F(BackupTest, SkippingTheCheckDuplicatesACopyAfterACrash) {
  Scenario scenario;
  scenario.set_asks(1);
  scenario.set_faults_max(1);
  scenario.set_careless(true);
  const Found found = Explore(scenario);
  EXPECT_FALSE(found.holds);
  EXPECT_THAT(found.text, ::testing::HasSubstr("VIOLATION  no copy is made twice"));
  EXPECT_THAT(found.text, ::testing::HasSubstr("the process stops after the copy"));
  EXPECT_THAT(found.text, ::testing::HasSubstr("copy 1 was made 2 times"));
}

TEST_F(BackupTest, UpdatingStatusFirstLosesACopyAfterACrash) {
  Scenario scenario;
  scenario.set_asks(1);
  scenario.set_hasty(true);
  const Found found = Explore(scenario);
  EXPECT_FALSE(found.holds);
  EXPECT_THAT(found.text, ::testing::HasSubstr("VIOLATION  every copy is made"));
  EXPECT_THAT(found.text, ::testing::HasSubstr("the process stops after the write"));
}

}  // namespace
}  // namespace backup

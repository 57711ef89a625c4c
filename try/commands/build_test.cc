#include "try/commands/build.h"

#include <gmock/gmock.h>
#include <gtest/gtest.h>

namespace try_ {
namespace {

TEST(RunBuildTest, ASlowBuildShowsItsTime) {
  testing::internal::CaptureStderr();
  // The captured output is a file, so the build can wait until that has three lines.
  EXPECT_TRUE(RunBuild("timeout 20 sh -c 'until [ $(wc -l </dev/stderr) -ge 3 ]; do :; done'",
                       absl::Milliseconds(10)));
  EXPECT_THAT(testing::internal::GetCapturedStderr(),
              testing::HasSubstr("stopgap: still building after 10ms\n"
                                 "stopgap: still building after 20ms\n"));
}

TEST(RunBuildTest, AQuickBuildShowsOnlyItsOutput) {
  testing::internal::CaptureStderr();
  EXPECT_FALSE(RunBuild("echo broken; exit 1"));
  EXPECT_EQ(testing::internal::GetCapturedStderr(),
            "stopgap: building: echo broken; exit 1\nbroken\n");
}

}  // namespace
}  // namespace try_

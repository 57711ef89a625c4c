#include "try/results/places.h"

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "try/state/call_sites.h"

namespace try_::places_test {
namespace {

using Stack = std::vector<std::pair<std::string, int>>;  // Files and lines, the innermost first.

// Returns the index of the frame that names the first of the writes with these stacks.
int OwnFrameOfFirst(const std::vector<Stack>& stacks) {
  RunRecord run;
  for (const Stack& stack : stacks) {
    WriteRecord& write = run.writes.emplace_back();
    for (const auto& [file, line] : stack) {
      protocol::Frame& frame = *write.add_stack();
      frame.set_file(file);
      frame.set_line(line);
    }
  }
  return CallSites({&run}).OwnFrameOf(run.writes[0]);
}

TEST(OwnFrameTest, IsTheLineThatWrites) {
  const Stack job = {{"job.go", 5}, {"main.go", 1}};
  EXPECT_EQ(OwnFrameOfFirst({job, job, {{"secret.go", 7}, {"main.go", 2}}}), 0);
}

TEST(OwnFrameTest, IsTheCallerOfASharedHelper) {
  EXPECT_EQ(OwnFrameOfFirst({{{"apply.go", 9}, {"job.go", 5}, {"main.go", 1}},
                             {{"apply.go", 9}, {"secret.go", 7}, {"main.go", 2}}}),
            1);
}

TEST(OwnFrameTest, IsOutsideThePackageOfASharedHelper) {
  EXPECT_EQ(
      OwnFrameOfFirst({{{"client/http.go", 199}, {"client/http.go", 80}, {"app/sync.go", 5}},
                       {{"client/http.go", 199}, {"client/http.go", 90}, {"app/sync.go", 7}}}),
      2);
}

}  // namespace
}  // namespace try_::places_test

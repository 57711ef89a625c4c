#include "base/subprocess.h"

#include <signal.h>
#include <unistd.h>

#include "gtest/gtest.h"

namespace base {
namespace {

TEST(SubprocessTest, ReportsTheExitCodeOrSignal) {
  EXPECT_EQ(Wait(*Spawn({"sh", "-c", "exit 3"})).code, 3);
  const ExitStatus killed = Wait(*Spawn({"sh", "-c", "kill -KILL $$"}));
  EXPECT_EQ(killed.code, -1);
  EXPECT_EQ(killed.signal, SIGKILL);
}

TEST(SubprocessTest, RejectsAMissingProgramAndAnEmptyCommand) {
  EXPECT_TRUE(absl::IsNotFound(Spawn({"/no/such/program"}).status()));
  EXPECT_TRUE(absl::IsInvalidArgument(Spawn({}).status()));
}

TEST(SubprocessTest, RedirectsOutputAndStartsAProcessGroup) {
  int ends[2];
  ASSERT_EQ(pipe(ends), 0);
  const pid_t pid = *Spawn({"echo", "hi"}, {.stdout_fd = ends[1], .new_process_group = true});
  close(ends[1]);
  EXPECT_EQ(getpgid(pid), pid);
  EXPECT_EQ(Wait(pid).code, 0);
  char output[8] = {};
  EXPECT_EQ(read(ends[0], output, sizeof(output) - 1), 3);
  EXPECT_STREQ(output, "hi\n");
  close(ends[0]);
}

}  // namespace
}  // namespace base

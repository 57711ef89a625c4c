#include "try/sandbox/client.h"

#include <poll.h>

#include <string>

#include "gtest/gtest.h"

namespace try_ {
namespace {

// Runs a sandbox that prints `output` to standard error and exits. All of them share one log.
std::string ExitReasonAfter(const std::string& output) {
  SandboxClient client({"/bin/sh", "-c", "printf %s \"$0\" >&2", output},
                       testing::TempDir() + "/sandbox.log");
  while (client.IsAlive()) {
    pollfd readable = {.fd = client.fd(), .events = POLLIN, .revents = 0};
    poll(&readable, 1, -1);
    client.Receive();
  }
  return client.ExitReason();
}

TEST(SandboxClientTest, QuotesTheStartOfACrashReport) {
  for (const std::string start : {"panic: index out of range", "fatal error: out of memory"}) {
    EXPECT_EQ(ExitReasonAfter("ready\n" + start + "\n\ngoroutine 1 [running]:\n\tmain.go:7\n"),
              start);
  }
}

TEST(SandboxClientTest, NamesTheLineOfACrash) {
  EXPECT_EQ(ExitReasonAfter("panic: boom\n\ngoroutine 1 [running]:\n\truntime/panic.go:5 +0x1\n"
                            "\tstopgap.dev/sandbox/internal/run/a.go:7 +0x3c\n"),
            "panic: boom, at internal/run/a.go:7");
}

TEST(SandboxClientTest, QuotesTheLastLineButNoEarlierSandbox) {
  ExitReasonAfter("panic: earlier\n");
  EXPECT_EQ(ExitReasonAfter("ready\nno such file\n\n"), "no such file");
  EXPECT_EQ(ExitReasonAfter(""), "");
}

}  // namespace
}  // namespace try_

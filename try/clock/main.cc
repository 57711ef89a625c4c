// A virtual clock for unmodified Linux programs. It needs no privileges. The sandbox uses it
// through the Go package internal/clock, which also holds its tests.
//
//   clock serve
//     Creates a clock and writes the System V shared memory id of its Page. Then, for each duration
//     that it reads, it advances the clock, wakes the threads that are due and writes the new time.
//     Values are native 64-bit integers; times are in nanoseconds. At the end of the input it
//     exits, which kills the processes on the clock.
//   clock run PID COMMAND...
//     Becomes COMMAND, on the clock that the process PID serves.
//   clock run-wall PID COMMAND...
//     The same, but monotonic clocks and timeouts stay real.
//   clock check
//     Succeeds if it is the only process on a working virtual clock.
//
// On failure it prints the reason and exits with 126, like a shell that cannot execute a command.

#include <cstdlib>
#include <iostream>
#include <string_view>

#include "try/clock/commands.h"

namespace try_::clock {
namespace {

absl::Status Dispatch([[maybe_unused]] int count, [[maybe_unused]] char** arguments) {
#ifdef __x86_64__
  const std::string_view name = count > 1 ? arguments[1] : "";
  if (name == "serve") return Serve();
  if (name == "check") return Check();
  if (const pid_t tracer = count > 3 ? std::atoi(arguments[2]) : 0; tracer > 0) {
    if (name == "run") return Run(tracer, Scope::kClocksAndTimeouts, arguments + 3);
    if (name == "run-wall") return Run(tracer, Scope::kWallClock, arguments + 3);
  }
  return absl::InvalidArgumentError("usage: clock serve | check | run[-wall] PID COMMAND...");
#else
  return absl::UnimplementedError("the virtual clock supports only x86-64");
#endif
}

}  // namespace
}  // namespace try_::clock

int main(int count, char** arguments) {
  const absl::Status status = try_::clock::Dispatch(count, arguments);
  if (!status.ok()) std::cerr << status.message() << "\n";
  std::_Exit(status.ok() ? 0 : 126);  // LeakSanitizer's exit handler fails in a traced process.
}

// Runs unmodified Linux programs deterministically: on a virtual clock, one thread at a time, and
// with seeded random numbers. It needs no privileges. The sandbox uses it through the Go package
// internal/host/lockstep, which also holds its tests. See: docs/internals/try.md#lockstep
//
// PAGE is the path of a file with a Page, which the client creates.
//
//   tracer serve PAGE
//     Serves the requests of protocol.h on standard input, a Unix stream socket. At the end of the
//     input it exits, which kills all programs.
//   tracer run-wall PAGE COMMAND...
//     Runs COMMAND untraced, with only its wall clock virtual, and exits as it does.
//   tracer check
//     Succeeds if it was started by `tracer serve`, and the clock works.
//
// On failure it prints the reason and exits with 126, like a shell that cannot execute a command.

#include <cstdlib>
#include <iostream>
#include <string_view>

#include "try/tracer/commands.h"

namespace try_::tracer {
namespace {

absl::Status Dispatch([[maybe_unused]] int count, [[maybe_unused]] char** arguments) {
#ifdef __x86_64__
  const std::string_view name = count > 1 ? arguments[1] : "";
  if (name == "check") return Check();
  if (name == "serve" && count == 3) return Serve(arguments[2]);
  if (name == "run-wall" && count > 3) return RunWall(arguments[2], arguments + 3);
  return absl::InvalidArgumentError("usage: tracer serve PAGE | run-wall PAGE COMMAND... | check");
#else
  return absl::UnimplementedError("the virtual clock supports only x86-64");
#endif
}

}  // namespace
}  // namespace try_::tracer

int main(int count, char** arguments) {
  const absl::Status status = try_::tracer::Dispatch(count, arguments);
  if (!status.ok()) std::cerr << status.message() << "\n";
  std::_Exit(status.ok() ? 0 : 126);  // LeakSanitizer's exit handler fails in a traced process.
}

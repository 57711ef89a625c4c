// The stopgap executable.

#include <csignal>
#include <cstdio>
#include <cstdlib>
#include <filesystem>

#include "base/command.h"
#include "cli/commands.h"

int main(int argc, char** argv) {
  // Write the report files even if standard output is a closed pipe. Unlike SIG_IGN, a handler is
  // not inherited by the programs that we start.
  std::signal(SIGPIPE, [](int) {});
  setenv("STOPGAP_CALLED", argv[0], /*overwrite=*/0);  // See base::Program.
  // A release archive has the scenarios next to the executable. See base::Root.
  std::error_code error;
  const auto directory = std::filesystem::read_symlink("/proc/self/exe", error).parent_path();
  if (std::filesystem::exists(directory / "scenarios", error)) {
    setenv("STOPGAP_ROOT", directory.c_str(), /*overwrite=*/0);
  }
  const int code = cli::RunCommand({argv + 1, argv + argc});
  const bool written = std::fflush(stdout) == 0 && std::ferror(stdout) == 0;
  if (!written) base::Warn("standard output cannot be written");
  return base::FinalExitCode(code, written);
}

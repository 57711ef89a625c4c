#include "try/config/reader.h"

#include <sys/mman.h>
#include <unistd.h>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "base/command.h"
#include "base/component.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "base/subprocess.h"

namespace try_::config {

absl::StatusOr<std::vector<std::string>> RunReader(std::vector<std::string> arguments,
                                                   const std::string& input) {
  static const auto* const program = new auto(base::Component("reader", "./sandbox"));
  RETURN_IF_ERROR(program->status());
  arguments.insert(arguments.begin(), **program);
  const int in = memfd_create("input", MFD_CLOEXEC), out = memfd_create("output", MFD_CLOEXEC);
  const absl::Cleanup closer = [&] {
    close(in);
    close(out);
  };
  if (out < 0 || pwrite(in, input.data(), input.size(), 0) != std::ssize(input))
    return base::UsageError("cannot create the input of ", **program);
  ASSIGN_OR_RETURN(const pid_t process,
                   base::Spawn(arguments, {.stdin_fd = in, .stdout_fd = out, .stderr_file = ""}));
  const int code = base::Wait(process).code;
  ASSIGN_OR_RETURN(const std::string output, base::ReadFile(absl::StrCat("/proc/self/fd/", out)));
  std::vector<std::string> lines = absl::StrSplit(output, '\n', absl::SkipEmpty());
  if (code == 0) return lines;
  if (lines.empty()) return base::UsageError(**program, " ended without a result");
  return base::UsageError(absl::StrJoin(lines, " "));
}

}  // namespace try_::config

// Exit codes, error reporting and environment settings that all commands share.

#ifndef BASE_COMMAND_H_
#define BASE_COMMAND_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"

namespace base {

inline constexpr int kExitOk = 0;
inline constexpr int kExitFailed = 1;      // A violation or bug was found.
inline constexpr int kExitUsage = 2;       // Invalid input, or an output could not be written.
inline constexpr int kExitIncomplete = 3;  // A limit or an interruption ended the search.
inline constexpr int kExitStale = 4;       // A convention has changed, or a file is out of date.
inline constexpr int kExitDiverged = 125;  // A replay was inconclusive; `git bisect run` skips it.

// Returns `code`, or kExitUsage if an output was not `written`. kExitFailed takes precedence.
inline int FinalExitCode(int code, bool written) {
  return written || code == kExitFailed ? code : kExitUsage;
}

// Returns an InvalidArgument error whose message is the concatenation of `parts`.
template <class... Parts>
absl::Status UsageError(const Parts&... parts) {
  return absl::InvalidArgumentError(absl::StrCat(parts...));
}

// Prints "stopgap: MESSAGE" to standard error as one line, escaping control characters.
void Warn(absl::string_view message);

// Returns an environment variable, or `fallback` if it is unset or empty.
std::string GetEnv(const char* name, const std::string& fallback = "");

// Returns the directory that contains scenarios/ and docs/.
inline std::string Root() { return GetEnv("STOPGAP_ROOT", "."); }

// Returns the name that the user invoked Stopgap by, for commands suggested in reports.
inline std::string Program() { return GetEnv("STOPGAP_CALLED", "./stopgap"); }

// Returns the Git revision that the launcher passed in.
inline std::string Revision() { return GetEnv("STOPGAP_REVISION", "unknown"); }

// Returns the revision on which the work tree is based, if the launcher has found that lifecycle/
// differs from it. Otherwise returns "".
inline std::string ChangedSince() { return GetEnv("STOPGAP_CHANGED_SINCE"); }

// Returns the shell command that replays the schedule `file`; empty if `file` is empty.
std::string ReplayCommand(const std::string& file);

// Joins words with spaces, and quotes those that a shell would interpret.
std::string ShellCommand(const std::vector<std::string>& words);

}  // namespace base

#endif  // BASE_COMMAND_H_

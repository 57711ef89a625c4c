// Assertions that abort the process in every build mode.
//
// Use them for bugs in Stopgap itself. Report invalid input as an absl::Status, and a violated
// property as a result value.

#ifndef BASE_CHECK_H_
#define BASE_CHECK_H_

#include <cstdio>
#include <cstdlib>

#include "absl/strings/string_view.h"

namespace base {

// Prints the location, condition and message to standard error, then aborts.
[[noreturn]] inline void CheckFailed(const char* file, int line, const char* condition,
                                     absl::string_view message) {
  std::fprintf(stderr, "%s:%d: check failed: %s: %.*s\n", file, line, condition,
               static_cast<int>(message.size()), message.data());
  std::fflush(stderr);
  std::abort();
}

}  // namespace base

// Aborts unless `condition` is true. `message` is evaluated only on failure.
#define STOPGAP_CHECK(condition, message)                             \
  do {                                                                \
    if (!(condition)) {                                               \
      ::base::CheckFailed(__FILE__, __LINE__, #condition, (message)); \
    }                                                                 \
  } while (false)

// Aborts. Marks code that cannot be reached, such as the end of an exhaustive switch.
#define STOPGAP_UNREACHABLE(message) \
  ::base::CheckFailed(__FILE__, __LINE__, "unreachable", (message))

#endif  // BASE_CHECK_H_

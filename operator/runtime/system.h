// The process's clocks, randomness and log. All functions are thread-safe.

#ifndef OPERATOR_RUNTIME_SYSTEM_H_
#define OPERATOR_RUNTIME_SYSTEM_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace ptah::runtime {

// Returns Unix milliseconds.
int64_t WallMs();
// Returns the milliseconds since the first call.
int64_t MonotonicMs();
// Returns 16 bytes from the kernel's random generator.
std::string Random16();

// Write one line with the time and level to standard error. Control characters are escaped.
void LogInfo(absl::string_view message);
void LogWarning(absl::string_view message);
void LogError(absl::string_view message);

}  // namespace ptah::runtime

#endif  // OPERATOR_RUNTIME_SYSTEM_H_

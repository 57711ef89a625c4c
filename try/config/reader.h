// Reads Kubernetes' YAML as kubectl does, by running the sandbox's program, which has its library.
// See: try/sandbox/internal/run/decode

#ifndef TRY_CONFIG_READER_H_
#define TRY_CONFIG_READER_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"

namespace try_::config {

// Returns the lines that the program prints for `arguments` and the standard input `input`.
// Errors: InvalidArgument with its message.
absl::StatusOr<std::vector<std::string>> RunReader(std::vector<std::string> arguments,
                                                   const std::string& input = "");

}  // namespace try_::config

#endif  // TRY_CONFIG_READER_H_

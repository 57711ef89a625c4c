// Early returns for absl::Status and absl::StatusOr. Debian 12's Abseil does not ship these macros.
//
// The enclosing function's return type must be implicitly constructible from an absl::Status.

#ifndef BASE_STATUS_MACROS_H_
#define BASE_STATUS_MACROS_H_

#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"

// Evaluates an absl::Status expression once and returns the status unless it is OK.
#define RETURN_IF_ERROR(...)                                             \
  do {                                                                   \
    if (absl::Status macro_status = (__VA_ARGS__); !macro_status.ok()) { \
      return macro_status;                                               \
    }                                                                    \
  } while (false)

// Evaluates an absl::StatusOr expression once. Returns its status on error; otherwise moves its
// value into `target`, which is a declaration or an lvalue:
//
//   ASSIGN_OR_RETURN(const std::string text, ReadFile(path));
//
// Expands to several statements, so it needs braces after `if` or `for`.
#define ASSIGN_OR_RETURN(target, ...) \
  BASE_ASSIGN_OR_RETURN(BASE_CONCAT(macro_result_, __LINE__), target, __VA_ARGS__)

#define BASE_ASSIGN_OR_RETURN(result, target, ...)     \
  auto result = (__VA_ARGS__);                         \
  if (!result.ok()) return std::move(result).status(); \
  target = *std::move(result)
#define BASE_CONCAT(a, b) BASE_CONCAT_EXPANDED(a, b)
#define BASE_CONCAT_EXPANDED(a, b) a##b

#endif  // BASE_STATUS_MACROS_H_

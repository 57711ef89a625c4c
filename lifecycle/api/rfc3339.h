// Converts between Unix milliseconds and Kubernetes timestamps (RFC 3339 in UTC).

#ifndef LIFECYCLE_API_RFC3339_H_
#define LIFECYCLE_API_RFC3339_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/strings/string_view.h"

namespace lifecycle::api {

// Returns, for example, "2024-01-01T00:00:30Z" or "2024-01-01T00:00:30.250Z". The fraction has
// three digits and is omitted if zero, so each time has one spelling. Supports years 1 to 9999.
std::string FormatRfc3339(int64_t ms);

// The inverse of FormatRfc3339. Returns nullopt for any other spelling.
std::optional<int64_t> ParseRfc3339(absl::string_view text);

// Equivalents for metav1.MicroTime, which always has six decimals: "2024-01-01T00:00:30.250000Z".
// Parsing truncates to milliseconds and returns nullopt for any other format.
std::string FormatMicroTime(int64_t ms);
std::optional<int64_t> ParseMicroTime(absl::string_view text);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_RFC3339_H_

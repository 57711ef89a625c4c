// Kubernetes API errors, carried in an absl::Status.
//
// The status preserves the server's HTTP code, reason and message. Branch on these rather than on
// the absl code, because similar errors give different guarantees: a 500 that names a webhook was
// rejected before storage, while after any other 500 the write may have been stored.
//
// See: lifecycle/rules/create_class.h, docs/internals/api-server.md#errors-by-reason.

#ifndef LIFECYCLE_API_ERRORS_H_
#define LIFECYCLE_API_ERRORS_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace lifecycle::api {

// Values of metav1.StatusReason.
inline constexpr char kAlreadyExists[] = "AlreadyExists";
inline constexpr char kConflict[] = "Conflict";
inline constexpr char kNotFound[] = "NotFound";
inline constexpr char kInvalid[] = "Invalid";
inline constexpr char kForbidden[] = "Forbidden";
inline constexpr char kUnauthorized[] = "Unauthorized";
inline constexpr char kTooManyRequests[] = "TooManyRequests";
inline constexpr char kTimeout[] = "Timeout";
inline constexpr char kServerTimeout[] = "ServerTimeout";
inline constexpr char kInternalError[] = "InternalError";
inline constexpr char kBadRequest[] = "BadRequest";

// An error response. `code` is the HTTP status, or 0 if no response arrived (connection lost,
// context cancelled). `reason` may be empty.
struct ApiError {
  int code = 0;
  std::string reason;
  std::string message;
  friend bool operator==(const ApiError&, const ApiError&) = default;
};

// Returns a Status that carries `error`. The absl code is chosen for printing only.
absl::Status ToStatus(const ApiError& error);

// Returns the API error in `status`, or nullopt if it is OK or was not made by ToStatus.
std::optional<ApiError> ApiErrorOf(const absl::Status& status);

// NotFound (404): the read or write saw no such object; nothing was stored.
bool IsNotFound(const absl::Status& status);
// Conflict (409): the precondition failed; nothing was stored.
bool IsConflict(const absl::Status& status);
// AlreadyExists (409): the name is taken, possibly by the caller's own earlier create.
bool IsAlreadyExists(const absl::Status& status);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_ERRORS_H_

// Kubernetes API errors, carried in an absl::Status.
//
// The status preserves the server's HTTP code, reason and message. Branch on these rather than on
// the absl code, because similar errors give different guarantees: a 500 that names a webhook was
// rejected before storage, while after any other 500 the write may have been stored.
//
// See: lifecycle/rules/create_class.h, docs/internals/design.md#the-simulated-api-server.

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
// The client's own reason, with code 0, for a request of which it has sent no byte.
inline constexpr char kNotSent[] = "NotSent";
// The client's own reason for a request that a filter of the API server has not let in, because the
// server is busy, starting or stopping.
inline constexpr char kRetryLater[] = "RetryLater";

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

struct ErrorHeaders {
  absl::string_view content_type = {};
  bool has_retry_after = false;
};

// Returns the error for an HTTP response. The body is a Status or, as from priority and fairness or
// a load balancer, any text. The reason NotFound is kept only if the Status names an object.
absl::Status DecodeError(int code, absl::string_view body, const ErrorHeaders& headers = {});

// Returns the API error in `status`, or nullopt if it is OK or was not made by ToStatus.
std::optional<ApiError> ApiErrorOf(const absl::Status& status);

// Client names the request in its error, for example "create job/a". RequestOf returns that name,
// or an empty string.
absl::Status WithRequest(absl::Status error, absl::string_view request);
std::string RequestOf(const absl::Status& error);

// NotFound (404): the read or write saw no such object; nothing was stored.
bool IsNotFound(const absl::Status& status);
// Conflict (409): the precondition failed; nothing was stored. Not true of a quota's conflict.
bool IsConflict(const absl::Status& status);
// The same code and reason, because admission could not update a ResourceQuota; nothing was stored.
bool IsQuotaConflict(const ApiError& error);
// AlreadyExists (409): the name is taken, possibly by the caller's own earlier create.
bool IsAlreadyExists(const absl::Status& status);

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_ERRORS_H_

#include "lifecycle/api/errors.h"

#include <nlohmann/json.hpp>

#include "absl/strings/ascii.h"
#include "absl/strings/cord.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace lifecycle::api {
namespace {

constexpr char kPayloadUrl[] = "operator.ptah.run/api-error";
constexpr char kRequestUrl[] = "operator.ptah.run/request";

absl::StatusCode PrintableCode(const ApiError& error) {
  switch (error.code) {
    case 0:
      return absl::StatusCode::kUnavailable;
    case 400:
    case 422:
      return absl::StatusCode::kInvalidArgument;
    case 401:
      return absl::StatusCode::kUnauthenticated;
    case 403:
      return absl::StatusCode::kPermissionDenied;
    case 404:
      return absl::StatusCode::kNotFound;
    case 409:
      return error.reason == kAlreadyExists ? absl::StatusCode::kAlreadyExists
                                            : absl::StatusCode::kAborted;
    case 429:
      return absl::StatusCode::kResourceExhausted;
    case 504:
      return absl::StatusCode::kDeadlineExceeded;
    default:
      return absl::StatusCode::kInternal;
  }
}

bool HasReason(const absl::Status& status, int code, absl::string_view reason) {
  if (status.ok()) return false;
  const std::optional<ApiError> error = ApiErrorOf(status);
  return error && error->code == code && error->reason == reason;
}

// The filters of k8s.io/apiserver that turn a request away each ask for a retry, in one of two
// forms, and their words vary. A timeout also has Retry-After, but another code. A proxy's 503 is
// no Status, and may follow the write.
//
//   429 in plain text     WithPriorityAndFairness, WithMaxInFlightLimit, WithRetryAfter
//   503 as a Status       WithWaitGroup, and WithMuxAndDiscoveryComplete during the start
bool IsPlainAnswerOfAFilter(int code, const ErrorHeaders& headers) {
  return headers.has_retry_after && code == 429 &&
         headers.content_type == "text/plain; charset=utf-8";
}

bool IsStatusOfAFilter(int code, absl::string_view reason, const ErrorHeaders& headers) {
  return headers.has_retry_after && code == 503 && reason == "ServiceUnavailable";
}

}  // namespace

absl::Status ToStatus(const ApiError& error) {
  absl::Status status(PrintableCode(error), error.message);
  status.SetPayload(kPayloadUrl, absl::Cord(absl::StrCat(error.code, "\n", error.reason)));
  return status;
}

absl::Status DecodeError(int code, absl::string_view body, const ErrorHeaders& headers) {
  using nlohmann::json;
  const json status = json::parse(body.begin(), body.end(), nullptr, /*allow_exceptions=*/false);
  const auto text = [](const json& object, const char* name) {
    const auto found = object.find(name);
    return found != object.end() && found->is_string() ? found->get<std::string>() : std::string();
  };
  if (text(status, "kind") != "Status") {
    const absl::string_view start = absl::StripAsciiWhitespace(body).substr(0, 200);
    return ToStatus({code, IsPlainAnswerOfAFilter(code, headers) ? kRetryLater : "",
                     absl::StrCat("HTTP ", code, ": ", start)});
  }
  std::string reason = text(status, "reason");
  const auto details = status.find("details");
  if (reason == kNotFound && (details == status.end() || text(*details, "name").empty()))
    reason.clear();
  if (IsStatusOfAFilter(code, reason, headers)) reason = kRetryLater;
  return ToStatus({code, reason, text(status, "message")});
}

std::optional<ApiError> ApiErrorOf(const absl::Status& status) {
  const absl::optional<absl::Cord> payload = status.GetPayload(kPayloadUrl);
  if (!payload) return std::nullopt;
  const std::string text(*payload);
  const std::pair<absl::string_view, absl::string_view> parts =
      absl::StrSplit(text, absl::MaxSplits('\n', 1));
  ApiError error;
  if (!absl::SimpleAtoi(parts.first, &error.code)) return std::nullopt;
  error.reason = std::string(parts.second);
  error.message = std::string(status.message());
  return error;
}

absl::Status WithRequest(absl::Status error, absl::string_view request) {
  error.SetPayload(kRequestUrl, absl::Cord(request));
  return error;
}

std::string RequestOf(const absl::Status& error) {
  return std::string(error.GetPayload(kRequestUrl).value_or(absl::Cord()));
}

bool IsQuotaConflict(const ApiError& error) {
  return error.code == 409 && error.reason == kConflict &&
         absl::StartsWith(error.message, "Operation cannot be fulfilled on resourcequotas \"");
}

bool IsNotFound(const absl::Status& status) { return HasReason(status, 404, kNotFound); }
bool IsConflict(const absl::Status& status) {
  return HasReason(status, 409, kConflict) && !IsQuotaConflict(*ApiErrorOf(status));
}
bool IsAlreadyExists(const absl::Status& status) { return HasReason(status, 409, kAlreadyExists); }

}  // namespace lifecycle::api

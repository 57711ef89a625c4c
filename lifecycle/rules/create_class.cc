#include "lifecycle/rules/create_class.h"

#include <algorithm>
#include <iterator>
#include <optional>
#include <string>

#include "absl/strings/match.h"
#include "absl/strings/strip.h"
#include "lifecycle/api/errors.h"

namespace lifecycle::rules {
namespace {

// Authentication, authorization, validation, malformed, absent or terminating namespace.
constexpr int kRefusals[] = {400, 401, 403, 404, 405, 406, 413, 415, 422};

// Returns true if `message` contains `before`, a non-empty quoted name, then `after`.
bool NamesAWebhook(absl::string_view message, absl::string_view before, absl::string_view after) {
  const size_t start = message.find(before);
  if (start == absl::string_view::npos) return false;
  const absl::string_view rest = message.substr(start + before.size());
  const size_t end = rest.find('"');
  return end != absl::string_view::npos && end > 0 && absl::StartsWith(rest.substr(end + 1), after);
}

// A webhook chooses its own status code, so a denial is recognized by the API server's message.
bool WebhookDenied(const CreateResponse& response) {
  return response.code >= 400 &&
         NamesAWebhook(response.message, "admission webhook \"", " denied the request");
}

bool WebhookCouldNotBeCalled(const CreateResponse& response) {
  return response.code == 500 && response.reason == api::kInternalError &&
         NamesAWebhook(response.message, "failed calling webhook \"", "");
}

bool EndedBeforeStorage(const CreateResponse& response) {
  if (response.code == 0) return response.reason == api::kNotSent;
  if (api::IsQuotaConflict(
          {response.code, std::string(response.reason), std::string(response.message)})) {
    return true;
  }
  if (WebhookDenied(response) || WebhookCouldNotBeCalled(response)) return true;
  if (response.reason == api::kRetryLater) return true;
  // Another 429 may come from a proxy, after the write.
  if (response.code == 429) return response.reason == api::kTooManyRequests;
  return std::find(std::begin(kRefusals), std::end(kRefusals), response.code) !=
         std::end(kRefusals);
}

}  // namespace

CreateClass ClassifyCreate(const CreateResponse& response) {
  if (response.code == 200 || response.code == 201) return CreateClass::kStored;
  if (response.code == 409 && response.reason == api::kAlreadyExists) {
    return CreateClass::kAlreadyExists;
  }
  return EndedBeforeStorage(response) ? CreateClass::kRefusedBeforeStoring
                                      : CreateClass::kAmbiguous;
}

CreateClass ClassifyCreate(const absl::Status& status) {
  if (status.ok()) return CreateClass::kStored;
  const std::optional<api::ApiError> error = api::ApiErrorOf(status);
  if (!error) return CreateClass::kAmbiguous;
  return ClassifyCreate(
      CreateResponse{.code = error->code, .reason = error->reason, .message = error->message});
}

bool WasRefused(const absl::Status& response) {
  if (ClassifyCreate(response) != CreateClass::kRefusedBeforeStoring) return false;
  const api::ApiError error = *api::ApiErrorOf(response);
  return error.code != 404 || WebhookDenied({error.code, error.reason, error.message});
}

bool MayBePersistent(const absl::Status& response) {
  if (!WasRefused(response)) return false;
  const api::ApiError error = *api::ApiErrorOf(response);
  return error.code != 0 && error.code != 429 && error.code < 500 && !api::IsQuotaConflict(error);
}

}  // namespace lifecycle::rules

#include "lifecycle/dispatch/refusal.h"

#include <algorithm>
#include <array>
#include <string>

#include "absl/strings/str_cat.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/kind.h"
#include "lifecycle/api/names.h"
#include "lifecycle/rules/create_class.h"

namespace lifecycle::dispatch {

namespace {

// Returns whether the controller itself failed on what it read, and so will fail again.
bool IsCausedByStoredState(const absl::Status& error) {
  const bool is_definite = absl::IsFailedPrecondition(error) || absl::IsInvalidArgument(error) ||
                           absl::IsDataLoss(error) || absl::IsInternal(error);
  return is_definite && !api::ApiErrorOf(error);
}

std::string WithItsRequest(const absl::Status& error) {
  const std::string request = api::RequestOf(error);
  return absl::StrCat(request, request.empty() ? "" : ": ", error.message());
}

bool IsAboutAPlan(const absl::Status& error) {
  using enum api::Kind;
  const std::string request = api::RequestOf(error);
  const auto names = [&](api::Kind kind) {
    return request.contains(" " + api::ShortName({kind, "", ""})) ||
           request == absl::StrCat("list ", api::KindName(kind));
  };
  return std::ranges::any_of(std::array{kPtahSchemaPlan, kPtahSchemaPlanChunk, kPtahSchemaApproval,
                                        kPtahMigrationPlan, kPtahMigrationApproval},
                             names);
}

}  // namespace

void ReportRefusal(const absl::Status& refusal, absl::string_view reason, const api::Key& about,
                   api::Client& client) {
  client.Journal("report-a-refusal");
  client.Event(
      about, true, reason,
      absl::StrCat("the API server rejected the request; an administrator may need to allow it: ",
                   WithItsRequest(refusal)));
}

api::PassResult ReportRefusal(api::PassResult ended, const api::Key& resource,
                              api::Client& client) {
  if (rules::MayBePersistent(ended.status)) {
    ReportRefusal(ended.status, api::event::kRequestRefused, resource, client);
  } else if (api::ApiErrorOf(ended.status) && !api::RequestOf(ended.status).empty()) {
    client.Journal("report-a-refusal");
    client.Event(resource, true, api::event::kRequestFailed,
                 "a request has failed, and is retried: " + WithItsRequest(ended.status));
  } else if (IsCausedByStoredState(ended.status)) {
    client.Journal("report-a-failed-pass");
    client.Event(resource, true, api::event::kReconcileFailed, ended.status.message());
  }
  return ended;
}

std::optional<std::string> LastingCauseOf(const absl::Status& error, const api::Key& resource) {
  if (!rules::WasRefused(error) && !IsCausedByStoredState(error)) return std::nullopt;
  const std::string request = api::RequestOf(error);
  const bool status_is_unwritable =
      absl::IsDataLoss(error) ||
      request == absl::StrCat("patch ", api::ShortName(resource), " status");
  if (status_is_unwritable || request.starts_with("create job/")) return std::nullopt;
  return WithItsRequest(error);
}

std::optional<std::string> ReportRefusedPlan(const absl::Status& error, const api::Key& resource,
                                             api::Client& client) {
  if (!rules::WasRefused(error) || !IsAboutAPlan(error)) return std::nullopt;
  client.Journal("report-a-refused-plan");
  ReportRefusal(api::PassResult::Error(error), resource, client);
  return "the plan cannot be published: " + WithItsRequest(error);
}

}  // namespace lifecycle::dispatch

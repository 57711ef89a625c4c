#include "operator/manager/endpoints.h"

#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "lifecycle/admission/operator_admission.h"
#include "lifecycle/api/errors.h"
#include "operator/kube/admission_review.h"
#include "operator/runtime/system.h"

namespace ptah::manager {
namespace {

// Less than timeoutSeconds in operator/config/webhook, so that the client sees the cause.
constexpr int64_t kReviewTimeoutMs = 9'000;

// Serves the reads of one review.
class ReviewReader final : public api::DirectReader {
 public:
  explicit ReviewReader(const Process& process) : client_(process.credentials, process.abort) {}

  api::AnyStored Read(const api::Key& key) const override {
    const absl::StatusOr<api::AnyStored> stored = Client().Get(key);
    if (!api::IsNotFound(stored.status())) status_.Update(stored.status());
    return stored.value_or(api::AnyStored{});
  }
  std::vector<api::AnyStored> List(api::Kind kind, const std::string& namespace_) const override {
    absl::StatusOr<std::vector<api::AnyStored>> listed = Client().List(kind, namespace_);
    status_.Update(listed.status());
    return std::move(listed).value_or(std::vector<api::AnyStored>{});
  }
  int64_t WallMs() const override { return runtime::WallMs(); }
  absl::Status status() const override { return status_; }

 private:
  kube::ApiClient& Client() const {
    client_.set_timeout_ms(deadline_ms_ - runtime::MonotonicMs());
    return client_;
  }

  const int64_t deadline_ms_ = runtime::MonotonicMs() + kReviewTimeoutMs;
  mutable kube::ApiClient client_;
  mutable absl::Status status_;
};

api::AdmissionResponse Review(Process& process, const api::AdmissionRequest& request) {
  const lifecycle::admission::OperatorAdmission admission(process.options.configuration);
  api::AdmissionResponse response = admission.Review(request, ReviewReader(process));
  process.metrics.RecordReview(request.key.kind, response.status);
  if (!response.status.ok()) {
    runtime::LogWarning(absl::StrCat("denied ", kube::Describe(request.key), " from ",
                                     request.sender, ": ", response.status.message()));
  }
  return response;
}

auto ReviewHandler(Process& process, kube::AdmissionPhase phase) {
  return [&process, phase](const std::string& body) -> runtime::Reply {
    const absl::StatusOr<std::string> review = kube::RespondToReview(
        body, phase,
        [&](const api::AdmissionRequest& request) { return Review(process, request); });
    if (!review.ok()) return {400, std::string(review.status().message())};
    return {200, *review, "application/json"};
  };
}

}  // namespace

runtime::ServerOptions WebhookEndpoints(Process& process) {
  runtime::ServerOptions server;
  server.address = process.options.webhook_address;
  server.certificate_directory = process.options.certificate_directory;
  server.threads = 8;
  server.post["/mutate"] = ReviewHandler(process, kube::AdmissionPhase::kMutating);
  server.post["/validate"] = ReviewHandler(process, kube::AdmissionPhase::kValidating);
  return server;
}

runtime::ServerOptions MonitoringEndpoints(Process& process) {
  using runtime::Reply;
  runtime::ServerOptions server;
  server.address = process.options.http_address;
  server.get["/healthz"] = [](const std::string&) { return Reply{200, "ok\n"}; };
  server.get["/readyz"] = [&process](const std::string&) {
    return process.stop.IsSet() ? Reply{503, "shutting down\n"} : Reply{200, "ok\n"};
  };
  server.get["/metrics"] = [&process](const std::string&) {
    return Reply{200, process.metrics.Render(), "text/plain; version=0.0.4"};
  };
  return server;
}

}  // namespace ptah::manager

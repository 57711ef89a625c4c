#include "model/passes/releases.h"

#include <variant>

#include "base/check.h"
#include "lifecycle/admission/operator_admission.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/core.pb.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/schema.pb.h"
#include "lifecycle/dispatch/fence.h"
#include "model/passes/operator_calls.h"
#include "model/passes/permissions.h"

namespace model {
namespace {

namespace api = lifecycle::api;

// Returns the manager image recorded on a new object, or an empty string.
std::string ManagerOf(const api::AdmissionRequest& request) {
  if (request.after == nullptr) return "";
  switch (request.key.kind) {
    case api::Kind::kJob: {
      const auto& annotations =
          static_cast<const api::Job&>(*request.after).metadata().annotations();
      const auto found = annotations.find(api::annotation::kControllerImage);
      return found == annotations.end() ? "" : found->second;
    }
    case api::Kind::kPtahSchemaPlan:
      return static_cast<const api::PtahSchemaPlan&>(*request.after).spec().controller_image();
    case api::Kind::kPtahMigrationPlan:
      return static_cast<const api::PtahMigrationPlan&>(*request.after).spec().controller_image();
    default:
      return "";
  }
}

// An Env that supports only list calls.
class ListingEnv final : public api::Env {
 public:
  explicit ListingEnv(const api::DirectReader& reader) : reader_(reader) {}
  api::Response Execute(const api::Call& call) override {
    const auto* list = std::get_if<api::ListCall>(&call.body);
    STOPGAP_CHECK(list != nullptr, "the stored-state check may only list objects");
    api::Response response;
    response.list = reader_.List(list->kind, list->namespace_);
    return response;
  }

 private:
  const api::DirectReader& reader_;
};

}  // namespace

absl::Status MayStart(const api::Configuration& release, const api::DirectReader& reader) {
  ListingEnv env(reader);
  api::Client client(env, release.user);
  return lifecycle::dispatch::CheckStoredState(client, release.controller_state_version);
}

[[gnu::weak]] api::AdmissionResponse CallWebhook(const api::Admission& webhook,
                                                 const api::AdmissionRequest& request,
                                                 const api::DirectReader& reader) {
  return webhook.Review(request, reader);
}

ReleaseAdmission::ReleaseAdmission(const std::vector<api::Configuration>& releases) {
  STOPGAP_CHECK(!releases.empty(), "at least one release is required");
  for (const api::Configuration& release : releases) {
    releases_.push_back({release.controller_image,
                         std::make_unique<lifecycle::admission::OperatorAdmission>(release)});
  }
}

api::AdmissionResponse ReleaseAdmission::Review(const api::AdmissionRequest& request,
                                                const api::DirectReader& reader) const {
  const std::string manager = ManagerOf(request);
  const AuthorizedReader authorized(reader);
  for (const Release& release : releases_) {
    if (release.controller_image == manager)
      return CallWebhook(*release.webhook, request, authorized);
  }
  return CallWebhook(*releases_.front().webhook, request, authorized);
}

}  // namespace model

#include "operator/manager/cluster_env.h"

#include <variant>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/meta.pb.h"
#include "operator/manager/watches.h"
#include "operator/runtime/system.h"

namespace ptah::manager {
namespace {

constexpr int64_t kEventTimeoutMs = 3'000;
// A polling pass emits the same Event every few seconds.
constexpr int64_t kEventRepeatMs = 300'000;

}  // namespace

ClusterEnv::ClusterEnv(Process& process, const kube::Latch& cancel)
    : process_(process),
      client_(process.credentials, cancel),
      event_client_(process.credentials, cancel) {
  event_client_.set_timeout_ms(kEventTimeoutMs);
}

void ClusterEnv::BeginPass(const api::Key& resource) {
  resource_ = resource;
  resource_uid_.clear();
}

api::Response ClusterEnv::Execute(const api::Call& call) {
  api::Response response;
  response.status = std::visit([&](const auto& body) { return Handle(body, response); }, call.body);
  return response;
}

absl::Status ClusterEnv::ConfirmLeadership() {
  if (!process_.election || process_.election->Confirm()) return absl::OkStatus();
  return api::ToStatus({0, api::kNotSent, "this process is no longer the leader"});
}

absl::Status ClusterEnv::Handle(const api::ReadCall& call, api::Response& response) {
  const bool is_cached = call.freshness == api::Freshness::kCached && IsCached(call.key.kind);
  ASSIGN_OR_RETURN(response.stored,
                   is_cached ? process_.cache.Get(call.key) : client_.Get(call.key));
  if (call.key == resource_) resource_uid_ = api::MetaOf(*response.stored.object).uid();
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::ListCall& call, api::Response& response) {
  const bool is_cached = call.freshness == api::Freshness::kCached && IsCached(call.kind);
  ASSIGN_OR_RETURN(response.list, is_cached ? process_.cache.List(call.kind, call.namespace_)
                                            : client_.List(call.kind, call.namespace_));
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::Request& call, api::Response& response) {
  RETURN_IF_ERROR(ConfirmLeadership());
  ASSIGN_OR_RETURN(response.stored, client_.Write(call));
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::LogCall& call, api::Response& response) {
  ASSIGN_OR_RETURN(response.bytes, client_.ReadLog(call));
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::WallClockCall&, api::Response& response) {
  response.time_ms = runtime::WallMs();
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::MonotonicClockCall&, api::Response& response) {
  response.time_ms = runtime::MonotonicMs();
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::RandomCall&, api::Response& response) {
  response.bytes = runtime::Random16();
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::EventCall& call, api::Response&) {
  const std::string uid = call.about == resource_ ? resource_uid_ : "";
  const std::string text =
      absl::StrCat(kube::Describe(call.about), ": ", call.reason, ": ", call.message);
  const int64_t now_ms = runtime::MonotonicMs();
  std::erase_if(recent_events_,
                [now_ms](const auto& event) { return now_ms - event.second >= kEventRepeatMs; });
  if (recent_events_.contains(uid + text)) return absl::OkStatus();
  (call.warning ? runtime::LogWarning : runtime::LogInfo)(text);
  RETURN_IF_ERROR(ConfirmLeadership());
  const absl::Status created = event_client_.CreateEvent(call, uid, runtime::WallMs());
  if (created.ok()) {
    recent_events_[uid + text] = now_ms;
  } else {
    runtime::LogWarning(absl::StrCat("creating an Event: ", created.message()));
  }
  return created;
}

absl::Status ClusterEnv::Handle(const api::JournalCall& call, api::Response&) {
  if (process_.options.verbose)
    runtime::LogInfo(absl::StrCat(kube::Describe(resource_), ": ", call.rule));
  return absl::OkStatus();
}

absl::Status ClusterEnv::Handle(const api::CountCall& call, api::Response&) {
  process_.metrics.Count(std::string(call.counter),
                         {{"family", std::string(call.family)}, {"operation", call.operation}});
  return absl::OkStatus();
}

}  // namespace ptah::manager

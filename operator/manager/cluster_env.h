// The Env that connects the lifecycle to a real cluster.
//
// See: docs/internals/design.md#the-env-interface.

#ifndef OPERATOR_MANAGER_CLUSTER_ENV_H_
#define OPERATOR_MANAGER_CLUSTER_ENV_H_

#include <cstdint>
#include <map>
#include <string>

#include "lifecycle/api/env.h"
#include "operator/kube/api_client.h"
#include "operator/manager/process.h"

namespace ptah::manager {

// Each thread needs its own Env.
class ClusterEnv final : public api::Env {
 public:
  // Setting `cancel` fails all requests. Both arguments must outlive the Env.
  ClusterEnv(Process& process, const kube::Latch& cancel);

  // Names the resource of the following calls, for logs and Events.
  void BeginPass(const api::Key& resource);
  api::Response Execute(const api::Call& call) override;
  // Returns the longest Retry-After since the last call, or 0.
  int64_t TakeRetryAfterMs() { return client_.TakeRetryAfterMs(); }

 private:
  absl::Status Handle(const api::ReadCall& call, api::Response& response);
  absl::Status Handle(const api::ListCall& call, api::Response& response);
  absl::Status Handle(const api::Request& call, api::Response& response);
  absl::Status Handle(const api::LogCall& call, api::Response& response);
  absl::Status Handle(const api::WallClockCall& call, api::Response& response);
  absl::Status Handle(const api::MonotonicClockCall& call, api::Response& response);
  absl::Status Handle(const api::RandomCall& call, api::Response& response);
  absl::Status Handle(const api::EventCall& call, api::Response& response);
  absl::Status Handle(const api::JournalCall& call, api::Response& response);
  absl::Status Handle(const api::CountCall& call, api::Response& response);
  absl::Status ConfirmLeadership();

  Process& process_;
  kube::ApiClient client_;
  kube::ApiClient event_client_;
  api::Key resource_;
  std::string resource_uid_;
  std::map<std::string, int64_t> recent_events_;  // The MonotonicMs of each, by UID and text.
};

}  // namespace ptah::manager

#endif  // OPERATOR_MANAGER_CLUSTER_ENV_H_

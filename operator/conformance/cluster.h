// The live system of a replay: a sandbox with kube-apiserver, PostgreSQL and the manager, in which
// nothing happens until it is requested. Each method returns once all processes are idle.
//
// Unless stated otherwise, the only error is Unavailable: the sandbox or a program has failed.
//
// See: ControlRequest in try/sandbox/sandbox.proto.

#ifndef OPERATOR_CONFORMANCE_CLUSTER_H_
#define OPERATOR_CONFORMANCE_CLUSTER_H_

#include <cstdint>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "operator/conformance/compare.h"
#include "operator/conformance/installation.h"
#include "try/sandbox/client.h"

namespace conformance {

using HttpMessage = try_::protocol::HttpMessage;

class Cluster {
 public:
  explicit Cluster(const Installation& installation);

  // Starts kube-apiserver with the operator's manifests, and an empty database.
  absl::Status Open();

  absl::Status Start(const std::vector<std::string>& command, bool hold_requests);
  absl::Status KillAll();
  absl::Status SetTime(int64_t unix_ms);
  // Returns the response, whatever its code.
  absl::StatusOr<HttpMessage> Send(const HttpMessage& request);
  // Responds to one of held().
  absl::Status Respond(uint64_t id, int code, const std::string& body);
  // See ControlRequest.Cluster.
  absl::Status RunControllers(const std::vector<std::string>& names,
                              const std::vector<std::string>& frozen, const std::string& pod_stub);
  // Returns the output of psql, without the final newline.
  absl::StatusOr<std::string> RunSql(const std::string& sql);

  // The state after the last call. Objects and logs are keyed by UID.
  const std::map<std::string, Json>& objects() const { return objects_; }
  const std::map<std::string, std::string>& pod_logs() const { return pod_logs_; }
  const auto& held() const { return last_.held(); }
  const auto& output() const { return last_.output(); }
  int64_t unix_ms() const { return last_.unix_ms(); }

 private:
  absl::StatusOr<try_::protocol::Response> Exchange(const try_::protocol::Request& request);
  absl::Status Control(const try_::protocol::ControlRequest& action);

  const Installation installation_;
  try_::SandboxClient client_;
  try_::protocol::Controlled last_;
  std::map<std::string, Json> objects_;
  std::map<std::string, std::string> pod_logs_;
};

// Returns `text` as one word of a shell command.
std::string ShellWord(const std::string& text);

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_CLUSTER_H_

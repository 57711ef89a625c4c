#include "operator/conformance/cluster.h"

#include <poll.h>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/status_macros.h"

namespace conformance {

namespace protocol = try_::protocol;

std::string ShellWord(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "'\\''"}}), "'");
}

Cluster::Cluster(const Installation& installation)
    : installation_(installation),
      client_({installation.sandbox, "--directory", installation.temporary},
              installation.temporary + "/sandbox.log") {}

absl::StatusOr<protocol::Response> Cluster::Exchange(const protocol::Request& request) {
  client_.Send(request);
  for (;;) {
    if (std::optional<protocol::Response> response = client_.Next()) {
      if (response->has_failed()) return absl::UnavailableError(response->failed().message());
      return *std::move(response);
    }
    if (!client_.IsAlive()) {
      return absl::UnavailableError("the sandbox has exited: " + client_.ExitReason());
    }
    pollfd readable = {.fd = client_.fd(), .events = POLLIN, .revents = 0};
    if (poll(&readable, 1, -1) < 0) return absl::UnavailableError("interrupted");
    client_.Receive();
  }
}

absl::Status Cluster::Control(const protocol::ControlRequest& action) {
  protocol::Request request;
  *request.mutable_control() = action;
  ASSIGN_OR_RETURN(const protocol::Response response, Exchange(request));
  last_ = response.controlled();
  for (const auto& [uid, text] : last_.changed()) {
    if (text.empty()) {
      objects_.erase(uid);
    } else {
      objects_[uid] = Json::parse(text);
    }
  }
  for (const auto& [uid, log] : last_.pod_logs()) pod_logs_[uid] = log;
  return absl::OkStatus();
}

absl::Status Cluster::Open() {
  protocol::Request request;
  protocol::OpenRequest& open = *request.mutable_open();
  try_::config::Campaign& campaign = *open.mutable_campaign();
  const std::string config = installation_.source + "/operator/config/";
  campaign.add_crds(config + "crd/crds.yaml");
  campaign.add_apply(config + "rbac/rbac.yaml");
  campaign.add_apply(config + "webhook/webhooks.yaml");
  campaign.set_service_account("ptah-system/ptah-operator");
  open.set_assets(installation_.assets);
  open.set_tracer(installation_.tracer);
  const std::string database = ShellWord(installation_.source + "/operator/example/database");
  campaign.set_dependency(
      absl::StrCat("exec ", database, " serve ", ShellWord(installation_.ptah + "/database")));
  campaign.set_dependency_dump(database + " sql --command SELECT");  // Succeeds once it is ready.
  // The Pod stub of RunControllers() needs these paths.
  try_::config::Process& process = *campaign.add_processes();
  process.add_files(installation_.ptah + "/ptah-runner");
  process.add_files(installation_.temporary);
  RETURN_IF_ERROR(Exchange(request).status());
  return Control({});
}

absl::Status Cluster::Start(const std::vector<std::string>& command, bool hold_requests) {
  protocol::ControlRequest action;
  action.mutable_start()->mutable_command()->Assign(command.begin(), command.end());
  action.mutable_start()->set_hold_requests(hold_requests);
  return Control(action);
}

absl::Status Cluster::KillAll() {
  protocol::ControlRequest action;
  action.set_kill_all(true);
  return Control(action);
}

absl::Status Cluster::SetTime(int64_t unix_ms) {
  protocol::ControlRequest action;
  action.set_unix_ms(unix_ms);
  return Control(action);
}

absl::StatusOr<HttpMessage> Cluster::Send(const HttpMessage& request) {
  protocol::ControlRequest action;
  *action.mutable_send() = request;
  RETURN_IF_ERROR(Control(action));
  return last_.response();
}

absl::Status Cluster::Respond(uint64_t id, int code, const std::string& body) {
  protocol::ControlRequest action;
  action.mutable_respond()->set_id(id);
  action.mutable_respond()->set_code(code);
  action.mutable_respond()->set_body(body);
  return Control(action);
}

absl::Status Cluster::RunControllers(const std::vector<std::string>& names,
                                     const std::vector<std::string>& frozen,
                                     const std::string& pod_stub) {
  protocol::ControlRequest action;
  action.mutable_cluster()->mutable_controllers()->Assign(names.begin(), names.end());
  action.mutable_cluster()->mutable_frozen()->Assign(frozen.begin(), frozen.end());
  action.mutable_cluster()->set_pod_stub(pod_stub);
  return Control(action);
}

absl::StatusOr<std::string> Cluster::RunSql(const std::string& sql) {
  protocol::ControlRequest action;
  action.set_shell(absl::StrCat(ShellWord(installation_.source + "/operator/example/database"),
                                " sql --command ", ShellWord(sql)));
  RETURN_IF_ERROR(Control(action));
  return std::string(absl::StripTrailingAsciiWhitespace(last_.response().body()));
}

}  // namespace conformance

#include "operator/conformance/manager.h"

#include <algorithm>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/runner_contract.h"
#include "model/passes/faults.h"

namespace conformance {
namespace {

namespace api = lifecycle::api;

// The sandbox has its own network, so these ports are free.
constexpr char kMetricsAddress[] = "127.0.0.1:8082";
constexpr char kUnusedWebhookAddress[] = "127.0.0.1:9444";
constexpr char kNotScheduled[] = "the schedule has no pass now";
constexpr size_t kLogLinesMax = 5;

std::string WithoutQuery(const HttpMessage& request) {
  return request.path().substr(0, request.path().find('?'));
}

bool ReadsAResource(const HttpMessage& request) {
  return request.method() == "GET" && (absl::StrContains(request.path(), "/ptahschemas/") ||
                                       absl::StrContains(request.path(), "/ptahmigrations/"));
}

bool IsWrite(const HttpMessage& request) {
  return request.method() != "GET" && !WithoutQuery(request).ends_with("/events");
}

absl::Status NotScheduled() { return api::ToStatus({503, "ServiceUnavailable", kNotScheduled}); }

// Names the preconditions of a write. The API server checks their values.
std::string Preconditions(bool has_version, bool has_uid) {
  return absl::StrCat(has_version ? "resourceVersion" : "no resourceVersion", ", ",
                      has_uid ? "uid" : "no uid");
}

absl::Status ComparePreconditions(const api::Request& sent, const HttpMessage& request) {
  if (sent.verb == api::Verb::kCreate) return absl::OkStatus();
  const Json body = Json::parse(request.body(), nullptr, /*allow_exceptions=*/false);
  const auto has = [&](const char* name) {
    const char* section = sent.verb == api::Verb::kDelete ? "/preconditions/" : "/metadata/";
    return !TextAt(body, absl::StrCat(section, name).c_str()).empty();
  };
  const std::string simulated = Preconditions(sent.version != 0, !sent.uid.empty());
  const std::string live = Preconditions(has("resourceVersion"), has("uid"));
  if (simulated == live) return absl::OkStatus();
  return Diverged({{"the preconditions", simulated, live}});
}

// Adds a line above the differences of a divergence.
absl::Status During(const std::string& context, const absl::Status& status) {
  if (!absl::IsAborted(status)) return status;
  return absl::AbortedError(absl::StrCat(context, "\n", status.message()));
}

}  // namespace

absl::Status Manager::Restart(const std::string& program, const api::Configuration& configuration) {
  RETURN_IF_ERROR(cluster_.KillAll());
  const std::string& namespace_ = configuration.coordination_namespace;
  RETURN_IF_ERROR(mirror_.AddFixture(
      absl::StrCat("/apis/coordination.k8s.io/v1/namespaces/", namespace_, "/leases"),
      {{"kind", "Lease"},
       {"metadata", {{"namespace", namespace_}, {"name", "ptah-operator-leader"}}},
       {"spec", {{"holderIdentity", "replay"}, {"leaseDurationSeconds", 1'000'000'000}}}}));
  std::vector<std::string> command = {program};
  for (const std::string& flag : {"--executor-image=" + configuration.executor_image,
                                  "--runner-image=" + configuration.runner_image,
                                  "--controller-image=" + configuration.controller_image,
                                  "--controller-revision=" + configuration.controller_revision,
                                  "--ptah-version=" + configuration.ptah_version}) {
    command.push_back(mirror_.renaming().ToLive(flag));
  }
  RETURN_IF_ERROR(cluster_.Start(command, /*hold_requests=*/false));
  command.insert(command.end(), {"--no-leader-election", "--http-address", kMetricsAddress,
                                 "--webhook-address", kUnusedWebhookAddress});
  RETURN_IF_ERROR(cluster_.Start(command, /*hold_requests=*/true));
  return Settle();
}

absl::Status Manager::Settle() {
  while (!cluster_.held().empty()) {
    const HttpMessage request = cluster_.held()[0];
    if (IsWrite(request)) {
      return Diverged(
          {{"a write outside a pass", "none", request.method() + " " + request.path()}});
    }
    RETURN_IF_ERROR(ReadsAResource(request) ? Reject(request, NotScheduled()) : Forward(request));
  }
  return absl::OkStatus();
}

std::vector<std::string> Manager::LastLogLines() const {
  std::vector<std::string> lines(cluster_.output().begin(), cluster_.output().end());
  std::erase_if(lines, [](const std::string& line) { return line.ends_with(kNotScheduled); });
  lines.erase(lines.begin(), lines.end() - std::min(lines.size(), kLogLinesMax));
  return lines;
}

absl::Status Manager::Reject(const HttpMessage& request, const absl::Status& error) {
  const api::ApiError rejection = api::ApiErrorOf(error).value();
  const Json body = {{"kind", "Status"},
                     {"code", rejection.code},
                     {"reason", rejection.reason},
                     {"message", mirror_.renaming().ToLive(rejection.message)},
                     {"details", {{"name", "injected"}}}};
  return cluster_.Respond(request.id(), rejection.code, body.dump());
}

absl::Status Manager::Forward(const HttpMessage& request) {
  ASSIGN_OR_RETURN(const HttpMessage response, cluster_.Send(request));
  return cluster_.Respond(request.id(), response.code(), response.body());
}

// A change of any Job that names the resource as its owner enqueues it. Passes ignore this Job,
// because the owner's UID differs.
absl::Status Manager::Trigger(const api::Key& resource) {
  const std::string jobs = absl::StrCat("/apis/batch/v1/namespaces/", resource.namespace_, "/jobs");
  Json job = Json::parse(R"({"kind": "Job", "spec": {"suspend": true, "template": {"spec": {
      "restartPolicy": "Never", "containers": [{"name": "none", "image": "none"}]}}}})");
  const std::string name = "trigger-" + resource.name;
  job["metadata"] = {{"namespace", resource.namespace_}, {"name", name}};
  job["metadata"]["ownerReferences"][0] = {{"apiVersion", api::ApiVersionOf(resource.kind)},
                                           {"kind", api::KindName(resource.kind)},
                                           {"name", resource.name},
                                           {"uid", "any"}};
  RETURN_IF_ERROR(mirror_.AddFixture(jobs, job));
  RETURN_IF_ERROR(Settle());
  job = {{"metadata", {{"annotations", {{"count", absl::StrCat(++triggers_)}}}}}};
  return mirror_.Administer("PATCH", absl::StrCat(jobs, "/", name), job);
}

absl::StatusOr<Manager::Finished> Manager::CountPasses(api::Kind kind) {
  HttpMessage request;
  request.set_method("GET");
  request.set_path(absl::StrCat("http://", kMetricsAddress, "/metrics"));
  ASSIGN_OR_RETURN(const HttpMessage metrics, cluster_.Send(request));
  const std::string series =
      absl::StrCat("ptah_reconcile_duration_seconds_count{family=\"", api::ShortKindName(kind));
  Finished finished;
  for (const absl::string_view line : absl::StrSplit(metrics.body(), '\n')) {
    int64_t count = 0;
    if (!absl::StartsWith(line, series) || !absl::SimpleAtoi(line.substr(line.find(' ')), &count)) {
      continue;
    }
    finished.all += count;
    if (absl::StrContains(line, "\"success\"")) finished.succeeded += count;
  }
  return finished;
}

// The API server authorizes and validates the request, and then fails to reach a kubelet. A log
// that the schedule has lost or blocked gets the simulated error.
absl::Status Manager::ServeLog(const HttpMessage& request, const sim::World& world) {
  ASSIGN_OR_RETURN(const HttpMessage checked, cluster_.Send(request));
  if (checked.code() != 500) return cluster_.Respond(request.id(), checked.code(), checked.body());
  for (const sim::Entry& entry : world.objects) {
    const api::Key& key = entry.object->key;
    if (mirror_.renaming().ToLive(PathOf(key)) + "/log" != WithoutQuery(request)) continue;
    const absl::Status error =
        server_.Log(world, {key.namespace_, key.name, api::kExecutorContainer}).status;
    if (!error.ok()) return Reject(request, error);
    const auto log = cluster_.pod_logs().find(mirror_.UidOf(*entry.object->message));
    return cluster_.Respond(request.id(), 200, log == cluster_.pod_logs().end() ? "" : log->second);
  }
  return Diverged({{"a read of a log", "no such Pod", request.path()}});
}

// If the process `crashes` after the write, it gets no response.
absl::Status Manager::ServeWrite(const HttpMessage& request, const model::SentWrite& sent,
                                 bool crashes) {
  using model::WriteFault;
  RETURN_IF_ERROR(ComparePreconditions(sent.request, request));
  const bool is_injected = sent.fault != WriteFault::kNone || sent.rejection != WriteFault::kNone;
  if (is_injected && sent.fault != WriteFault::kLostStored &&
      sent.fault != WriteFault::kErrorStored) {
    return Reject(request, sent.response.status);
  }
  ASSIGN_OR_RETURN(const HttpMessage response, cluster_.Send(request));
  if (!is_injected) RETURN_IF_ERROR(CompareResponse(sent.response.status, response));
  RETURN_IF_ERROR(mirror_.Compare(*sent.world_after));
  if (crashes) return absl::OkStatus();
  if (is_injected) return Reject(request, sent.response.status);
  return cluster_.Respond(request.id(), response.code(), response.body());
}

absl::Status Manager::RunPass(const Pass& pass, const sim::World& before) {
  RETURN_IF_ERROR(Trigger(pass.resource));
  ASSIGN_OR_RETURN(const Finished earlier, CountPasses(pass.resource.kind));
  const auto& held = cluster_.held();
  if (held.empty() || held[0].path() != PathOf(pass.resource)) {
    return Diverged({{"the first request", "GET " + PathOf(pass.resource),
                      held.empty() ? "none" : held[0].method() + " " + held[0].path()}});
  }
  size_t written = 0;
  const auto expected = [&] {
    return written < pass.writes.size() ? RequestLine(pass.writes[written].request) : "none";
  };
  while (!cluster_.held().empty()) {
    const HttpMessage request = cluster_.held()[0];
    if (ReadsAResource(request)) {
      ASSIGN_OR_RETURN(const Finished now, CountPasses(pass.resource.kind));
      if (now.all > earlier.all) break;  // It starts the next pass.
      const bool is_own = request.path() == PathOf(pass.resource);
      RETURN_IF_ERROR(is_own ? Forward(request) : Reject(request, NotScheduled()));
    } else if (!IsWrite(request)) {
      const bool is_log = WithoutQuery(request).ends_with("/log");
      RETURN_IF_ERROR(is_log ? ServeLog(request, before) : Forward(request));
    } else {
      const std::string line = absl::StrCat(request.method(), " ", WithoutQuery(request));
      if (!mirror_.renaming().Match(expected(), line)) {
        return Diverged({{absl::StrCat("write ", written + 1), expected(),
                          absl::StrCat(line, " ", request.body())}});
      }
      const model::SentWrite& sent = pass.writes[written++];
      const bool crashes = pass.crash != Pass::Crash::kNone && written == pass.writes.size();
      if (crashes && pass.crash == Pass::Crash::kBeforeLastWrite) return absl::OkStatus();
      RETURN_IF_ERROR(
          During(absl::StrCat("at write ", written, ", ", model::RequestText(sent.request), " (",
                              model::WriteNames(sent.writes), "):"),
                 ServeWrite(request, sent, crashes)));
      if (crashes) return absl::OkStatus();
    }
  }
  if (written < pass.writes.size()) {
    return Diverged({{absl::StrCat("write ", written + 1), expected(), "none"}});
  }
  ASSIGN_OR_RETURN(const Finished now, CountPasses(pass.resource.kind));
  const auto result = [](bool succeeded) { return succeeded ? "success" : "error"; };
  const std::string live =
      now.all == earlier.all ? "it does not end" : result(now.succeeded > earlier.succeeded);
  if (live == result(pass.succeeded)) return absl::OkStatus();
  return Diverged({{"the result of the pass", result(pass.succeeded), live}});
}

}  // namespace conformance

#include "operator/conformance/mirror.h"

#include <algorithm>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "base/check.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/json.h"
#include "lifecycle/api/meta.pb.h"
#include "sim/state/actor.h"

namespace conformance {
namespace {

namespace api = lifecycle::api;

Json JsonOf(const google::protobuf::Message& object) { return Json::parse(api::ToJson(object)); }

std::string CollectionOf(const api::Key& key) {
  const std::string version = api::ApiVersionOf(key.kind);
  const std::string singular = absl::AsciiStrToLower(api::KindName(key.kind));
  return absl::StrCat(version == "v1" ? "/api/" : "/apis/", version,
                      key.namespace_.empty() ? "" : "/namespaces/", key.namespace_, "/", singular,
                      singular.ends_with('s') ? "es" : "s");
}

// Returns the body of a create, or a merge patch with the effect of an update.
Json BodyOf(const sim::LoggedWrite& write) {
  STOPGAP_CHECK(write.request.verb != api::Verb::kPatch, "simulated users send whole objects");
  Json body = JsonOf(*write.request.body);
  if (write.before != nullptr && write.request.verb != api::Verb::kCreate) {
    body = MergePatch(JsonOf(*write.before->message), body);
    body["kind"] = api::KindName(write.request.key.kind);
  }
  if (write.request.subresource == api::Subresource::kStatus) {
    return {{"kind", body["kind"]}, {"status", body.value("status", Json::object())}};
  }
  body.erase("status");
  if (!body.contains("metadata")) return body;
  for (const char* assigned : {"uid", "generation", "creationTimestamp"}) {
    body["metadata"].erase(assigned);
  }
  return body;
}

// The payload of a result frame is one line of JSON.
std::string ErrorMessageIn(const std::string& log) {
  for (const absl::string_view line : absl::StrSplit(log, '\n')) {
    const Json payload = Json::parse(line, nullptr, /*allow_exceptions=*/false);
    if (payload.is_object()) return TextAt(payload, "/error/message");
  }
  return "";
}

// The simulator has no finalizer for counting a Job's Pods.
Json WithoutJobTracking(Json object) {
  Json& metadata = object["metadata"];
  if (metadata.value("finalizers", Json()) == Json{"batch.kubernetes.io/job-tracking"}) {
    metadata.erase("finalizers");
  }
  return object;
}

}  // namespace

absl::Status Diverged(const std::vector<Difference>& differences) {
  std::string text;
  for (const Difference& one : differences) {
    absl::StrAppend(&text, one.subject, "\n  simulated  ", one.simulated, "\n  live       ",
                    one.live, "\n");
  }
  return absl::AbortedError(text);
}

std::string PathOf(const api::Key& key) { return absl::StrCat(CollectionOf(key), "/", key.name); }

std::string RequestLine(const api::Request& request) {
  const std::string path =
      PathOf(request.key) + (request.subresource == api::Subresource::kStatus ? "/status" : "");
  switch (request.verb) {
    case api::Verb::kCreate:
      return "POST " + CollectionOf(request.key);
    case api::Verb::kUpdate:
      return "PUT " + path;
    case api::Verb::kPatch:
      return "PATCH " + path;
    case api::Verb::kDelete:
      return "DELETE " + path;
  }
  STOPGAP_UNREACHABLE(path);
}

absl::Status CompareResponse(const absl::Status& simulated, const HttpMessage& live) {
  const auto describe = [](const api::ApiError& error) {
    return error.code / 100 == 2 ? "success"
                                 : absl::StrCat(error.code, " ", error.reason, ": ", error.message);
  };
  const api::ApiError ours = api::ApiErrorOf(simulated).value_or(api::ApiError{200, "", ""});
  api::ApiError theirs{200, "", ""};
  if (live.code() / 100 != 2) {
    const Json status = Json::parse(live.body(), nullptr, /*allow_exceptions=*/false);
    theirs = {live.code(), TextAt(status, "/reason"), TextAt(status, "/message")};
  }
  if (ours.code == theirs.code && ours.reason == theirs.reason) return absl::OkStatus();
  return Diverged({{"the API server's response", describe(ours), describe(theirs)}});
}

Mirror::Mirror(Cluster& cluster, int64_t offset_ms) : cluster_(cluster), comparison_(offset_ms) {
  for (const auto& [uid, object] : cluster.objects()) fixtures_.insert(uid);
}

absl::StatusOr<HttpMessage> Mirror::Send(const std::string& user, const std::string& method,
                                         const std::string& path, const Json& body) {
  HttpMessage request;
  request.set_user(user);
  request.set_method(method);
  request.set_path(path);
  request.set_content_type(method == "PATCH" ? "application/merge-patch+json" : "application/json");
  request.set_body(body.dump());
  return cluster_.Send(request);
}

absl::Status Mirror::Administer(const std::string& method, const std::string& path,
                                const Json& body) {
  ASSIGN_OR_RETURN(const HttpMessage response, Send(sim::kRestoreUser, method, path, body));
  if (response.code() / 100 == 2) return absl::OkStatus();
  return absl::UnavailableError(absl::StrCat(method, " ", path, ": ", response.body()));
}

absl::Status Mirror::AddFixture(const std::string& path, const Json& object) {
  const auto find = [&] {
    return std::find_if(cluster_.objects().begin(), cluster_.objects().end(), [&](const auto& one) {
      const auto same = [&](const char* at) {
        return TextAt(one.second, at) == TextAt(object, at);
      };
      return same("/kind") && same("/metadata/namespace") && same("/metadata/name");
    });
  };
  if (find() == cluster_.objects().end()) RETURN_IF_ERROR(Administer("POST", path, object));
  fixtures_.insert(find()->first);
  return absl::OkStatus();
}

absl::Status Mirror::ExemptRestores() {
  const Json condition = {
      {"name", "not-restore"},
      {"expression", absl::StrCat("request.userInfo.username != '", sim::kRestoreUser, "'")}};
  for (auto [uid, object] : std::map<std::string, Json>(cluster_.objects())) {
    if (!object.contains("webhooks")) continue;
    for (Json& webhook : object["webhooks"]) webhook["matchConditions"].push_back(condition);
    RETURN_IF_ERROR(Administer("PUT",
                               absl::StrCat("/apis/", TextAt(object, "/apiVersion"), "/",
                                            absl::AsciiStrToLower(TextAt(object, "/kind")), "s/",
                                            TextAt(object, "/metadata/name")),
                               object));
  }
  return absl::OkStatus();
}

absl::Status Mirror::Repeat(const sim::LoggedWrite& write, const sim::World& end) {
  const api::Request& request = write.request;
  const auto [method, path] = std::pair<std::string, std::string>(
      absl::StrSplit(renaming().ToLive(RequestLine(request)), ' '));
  Json body = {{"propagationPolicy", "Background"}};
  if (request.propagation == api::Propagation::kForeground)
    body["propagationPolicy"] = "Foreground";
  if (request.propagation == api::Propagation::kOrphan) body["propagationPolicy"] = "Orphan";
  if (request.verb != api::Verb::kDelete) {
    body = comparison_.ToLive(BodyOf(write));
  } else if (request.sender == sim::kKubelet) {
    // kube-apiserver may have removed the ended Pod at the first delete.
    return Send(request.sender, method, path, {{"gracePeriodSeconds", 0}}).status();
  }
  ASSIGN_OR_RETURN(const HttpMessage response,
                   Send(request.sender, method == "PUT" ? "PATCH" : method, path, body));
  RETURN_IF_ERROR(CompareResponse(write.status, response));
  const sim::Entry* stored = end.Find(request.key);
  if (request.verb != api::Verb::kCreate || !write.status.ok() || stored == nullptr) {
    return absl::OkStatus();
  }
  // Later requests may refer to the new UID. The simulator reuses one that nothing refers to.
  const std::string& uid = api::MetaOf(*stored->object->message).uid();
  renaming().Forget(uid);
  renaming().Match(uid, TextAt(Json::parse(response.body()), "/metadata/uid"));
  return absl::OkStatus();
}

void Mirror::PairErrorMessages(const sim::World& world) {
  for (const auto& [uid, log] : world.logs) {
    const auto live = cluster_.pod_logs().find(renaming().ToLive(uid));
    if (log.text == nullptr || live == cluster_.pod_logs().end()) continue;
    comparison_.AddSynonym(ErrorMessageIn(*log.text), ErrorMessageIn(live->second));
  }
}

absl::Status Mirror::Compare(const sim::World& world) {
  std::vector<Json> simulated, live;
  for (const sim::Entry& entry : world.objects) simulated.push_back(JsonOf(*entry.object->message));
  for (const auto& [uid, object] : cluster_.objects()) {
    if (fixtures_.contains(uid) || dropped_.contains(uid)) continue;
    live.push_back(WithoutJobTracking(object));
  }
  const std::vector<Difference> differences = comparison_.Compare(simulated, live);
  return differences.empty() ? absl::OkStatus() : Diverged(differences);
}

void Mirror::IgnoreDropped(const sim::World& end, const sim::World& after) {
  for (const sim::Entry& entry : end.objects) {
    if (after.Find(entry.object->key) == nullptr) dropped_.insert(UidOf(*entry.object->message));
  }
}

std::string Mirror::UidOf(const google::protobuf::Message& object) {
  return renaming().ToLive(api::MetaOf(object).uid());
}

}  // namespace conformance

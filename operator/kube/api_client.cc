#include "operator/kube/api_client.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "base/status_macros.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/rfc3339.h"
#include "operator/kube/codec.h"

namespace ptah::kube {
namespace {

// Bounds the memory for parsing a list.
constexpr int kPageSize = 100;
constexpr int64_t kWatchSeconds = 1800;
// A log comes from a kubelet, so one hung node would hold up the passes of all other resources.
constexpr int64_t kLogSilenceSeconds = 10;

std::string AcceptedType(const Collection& collection, absl::string_view metadata_kind) {
  if (!collection.identity_only) return "application/json";
  return absl::StrCat("application/json;as=", metadata_kind,
                      ";g=meta.k8s.io;v=v1,application/json");
}

Decoded DecodeItem(const Collection& collection, const Json& item) {
  if (!collection.identity_only) return DecodeObject(collection.kind, item);
  Json identity;
  for (const char* name : {"name", "namespace", "uid", "resourceVersion", "ownerReferences"}) {
    identity["metadata"][name] = Member(Member(item, "metadata"), name);
  }
  return DecodeObject(collection.kind, std::move(identity));
}

absl::Status DeliverEvent(const Collection& collection, const Json& event, std::string& version,
                          const WatchHandler& handler) {
  const std::string type = TextMember(event, "type");
  const Json& object = Member(event, "object");
  if (type == "ADDED" || type == "MODIFIED") {
    handler(DecodeKey(collection.kind, object), DecodeItem(collection, object));
  } else if (type == "DELETED") {
    handler(DecodeKey(collection.kind, object), api::AnyStored{});
  } else if (type != "BOOKMARK") {
    const Json& code = Member(object, "code");
    return api::DecodeError(code.is_number_integer() ? code.get<int>() : 500, Dump(object));
  }
  version = TextMember(Member(object, "metadata"), "resourceVersion");
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> ApiClient::Fetch(HttpRequest request) {
  if (!request.on_line) request.timeout_ms = timeout_ms_;
  ASSIGN_OR_RETURN(HttpResponse response, http_.Send(request));
  if (response.code / 100 == 2) return std::move(response.body);
  retry_after_ms_ = std::max(retry_after_ms_, response.retry_after_ms);
  return api::DecodeError(
      response.code, response.body,
      {.content_type = response.content_type, .has_retry_after = response.retry_after_ms > 0});
}

int64_t ApiClient::TakeRetryAfterMs() { return std::exchange(retry_after_ms_, 0); }

absl::StatusOr<api::AnyStored> ApiClient::Get(const api::Key& key) {
  // Without a name, the path would be that of the collection.
  if (key.name.empty()) return api::ToStatus({404, api::kNotFound, "the object's name is empty"});
  ASSIGN_OR_RETURN(const std::string body, Fetch({.path = ObjectPath(key)}));
  return DecodeObject(key.kind, ParseJson(body));
}

absl::StatusOr<std::vector<api::AnyStored>> ApiClient::List(api::Kind kind,
                                                            const std::string& namespace_) {
  ASSIGN_OR_RETURN(const Listing listing, ReadCollection({kind, namespace_}));
  std::vector<api::AnyStored> objects;
  for (const auto& [key, decoded] : listing.objects) {
    RETURN_IF_ERROR(decoded.status());
    objects.push_back(*decoded);
  }
  return objects;
}

absl::StatusOr<api::AnyStored> ApiClient::Write(const api::Request& write) {
  if (write.key.name.empty()) return api::ToStatus({422, api::kInvalid, "a name is required"});
  ASSIGN_OR_RETURN(const std::string body, Fetch(EncodeWrite(write)));
  if (write.verb == api::Verb::kDelete) return api::AnyStored{};
  return DecodeObject(write.key.kind, ParseJson(body));
}

absl::StatusOr<std::string> ApiClient::ReadLog(const api::LogCall& log) {
  return Fetch({.path = absl::StrCat(ObjectPath({api::Kind::kPod, log.namespace_, log.pod}),
                                     "/log?container=", UrlEscape(log.container),
                                     "&limitBytes=", 2 * api::kFramePayloadMax),
                .silence_seconds = kLogSilenceSeconds});
}

absl::Status ApiClient::CreateEvent(const api::EventCall& event, const std::string& uid,
                                    int64_t wall_ms) {
  Json body;
  body["metadata"]["generateName"] = event.about.name + "-";
  Json& about = body["involvedObject"];
  about["apiVersion"] = api::ApiVersionOf(event.about.kind);
  about["kind"] = api::KindName(event.about.kind);
  about["namespace"] = event.about.namespace_;
  about["name"] = event.about.name;
  about["uid"] = uid;
  body["type"] = event.warning ? "Warning" : "Normal";
  body["reason"] = event.reason;
  body["message"] = event.message;
  body["source"]["component"] = "ptah-manager";
  body["firstTimestamp"] = body["lastTimestamp"] = api::FormatRfc3339(wall_ms);
  body["count"] = 1;
  const std::string path = "/api/v1/namespaces/" + UrlEscape(event.about.namespace_) + "/events";
  return Fetch({"POST", path, Dump(body)}).status();
}

absl::StatusOr<std::set<std::string>> ApiClient::Discover(const std::string& group_version) {
  ASSIGN_OR_RETURN(const std::string body, Fetch({.path = "/apis/" + group_version}));
  const Json group = ParseJson(body);
  std::set<std::string> names;
  for (const Json& resource : Member(group, "resources"))
    names.insert(TextMember(resource, "name"));
  return names;
}

absl::StatusOr<std::set<std::string>> ApiClient::VersionsOf(const std::string& group) {
  // Unlike a 404 for the group itself, the list of all groups cannot come from a load balancer.
  ASSIGN_OR_RETURN(const std::string body, Fetch({.path = "/apis"}));
  const Json list = ParseJson(body);
  if (TextMember(list, "kind") != "APIGroupList") {
    return absl::UnavailableError("/apis did not return a list of API groups");
  }
  std::set<std::string> versions;
  for (const Json& served : Member(list, "groups")) {
    if (TextMember(served, "name") != group) continue;
    for (const Json& version : Member(served, "versions"))
      versions.insert(TextMember(version, "groupVersion"));
  }
  return versions;
}

absl::StatusOr<Json> ApiClient::ReadDefinition(api::Kind kind) {
  const std::string path = absl::StrCat("/apis/apiextensions.k8s.io/v1/customresourcedefinitions/",
                                        PluralOf(kind), ".", api::kGroup);
  ASSIGN_OR_RETURN(const std::string body, Fetch({.path = path}));
  Json definition = ParseJson(body);
  if (TextMember(definition, "kind") == "CustomResourceDefinition") return definition;
  return absl::UnavailableError(path + " did not return a CRD");
}

absl::StatusOr<Listing> ApiClient::ReadCollection(const Collection& collection) {
  const std::string path =
      absl::StrCat(CollectionPath(collection.kind, collection.namespace_), "?limit=", kPageSize);
  Listing listing;
  std::string next;
  do {
    const HttpRequest request{.path = next.empty() ? path : path + "&continue=" + UrlEscape(next),
                              .accept = AcceptedType(collection, "PartialObjectMetadataList")};
    ASSIGN_OR_RETURN(const std::string body, Fetch(request));
    const Json page = ParseJson(body);
    listing.version = TextMember(Member(page, "metadata"), "resourceVersion");
    if (listing.version.empty()) return absl::InvalidArgumentError(path + " did not return a list");
    for (const Json& item : Member(page, "items")) {
      listing.objects.emplace(DecodeKey(collection.kind, item), DecodeItem(collection, item));
    }
    next = TextMember(Member(page, "metadata"), "continue");
  } while (!next.empty());
  return listing;
}

absl::Status ApiClient::Watch(const Collection& collection, std::string& version,
                              const WatchHandler& handler) {
  HttpRequest request;
  request.path = absl::StrCat(CollectionPath(collection.kind, collection.namespace_),
                              "?watch=true&allowWatchBookmarks=true&timeoutSeconds=", kWatchSeconds,
                              "&resourceVersion=", UrlEscape(version));
  request.accept = AcceptedType(collection, "PartialObjectMetadata");
  request.timeout_ms = kWatchSeconds * 1000 + timeout_ms_;
  request.on_line = [&](absl::string_view line) {
    return DeliverEvent(collection, ParseJson(line), version, handler);
  };
  return Fetch(std::move(request)).status();
}

}  // namespace ptah::kube

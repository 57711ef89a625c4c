#include "operator/kube/codec.h"

#include <google/protobuf/message.h>

#include <memory>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "lifecycle/api/fields.h"
#include "lifecycle/api/json.h"

namespace ptah::kube {
namespace {

Json EncodeObject(const google::protobuf::Message& object) {
  const std::string text = api::ToJson(object);
  Json encoded = ParseJson(text);
  // A truncated message may end inside a character. Replace it, as the API server would.
  if (encoded.is_null()) encoded = ParseJson(ParseJson(Dump(text)).get<std::string>());
  STOPGAP_CHECK(encoded.is_object(), text);
  return encoded;
}

// Adds the write's preconditions to the member `section` of `body`.
std::string WithPreconditions(const api::Request& write, const char* section, Json body) {
  if (write.version != 0) body[section]["resourceVersion"] = absl::StrCat(write.version);
  if (!write.uid.empty()) body[section]["uid"] = write.uid;
  return Dump(body);
}

}  // namespace

Json ParseJson(absl::string_view text) {
  // Copying and printing are recursive, so deep nesting would overflow the stack.
  bool is_too_deep = false;
  const auto check_depth = [&is_too_deep](int depth, Json::parse_event_t, Json&) {
    is_too_deep = is_too_deep || depth > 200;
    return true;
  };
  Json value = Json::parse(text.begin(), text.end(), check_depth, /*allow_exceptions=*/false);
  if (value.is_discarded() || is_too_deep) return nullptr;
  return value;
}

const Json& Member(const Json& object, const std::string& name) {
  static const Json& null = *new Json();
  const auto found = object.find(name);
  return found == object.end() ? null : *found;
}

std::string TextMember(const Json& object, const std::string& name) {
  const Json& member = Member(object, name);
  return member.is_string() ? member.get<std::string>() : "";
}

std::string Dump(const Json& value) {
  return value.dump(-1, ' ', false, Json::error_handler_t::replace);
}

api::Key DecodeKey(api::Kind kind, const Json& object) {
  const Json& metadata = Member(object, "metadata");
  return {kind, TextMember(metadata, "namespace"), TextMember(metadata, "name")};
}

absl::StatusOr<api::AnyStored> DecodeObject(api::Kind kind, Json object) {
  const auto invalid = [&](absl::string_view problem) {
    return absl::InvalidArgumentError(
        absl::StrCat("cannot decode ", Describe(DecodeKey(kind, object)), ": ", problem));
  };
  if (!Member(object, "metadata").is_object()) return invalid("it has no metadata");
  Json& metadata = object["metadata"];
  const std::string version_text = TextMember(metadata, "resourceVersion");
  api::Version version = 0;
  if (!version_text.empty() && !absl::SimpleAtoi(version_text, &version)) {
    return invalid("its resourceVersion is not a 64-bit integer");
  }
  metadata.erase("resourceVersion");
  metadata.erase("managedFields");
  std::unique_ptr<google::protobuf::Message> message = api::NewMessage(kind);
  const absl::Status parsed = api::FromObjectJson(Dump(object), message.get());
  if (!parsed.ok()) return invalid(parsed.message());
  return api::AnyStored{std::move(message), version};
}

Json MergePatch(const std::vector<api::FieldPath>& paths, const google::protobuf::Message& values) {
  const Json source = EncodeObject(values);
  Json patch = Json::object();
  for (const api::FieldPath& path : paths) {
    const Json* from = &source;
    Json* to = &patch;
    const auto descend = [&](const std::string& name) {
      from = &Member(*from, name);
      to = &(*to)[name];
    };
    for (const auto* field : path.fields) descend(std::string(api::FieldOf(field).json_name));
    if (path.map_key) descend(*path.map_key);
    *to = *from;
  }
  return patch;
}

HttpRequest EncodeWrite(const api::Request& write) {
  const std::string path =
      ObjectPath(write.key) + (write.subresource == api::Subresource::kStatus ? "/status" : "");
  switch (write.verb) {
    case api::Verb::kCreate:
      return {"POST", CollectionPath(write.key.kind, write.key.namespace_),
              api::ToJson(*write.body)};
    case api::Verb::kUpdate:
      return {"PUT", path, WithPreconditions(write, "metadata", EncodeObject(*write.body))};
    case api::Verb::kPatch:
      return {"PATCH", path,
              WithPreconditions(write, "metadata", MergePatch(write.changed, *write.body)),
              "application/merge-patch+json"};
    case api::Verb::kDelete:
      return {"DELETE", path,
              WithPreconditions(write, "preconditions", {{"propagationPolicy", "Background"}})};
  }
  STOPGAP_UNREACHABLE(path);
}

}  // namespace ptah::kube

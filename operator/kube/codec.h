// Converts between the lifecycle's types and the JSON of the Kubernetes API.
//
// See: docs/lifecycle/objects.md#reading-and-writing, RFC 7386 (JSON merge patch).

#ifndef OPERATOR_KUBE_CODEC_H_
#define OPERATOR_KUBE_CODEC_H_

#include <nlohmann/json.hpp>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "lifecycle/api/env.h"
#include "operator/kube/http_client.h"
#include "operator/kube/paths.h"

namespace ptah::kube {

using Json = nlohmann::json;

// Accessors without exceptions. Invalid text, a missing member or a wrong type gives null or "".
Json ParseJson(absl::string_view text);
const Json& Member(const Json& object, const std::string& name);
std::string TextMember(const Json& object, const std::string& name);
// Returns compact JSON, with invalid UTF-8 replaced.
std::string Dump(const Json& value);

// Returns the key in an object's metadata.
api::Key DecodeKey(api::Kind kind, const Json& object);

// Decodes an object. Moves resourceVersion out of it and drops managedFields; all other unknown
// fields are preserved. Errors: InvalidArgument, naming the object.
absl::StatusOr<api::AnyStored> DecodeObject(api::Kind kind, Json object);

// Returns the merge patch that has the effect of api::ApplyPatch.
Json MergePatch(const std::vector<api::FieldPath>& paths, const google::protobuf::Message& values);

// Returns the HTTP request for a write, including its preconditions.
HttpRequest EncodeWrite(const api::Request& write);

}  // namespace ptah::kube

#endif  // OPERATOR_KUBE_CODEC_H_

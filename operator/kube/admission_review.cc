#include "operator/kube/admission_review.h"

#include <optional>

#include "absl/strings/escaping.h"
#include "base/status_macros.h"
#include "operator/kube/codec.h"

namespace ptah::kube {
namespace {

absl::StatusOr<api::Verb> DecodeOperation(const std::string& operation) {
  if (operation == "CREATE") return api::Verb::kCreate;
  if (operation == "UPDATE") return api::Verb::kUpdate;  // Includes patches.
  if (operation == "DELETE") return api::Verb::kDelete;
  return absl::InvalidArgumentError("unexpected operation " + operation);
}

absl::StatusOr<api::AdmissionRequest> DecodeReview(const Json& sent) {
  const std::optional<api::Kind> kind = api::KindByName(TextMember(Member(sent, "kind"), "kind"));
  if (!kind) return absl::InvalidArgumentError("unexpected kind " + Dump(Member(sent, "kind")));
  api::AdmissionRequest request;
  ASSIGN_OR_RETURN(request.verb, DecodeOperation(TextMember(sent, "operation")));
  request.key = {*kind, TextMember(sent, "namespace"), TextMember(sent, "name")};
  if (TextMember(sent, "subResource") == "status") request.subresource = api::Subresource::kStatus;
  request.sender = TextMember(Member(sent, "userInfo"), "username");
  request.request = TextMember(sent, "uid");
  if (request.verb != api::Verb::kCreate) {
    ASSIGN_OR_RETURN(const api::AnyStored before, DecodeObject(*kind, Member(sent, "oldObject")));
    request.before = before.object;
  }
  if (request.verb != api::Verb::kDelete) {
    ASSIGN_OR_RETURN(const api::AnyStored after, DecodeObject(*kind, Member(sent, "object")));
    request.after = after.object;
  }
  return request;
}

// Returns the JSON patch (RFC 6902) of an admitted request, or the reason for its denial.
absl::StatusOr<std::string> AdmittedPatch(const Json& sent, const Reviewer& reviewer) {
  ASSIGN_OR_RETURN(const api::AdmissionRequest request, DecodeReview(sent));
  const api::AdmissionResponse response = reviewer(request);
  RETURN_IF_ERROR(response.status);
  if (response.mutated == nullptr) return "";
  // Patching the original JSON keeps the user's spelling of all other fields.
  Json mutated = Member(sent, "object");
  mutated.merge_patch(MergePatch(api::Diff(*request.after, *response.mutated), *response.mutated));
  return Dump(Json::diff(Member(sent, "object"), mutated));
}

}  // namespace

absl::StatusOr<std::string> RespondToReview(const std::string& body, AdmissionPhase phase,
                                            const Reviewer& reviewer) {
  const Json received = ParseJson(body);
  const Json& sent = Member(received, "request");
  const std::string uid = TextMember(sent, "uid");
  if (uid.empty()) return absl::InvalidArgumentError("the body is not an AdmissionReview request");
  const absl::StatusOr<std::string> patch = AdmittedPatch(sent, reviewer);
  Json review;
  review["apiVersion"] = "admission.k8s.io/v1";
  review["kind"] = "AdmissionReview";
  Json& response = review["response"];
  response["uid"] = uid;
  response["allowed"] = patch.ok();
  if (!patch.ok()) {
    const bool has_failed = absl::IsUnavailable(patch.status());
    response["status"]["code"] = has_failed ? 503 : 403;
    response["status"]["reason"] = has_failed ? "ServiceUnavailable" : "Forbidden";
    response["status"]["message"] = std::string(patch.status().message());
  } else if (phase == AdmissionPhase::kMutating && !patch->empty()) {
    response["patchType"] = "JSONPatch";
    response["patch"] = absl::Base64Escape(*patch);
  }
  return Dump(review);
}

}  // namespace ptah::kube

// Translates between admission.k8s.io/v1 AdmissionReview and lifecycle/api/admission.h.
//
// See: https://kubernetes.io/docs/reference/config-api/apiserver-admission.v1/

#ifndef OPERATOR_KUBE_ADMISSION_REVIEW_H_
#define OPERATOR_KUBE_ADMISSION_REVIEW_H_

#include <functional>
#include <string>

#include "absl/status/statusor.h"
#include "lifecycle/api/admission.h"
#include "operator/kube/paths.h"

namespace ptah::kube {

enum class AdmissionPhase { kMutating, kValidating };

using Reviewer = std::function<api::AdmissionResponse(const api::AdmissionRequest&)>;

// Returns the response to the AdmissionReview in `body`. Only the mutating phase returns a patch.
// A denial has code 503 if the reviewer returns Unavailable, and otherwise 403. An object that
// cannot be decoded is denied. Errors: InvalidArgument if `body` is not an AdmissionReview.
absl::StatusOr<std::string> RespondToReview(const std::string& body, AdmissionPhase phase,
                                            const Reviewer& reviewer);

}  // namespace ptah::kube

#endif  // OPERATOR_KUBE_ADMISSION_REVIEW_H_

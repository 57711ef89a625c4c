// The operator's admission webhook. It validates the manager's Jobs and plans, operation Pods, and
// users' approvals and acknowledgments, and lets only the manager write the status of Ptah
// resources. It uses uncached reads and fails closed.
//
// It shares the Job matcher with the controllers, so both agree on whether a Job belongs to a
// claim.
//
// See: controller-and-webhook-agree, only-manager-writes-status,
// docs/lifecycle/objects.md#who-may-approve, lifecycle/api/migration.proto,
// docs/lifecycle/objects.md#controller-write-webhook, docs/lifecycle/objects.md#pod-intent-webhook.

#ifndef LIFECYCLE_ADMISSION_OPERATOR_ADMISSION_H_
#define LIFECYCLE_ADMISSION_OPERATOR_ADMISSION_H_

#include <utility>

#include "lifecycle/api/admission.h"
#include "lifecycle/api/configuration.h"

namespace lifecycle::admission {

class OperatorAdmission final : public api::Admission {
 public:
  // `configuration` is the manager's. Requests from `configuration.user` count as the manager's
  // writes.
  explicit OperatorAdmission(api::Configuration configuration)
      : configuration_(std::move(configuration)) {}

  api::AdmissionResponse Review(const api::AdmissionRequest& request,
                                const api::DirectReader& reader) const override;

 private:
  api::Configuration configuration_;
};

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_OPERATOR_ADMISSION_H_

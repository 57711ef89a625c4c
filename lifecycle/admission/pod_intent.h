// Validates operation Pods against the admission snapshot of their claim.
//
// Admission plugins modify a Pod based on objects such as its ServiceAccount. The snapshot records
// those objects, and the Pod is rejected if they have changed. It is also rejected if no resource
// has a snapshot for its Job, because nothing could validate it.
//
// See: docs/lifecycle/objects.md#pod-intent-webhook.

#ifndef LIFECYCLE_ADMISSION_POD_INTENT_H_
#define LIFECYCLE_ADMISSION_POD_INTENT_H_

#include "absl/status/status.h"
#include "lifecycle/api/admission.h"

namespace lifecycle::api {
class Pod;
}

namespace lifecycle::admission {

// Reviews a Pod create after the built-in plugins have run. Returns OK or PermissionDenied.
absl::Status ReviewPod(const api::Pod& pod, const api::DirectReader& reader);

}  // namespace lifecycle::admission

#endif  // LIFECYCLE_ADMISSION_POD_INTENT_H_

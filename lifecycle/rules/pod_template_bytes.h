// Serializes a Pod template to canonical bytes, for comparison and hashing.
//
// This runs on every poll of a Job, so the encoder lists the fields by hand instead of using proto
// reflection. A test varies every field to check that none is missing.
//
// See: lifecycle/rules/job_claim.h.

#ifndef LIFECYCLE_RULES_POD_TEMPLATE_BYTES_H_
#define LIFECYCLE_RULES_POD_TEMPLATE_BYTES_H_

#include <cstdint>
#include <string>

#include "absl/strings/string_view.h"

namespace lifecycle::api {
class PodTemplateSpec;
}

namespace lifecycle::rules {

// Returns true for the labels that Kubernetes adds to a Job's Pods, including the legacy names.
bool IsGeneratedLabel(absl::string_view key);

// Returns the canonical bytes. They omit generated labels, the snapshot digest annotation, and the
// deprecated serviceAccount field if it equals serviceAccountName. Timestamps are relative to
// `started_at_ms`. Absent and empty fields are encoded differently. Fields that this release does
// not know (api::FromObjectJson) are included unless they are null.
std::string PodTemplateBytes(const api::PodTemplateSpec& pod_template, int64_t started_at_ms);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_POD_TEMPLATE_BYTES_H_

// Test samples of objects that Kubernetes' built-in controllers would create.

#ifndef LIFECYCLE_TESTING_CLUSTER_SAMPLES_H_
#define LIFECYCLE_TESTING_CLUSTER_SAMPLES_H_

#include <string>

#include "lifecycle/api/core.pb.h"

namespace lifecycle::testing {

// Returns the "default" ServiceAccount of `namespace_`.
api::ServiceAccount DefaultAccount(const std::string& namespace_);

// Returns a Pod of `job` as it would be after admission. Its UID is `name` followed by "-uid".
api::Pod PodOf(const api::Job& job, const std::string& name);

}  // namespace lifecycle::testing

#endif  // LIFECYCLE_TESTING_CLUSTER_SAMPLES_H_

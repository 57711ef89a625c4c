// Generates workloads from one sample.
//
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (OSDI 2022),
// whose bugs mostly need one of these few sequences of changes.

#ifndef TRY_CONFIG_GENERATE_H_
#define TRY_CONFIG_GENERATE_H_

#include <string>

#include "absl/status/statusor.h"
#include "try/config/file.h"

namespace try_ {

// Returns whether an object's group is not one of Kubernetes' own.
bool IsCustomResource(const Yaml& object);

// These return the path of the sample's outermost replica count or switch, such as "spec.replicas"
// or "spec.tls.enabled"; empty if it has none.
std::string ScaleFieldOf(const Yaml& sample);
std::string ToggleFieldOf(const Yaml& sample);

// Returns the steps of each generated workload, such as {"delete": [{"delete": "App/shop"}]}, for
// the entry of `workloads` that has a `sample`. They change the sample's first custom resource, or
// else its first object. Errors: InvalidArgument if the sample is unreadable or a requested
// workload does not fit it.
absl::StatusOr<Yaml> GenerateSteps(const ProjectFile& file, const std::string& workload);

}  // namespace try_

#endif  // TRY_CONFIG_GENERATE_H_

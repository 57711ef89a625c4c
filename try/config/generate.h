// Generates workloads from one sample.
//
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (OSDI 2022),
// whose bugs mostly need one of these few sequences of changes.

#ifndef TRY_CONFIG_GENERATE_H_
#define TRY_CONFIG_GENERATE_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "try/config/yaml.h"

namespace try_::config {

// Returns whether an object's group is not one of Kubernetes' own.
bool IsCustomResource(const Yaml& object);

// These return the path of the sample's outermost replica count, switch or version, such as
// "spec.replicas", "spec.tls.enabled" or "spec.image"; empty if it has none.
std::string ScaleFieldOf(const Yaml& sample);
std::string ToggleFieldOf(const Yaml& sample);
std::string VersionFieldOf(const Yaml& sample);

struct Generated {
  std::string shape;  // A value of the key `generate`.
  std::vector<Step> steps;
};

// Returns the workloads for the `sample` of `workload`, which is at `path` in `file`. They change
// the sample's first custom resource, or else its first object. Errors: InvalidArgument if the
// sample is unreadable or a requested workload does not fit it.
absl::StatusOr<std::vector<Generated>> GenerateSteps(const File& file, const std::string& path,
                                                     const Campaign& workload);

}  // namespace try_::config

#endif  // TRY_CONFIG_GENERATE_H_

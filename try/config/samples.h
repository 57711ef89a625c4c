// Finds the custom resources in a repository from which `stopgap init` can generate workloads.

#ifndef TRY_CONFIG_SAMPLES_H_
#define TRY_CONFIG_SAMPLES_H_

#include <string>
#include <vector>

#include "try/config/repository.h"

namespace try_::config {

struct Sample {
  std::string file;
  std::string kind;     // Of its first custom resource.
  std::string scale;    // The replica count, if the CRD has one and the sample does not set it.
  std::string version;  // The same for the image.
  std::vector<std::string> needs;    // Other files, with the objects that it refers to.
  std::vector<std::string> missing;  // The names of such objects that no file has.
  bool describes_pods = false;       // Whether its kind has fields such as `image` or `replicas`.
};

// Returns the samples that fit `crds`, by kind. Kinds and samples are sorted with the likeliest to
// work first. Appends "FILE: REASON" to `rejected` for the others in config/samples. A sample needs
// no file for an object that `bundle` has.
std::vector<std::vector<Sample>> FindSamples(const Repository& files, const std::vector<Yaml>& crds,
                                             const std::vector<Yaml>& bundle,
                                             std::vector<std::string>& rejected);

}  // namespace try_::config

#endif  // TRY_CONFIG_SAMPLES_H_

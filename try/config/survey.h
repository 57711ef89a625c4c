// Finds the parts of an operator in the working directory, by the conventions of kubebuilder,
// operator-sdk and Helm. All paths are relative.

#ifndef TRY_CONFIG_SURVEY_H_
#define TRY_CONFIG_SURVEY_H_

#include <string>
#include <vector>

#include "try/config/program.h"
#include "try/config/samples.h"

namespace try_::config {

struct Survey {
  std::string tool, source;       // The key and value of `install`; empty if there is no bundle.
  std::vector<Yaml> deployments;  // Of the bundle, the likeliest controller first.
  std::string name_space;         // The one that the bundle requires for its objects or samples.
  std::string crds;               // A directory, if the bundle has no CRDs.
  Program program;
  std::vector<std::vector<Sample>> samples;  // See FindSamples.
  std::vector<std::string> rejected;  // "FILE: REASON" for bundles and samples that were preferred.
};

// Renders candidate bundles into the directory `scratch` until one has a Deployment and RBAC rules.
// It passes over the first `skipped` of those.
Survey SurveyRepository(const std::string& scratch, size_t skipped);

}  // namespace try_::config

#endif  // TRY_CONFIG_SURVEY_H_

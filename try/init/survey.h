// Finds the bundle and the CRDs of an operator, by the conventions of kubebuilder,
// operator-sdk and Helm. All paths are relative.

#ifndef TRY_INIT_SURVEY_H_
#define TRY_INIT_SURVEY_H_

#include <string>
#include <vector>

#include "try/init/repository.h"

namespace try_::config {

struct Survey {
  std::string tool, source;       // The key and value of `install`; empty if there is no bundle.
  std::vector<Yaml> deployments;  // Of the bundle, the likeliest controller first.
  std::string name_space;         // The one that the bundle requires for its objects or samples.
  std::string crds;               // A directory, if the bundle has no CRDs.
  std::vector<std::string> more_crds;  // Files with other CRDs that the controller needs.
  std::vector<Yaml> objects;           // Of the bundle.
  std::vector<Yaml> definitions;       // The CRDs.
  Yaml container;                      // The operator's, in the first Deployment; or null.
  std::vector<std::string> rejected;   // "SOURCE: REASON" for the bundles that do not render.
};

// Renders candidate bundles into the directory `scratch` until one has a Deployment and RBAC rules.
// It passes over the first `skipped` of those.
Survey SurveyRepository(const Repository& files, const std::string& scratch, size_t skipped);

}  // namespace try_::config

#endif  // TRY_INIT_SURVEY_H_

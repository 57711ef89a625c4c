// Finds the parts of an operator in the working directory, by the conventions of kubebuilder,
// operator-sdk and Helm. All paths are relative.

#ifndef TRY_CONFIG_SURVEY_H_
#define TRY_CONFIG_SURVEY_H_

#include <string>
#include <vector>

#include "try/config/yaml.h"

namespace try_::config {

struct Sample {
  std::string file;
  Yaml object;        // Its first custom resource.
  std::string scale;  // The replica count, if the CRD has one and the sample does not set it.
};

struct Survey {
  std::string tool, source;       // The key and value of `install`; empty if there is no bundle.
  std::vector<Yaml> deployments;  // Of the bundle, the likeliest controller first.
  std::string name_space;         // The one that the bundle requires for its objects or samples.
  std::string crds;               // A directory, if the bundle has no CRDs.
  std::string go_package;         // Such as "./cmd"; empty if none was found.
  std::vector<Sample> samples;    // A usable one for each kind, the likeliest main kind first.
  std::vector<std::string> rejected;  // "FILE: REASON" for bundles and samples that were preferred.
};

// Renders candidate bundles into the directory `scratch` until one has a Deployment and RBAC rules.
Survey SurveyRepository(const std::string& scratch);

// Returns why the API server would reject `value`, as far as missing, unknown and mistyped fields
// of the OpenAPI `schema` show, or "".
std::string SchemaProblem(const Yaml& value, const Yaml& schema, const std::string& path = "");

}  // namespace try_::config

#endif  // TRY_CONFIG_SURVEY_H_

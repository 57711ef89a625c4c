// Finds the bundle and the CRDs of an operator, by the conventions of kubebuilder,
// operator-sdk and Helm. All paths are relative.

#ifndef TRY_INIT_SURVEY_H_
#define TRY_INIT_SURVEY_H_

#include <deque>
#include <optional>
#include <string>
#include <vector>

#include "try/init/repository.h"

namespace try_::config {

struct Survey {
  std::string tool, source;       // The key and value of `install`; empty if there is no bundle.
  std::vector<std::string> skip;  // The value of `install.skip`.
  std::vector<Yaml> deployments;  // Of the bundle, the likeliest controller first.
  std::string name_space;         // The one that the bundle requires for its objects or samples.
  std::string kubernetes;         // The value of that key, if the chart refuses the default.
  std::string crds;               // A directory, if the bundle has no CRDs.
  std::vector<std::string> more_crds;  // Files with other CRDs that the controller needs.
  std::vector<Yaml> objects;           // Of the bundle.
  std::vector<Yaml> definitions;       // The CRDs.
  Yaml container;                      // The operator's, in the first Deployment; or null.
  std::vector<std::string> rejected;   // "SOURCE: REASON" for the bundles that do not render.
};

// Finds the ways to install the operator, the likeliest first. Those outside the working directory,
// such as ../chart, come last, and must name an API group of the CRDs inside it.
class Surveyor {
 public:
  // It renders into the directory `scratch`. `files` must outlive it.
  Surveyor(const Repository& files, std::string scratch);

  // Returns the next bundle that has a Deployment and RBAC rules, and differs from the earlier
  // ones. After the last, the result has only the CRDs.
  Survey Next();

 private:
  struct Source {
    std::string tool, path;
  };

  void AddOuterSources();
  void FindBundle(Survey& survey);

  const Repository& files_;
  std::optional<Repository> outer_files_;  // Read once the sources in `files_` are used up.
  const std::string scratch_;
  std::deque<Source> sources_;
  std::vector<std::vector<Yaml>> earlier_;
};

}  // namespace try_::config

#endif  // TRY_INIT_SURVEY_H_

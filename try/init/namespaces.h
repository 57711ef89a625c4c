// Puts a sample into a namespace that the controller watches.

#ifndef TRY_INIT_NAMESPACES_H_
#define TRY_INIT_NAMESPACES_H_

#include <optional>
#include <string>
#include <vector>

#include "try/init/survey.h"

namespace try_::config {

struct MovedSample {
  std::string name_space;
  std::string text;  // All objects, in YAML.
};

// Returns `objects` in another namespace, if the variables or flags of the operator's container
// exclude that of `sample`, which is one of them.
std::optional<MovedSample> MoveToWatchedNamespace(const Yaml& sample, std::vector<Yaml> objects,
                                                  const Survey& survey);

// Returns `objects` in the namespace of `sample`, if the first of them names another.
std::optional<MovedSample> MoveToSample(const Yaml& sample, std::vector<Yaml> objects,
                                        const Survey& survey);

}  // namespace try_::config

#endif  // TRY_INIT_NAMESPACES_H_

// Makes Nodes for a sample that selects some, because the sandbox's own have hardly any label.
// See: https://kubernetes.io/docs/concepts/overview/working-with-objects/labels/#label-selectors

#ifndef TRY_INIT_NODES_H_
#define TRY_INIT_NODES_H_

#include <string>
#include <vector>

#include "try/config/yaml.h"

namespace try_::config {

struct NodeOffer {
  // The selectors that match no Node, each as "the field spec.nodeSelector of Rule storage".
  std::vector<std::string> unmatched;
  // A file with a Node for each of them that any Node can match. Empty if there is none.
  std::string text;
};

// `objects` are all that a workload applies. The selector of a Pod does not count, because the
// sandbox's scheduler ignores one that matches no Node.
NodeOffer OfferNodes(const std::vector<Yaml>& objects);

}  // namespace try_::config

#endif  // TRY_INIT_NODES_H_

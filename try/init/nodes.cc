#include "try/init/nodes.h"

#include <map>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "try/init/repository.h"

namespace try_::config {
namespace {

using Labels = std::map<std::string, std::string>;

constexpr char kHostnameLabel[] = "kubernetes.io/hostname";

struct LabelRequirement {
  std::string key, operation;
  std::vector<std::string> values;

  bool HoldsFor(const Labels& labels) const {
    const auto label = labels.find(key);
    const bool exists = label != labels.end();
    const bool is_in = exists && absl::c_linear_search(values, label->second);
    if (operation == "In") return is_in;
    if (operation == "NotIn") return !is_in;
    return exists != (operation == "DoesNotExist");
  }
};

struct NodeSelector {
  std::string place;  // As in NodeOffer::unmatched.
  std::vector<LabelRequirement> requirements = {};

  bool Matches(const Labels& labels) const {
    return absl::c_all_of(requirements, [&](const auto& one) { return one.HoldsFor(labels); });
  }
};

// Returns the members of a map that are strings.
Labels LabelsIn(const Yaml& map) {
  Labels labels;
  if (!map.is_object()) return labels;
  for (const auto& [key, value] : map.items()) {
    if (value.is_string()) labels[key] = value.get<std::string>();
  }
  return labels;
}

// `value` is a map of labels, a label selector, or a list of those or of node selector terms.
void AddSelectors(const Yaml& value, const std::string& place, std::vector<NodeSelector>& all) {
  for (const Yaml& item : value.is_array() ? value : At(value, {"nodeSelectorTerms"}))
    AddSelectors(item, place, all);
  NodeSelector selector = {place};
  for (const Yaml* map : {&value, &At(value, {"matchLabels"})}) {
    for (const auto& [key, text] : LabelsIn(*map))
      selector.requirements.push_back({key, "In", {text}});
  }
  for (const Yaml& one : At(value, {"matchExpressions"})) {
    selector.requirements.push_back(
        {TextAt(one, {"key"}), TextAt(one, {"operator"}), TextsAt(one, {"values"})});
  }
  if (!selector.requirements.empty()) all.push_back(selector);
}

void FindSelectors(const Yaml& value, const std::string& path, const std::string& title,
                   std::vector<NodeSelector>& all) {
  for (size_t i = 0; value.is_array() && i < value.size(); ++i)
    FindSelectors(value[i], ItemPath(path, i), title, all);
  if (!value.is_object() || value.contains("containers")) return;
  for (const auto& [key, member] : value.items()) {
    const std::string word = absl::AsciiStrToLower(key), inner = KeyPath(path, key);
    if (Mentions(word, {"affinity"})) continue;
    if (Mentions(word, {"nodeselector", "nodelabelselector"})) {
      AddSelectors(member, absl::StrCat("the field ", inner, " of ", title), all);
    } else {
      FindSelectors(member, inner, title, all);
    }
  }
}

// See registerNode in try/sandbox/internal/cluster/controllers/nodes.go.
Labels UsualLabelsOf(const std::string& node) {
  return {{kHostnameLabel, node}, {"kubernetes.io/arch", "amd64"}, {"kubernetes.io/os", "linux"}};
}

Labels LabelsFor(const NodeSelector& selector, const std::string& node) {
  Labels labels = UsualLabelsOf(node);
  for (const LabelRequirement& one : selector.requirements) {
    if (one.HoldsFor(labels)) continue;
    if (one.operation == "In" || one.operation == "Exists") {
      labels[one.key] = one.values.empty() ? "true" : one.values[0];
    } else {
      labels.erase(one.key);
    }
  }
  return labels;
}

std::string NodeText(const std::string& name, const Labels& labels) {
  std::string text = absl::StrCat(
      "apiVersion: v1\nkind: Node\nmetadata:\n  name: ", YamlScalar(name), "\n  labels:\n");
  for (const auto& [key, value] : labels)
    absl::StrAppend(&text, "    ", YamlScalar(key), ": ", YamlScalar(value), "\n");
  return text;
}

}  // namespace

NodeOffer OfferNodes(const std::vector<Yaml>& objects) {
  std::vector<NodeSelector> selectors;
  std::vector<Labels> nodes;
  for (const Yaml& object : objects) {
    const std::string kind = TextAt(object, {"kind"}), name = TextAt(object, {"metadata", "name"});
    if (IsCustomResource(object)) {
      FindSelectors(At(object, {"spec"}), "spec", absl::StrCat(kind, " ", name), selectors);
    } else if (kind == "Node") {
      nodes.push_back(LabelsIn(At(object, {"metadata", "labels"})));
    }
  }
  // Given Nodes replace the sandbox's three. Two others keep that size, and take the operator's
  // Pods, which it may not want on a Node that it manages.
  std::vector<std::string> documents;
  if (nodes.empty()) {
    for (const char* name : {"node-a", "node-b"})
      documents.push_back(NodeText(name, nodes.emplace_back(UsualLabelsOf(name))));
  }
  const size_t others = documents.size();
  NodeOffer offer;
  for (const NodeSelector& selector : selectors) {
    if (absl::c_any_of(nodes, [&](const Labels& one) { return selector.Matches(one); })) continue;
    offer.unmatched.push_back(selector.place);
    const std::string name = absl::StrCat("selected-node-", documents.size() - others + 1);
    const Labels labels = LabelsFor(selector, name);
    if (!selector.Matches(labels)) continue;
    nodes.push_back(labels);
    documents.push_back(
        NodeText(labels.contains(kHostnameLabel) ? labels.at(kHostnameLabel) : name, labels));
  }
  if (documents.size() > others) offer.text = absl::StrJoin(documents, "---\n");
  return offer;
}

}  // namespace try_::config

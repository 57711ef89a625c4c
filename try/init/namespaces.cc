#include "try/init/namespaces.h"

#include <algorithm>
#include <map>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"

namespace try_::config {
namespace {

using Names = std::vector<std::string>;

// Returns the container's variables and flags, by the letters of their names in lowercase.
std::map<std::string, std::string> SettingsOfContainer(const Yaml& container,
                                                       const std::string& own) {
  std::map<std::string, std::string> settings;
  const auto add = [&](std::string name, const std::string& value) {
    std::erase_if(name, [](char c) { return !absl::ascii_isalpha(c); });
    if (!value.empty() && !value.contains('$')) settings[absl::AsciiStrToLower(name)] = value;
  };
  for (const Yaml& variable : At(container, {"env"})) {
    const bool is_own =
        TextAt(variable, {"valueFrom", "fieldRef", "fieldPath"}) == "metadata.namespace";
    add(TextAt(variable, {"name"}), is_own ? own : TextAt(variable, {"value"}));
  }
  for (const std::string& argument : TextsAt(container, {"args"})) {
    const std::pair<std::string, std::string> flag =
        absl::StrSplit(argument, absl::MaxSplits('=', 1));
    add(flag.first, flag.second);
  }
  return settings;
}

std::string NamespaceOf(const Yaml& object, const Survey& survey) {
  const std::string own = TextAt(object, {"metadata", "namespace"});
  if (!own.empty()) return own;
  return survey.name_space.empty() ? "default" : survey.name_space;
}

// Returns "" if the controller watches `current`.
std::string WatchedInsteadOf(const std::string& current, const Survey& survey) {
  if (survey.deployments.empty()) return "";
  for (const auto& [name, value] :
       SettingsOfContainer(survey.container, NamespaceOf(survey.deployments[0], survey))) {
    const Names listed = absl::StrSplit(value, absl::ByAnyChar(", "), absl::SkipEmpty());
    const bool is_listed = std::ranges::contains(listed, current);
    const bool denies = name == "denylist" || (name.contains("namespace") &&
                                               Mentions(name, {"deny", "exclude", "ignore"}));
    if (denies && is_listed) return "samples";
    const bool watches = name.contains("watch") && !denies &&
                         (name.ends_with("namespace") || name.ends_with("namespaces"));
    if (watches && !is_listed && !listed.empty() && listed[0] != "*") return listed[0];
  }
  return "";
}

std::string MovedText(std::vector<Yaml> objects, const std::string& from, const std::string& to,
                      const Survey& survey) {
  std::string text;
  for (Yaml& object : objects) {
    const bool is_namespaced =
        At(object, {"kind"}) != "Namespace" && At(object, {"kind"}) != "Node";
    if (is_namespaced && NamespaceOf(object, survey) == from) object["metadata"]["namespace"] = to;
    absl::StrAppend(&text, "---\n", object.dump(2, ' ', false, Yaml::error_handler_t::replace),
                    "\n");
  }
  return text;
}

}  // namespace

std::optional<MovedSample> MoveToWatchedNamespace(const Yaml& sample, std::vector<Yaml> objects,
                                                  const Survey& survey) {
  const std::string current = NamespaceOf(sample, survey);
  MovedSample moved = {.name_space = WatchedInsteadOf(current, survey), .text = ""};
  const auto is_of_cluster = [&](const Yaml& crd) {
    return At(crd, {"spec", "names", "kind"}) == At(sample, {"kind"}) &&
           At(crd, {"spec", "scope"}) == "Cluster";
  };
  if (moved.name_space.empty() || std::ranges::any_of(survey.definitions, is_of_cluster))
    return std::nullopt;
  moved.text = MovedText(std::move(objects), current, moved.name_space, survey);
  return moved;
}

std::optional<MovedSample> MoveToSample(const Yaml& sample, std::vector<Yaml> objects,
                                        const Survey& survey) {
  if (objects.empty()) return std::nullopt;
  const std::string from = TextAt(objects[0], {"metadata", "namespace"}),
                    to = NamespaceOf(sample, survey);
  if (from.empty() || from == to) return std::nullopt;
  return MovedSample{.name_space = to, .text = MovedText(std::move(objects), from, to, survey)};
}

}  // namespace try_::config

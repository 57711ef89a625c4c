#include "try/init/survey.h"

#include <algorithm>
#include <compare>
#include <cstdint>
#include <filesystem>
#include <map>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "try/config/bundle.h"

namespace try_::config {
namespace {

bool HasKind(const std::string& text, const char* kind) {
  return absl::StrContains("\n" + text, absl::StrCat("\nkind: ", kind));
}

// A possible bundle. The lowest is the likeliest.
struct BundleCandidate {
  enum class Rank : uint8_t {
    kKubebuilderDefault,
    kOperatorChart,
    kOtherChart,
    kWholeKustomization,
    kFileWithCrds,
    kOtherKustomization,
    kFileWithBindings,
    kDirectory,
  };
  Rank rank;
  size_t source_length;
  std::string tool, source;
  friend auto operator<=>(const BundleCandidate&, const BundleCandidate&) = default;
};

BundleCandidate::Rank RankOfKustomization(const std::string& directory) {
  using enum BundleCandidate::Rank;
  if (directory == "config/default") return kKubebuilderDefault;
  const bool is_whole = Mentions(directory, {"default", "install", "cluster"});
  return is_whole ? kWholeKustomization : kOtherKustomization;
}

std::set<BundleCandidate> BundleCandidates(const Repository& files) {
  using enum BundleCandidate::Rank;
  std::set<BundleCandidate> candidates;
  const auto add = [&](BundleCandidate::Rank rank, const char* tool, const std::string& source) {
    candidates.insert({rank, source.size(), tool, source});
  };
  for (const auto& [path, text] : files) {
    const std::string name = std::filesystem::path(path).filename(), directory = DirectoryOf(path);
    if (IsSamplePath(path) || IsTestPath(path) || !IsYamlFile(path)) continue;
    if (name.starts_with("kustomization.")) {
      add(RankOfKustomization(directory), "kustomize", directory);
    } else if (name == "Chart.yaml") {
      const bool is_operator = Mentions(directory, {"operator", "controller"});
      add(is_operator ? kOperatorChart : kOtherChart, "helm", directory);
    } else if (HasKind(text, "Deployment") && !absl::StrContains(path, "templates/")) {
      const bool has_bindings = HasKind(text, "ClusterRoleBinding") || HasKind(text, "RoleBinding");
      const bool has_crds = HasKind(text, "CustomResourceDefinition");
      if (has_bindings) {
        add(has_crds ? kFileWithCrds : kFileWithBindings, "manifests", path);
      } else if (!directory.ends_with(".")) {  // Not the working directory, or one above it.
        add(kDirectory, "manifests", directory);
      }
    }
  }
  return candidates;
}

bool IsPartOf(const std::string& source, const std::string& path) {
  return path == source || path.starts_with(source + "/");
}

// The objects of a bundle, and the settings that it needs.
struct Rendering {
  std::vector<Yaml> objects;
  std::string name_space = {}, kubernetes = {};  // Empty for the default.
};

// Renders a chart, and changes the settings of `file` that the chart refuses.
absl::StatusOr<Bundle> RenderWithAcceptedSettings(File& file, const std::string& scratch) {
  const auto render = [&] {
    const absl::StatusOr<Bundle> first = RenderBundle(file, scratch);
    const std::string accepted = AcceptedKubernetes(first.status());
    if (accepted.empty()) return first;
    file.campaign.set_kubernetes(accepted);
    return RenderBundle(file, scratch);
  };
  if (absl::StatusOr<Bundle> bundle = render(); bundle.ok()) return bundle;
  file.campaign.set_namespace_("operator-system");  // A chart may refuse the namespace "default".
  return render();
}

absl::StatusOr<Rendering> RenderCandidate(const std::string& tool, const std::string& source,
                                          const Repository& files, const std::string& scratch) {
  if (tool == "manifests") {
    std::vector<Yaml> objects;
    for (const auto& [path, text] : files) {
      if (IsPartOf(source, path)) absl::c_move(ObjectsIn(text), std::back_inserter(objects));
    }
    return Rendering{.objects = std::move(objects)};
  }
  File file;
  Campaign& campaign = file.campaign;
  if (tool == "helm") {
    campaign.mutable_install()->set_helm(source);
  } else {
    campaign.mutable_install()->set_kustomize(source);
  }
  const absl::StatusOr<Bundle> bundle =
      tool == "helm" ? RenderWithAcceptedSettings(file, scratch) : RenderBundle(file, scratch);
  if (!bundle.ok()) {
    return base::UsageError(absl::StripPrefix(bundle.status().message(),
                                              file.Error(KeyPath("install", tool), "").message()));
  }
  return Rendering{.objects = ObjectsIn(base::ReadFile(bundle->paths[0]).value_or("")),
                   .name_space = campaign.has_namespace_() ? campaign.namespace_() : "",
                   .kubernetes = campaign.has_kubernetes() ? campaign.kubernetes() : ""};
}

std::vector<Yaml> OfKind(const std::vector<Yaml>& objects, const std::string& kind) {
  std::vector<Yaml> found;
  absl::c_copy_if(objects, std::back_inserter(found),
                  [&](const Yaml& object) { return TextAt(object, {"kind"}) == kind; });
  return found;
}

// Returns the namespace that the bindings expect a Deployment without one to be in, or else the
// Deployment's own if it watches only that.
std::string RequiredNamespace(const Yaml& deployment, const std::vector<Yaml>& objects) {
  const Yaml& pod = At(deployment, {"spec", "template", "spec"});
  std::string own = TextAt(deployment, {"metadata", "namespace"});
  if (own.empty()) {
    for (const Yaml& object : objects) {
      for (const Yaml& subject : At(object, {"subjects"})) {
        if (own.empty() && At(subject, {"name"}) == At(pod, {"serviceAccountName"}))
          own = TextAt(subject, {"namespace"});
      }
    }
    return own;
  }
  for (const Yaml& container : At(pod, {"containers"})) {
    for (const Yaml& variable : At(container, {"env"})) {
      const bool is_own =
          TextAt(variable, {"valueFrom", "fieldRef", "fieldPath"}) == "metadata.namespace" ||
          TextAt(variable, {"value"}) == own;
      if (TextAt(variable, {"name"}) == "WATCH_NAMESPACE" && is_own) return own;
    }
  }
  return OfKind(objects, "ClusterRoleBinding").empty() ? own : "";
}

// Returns whether a Pod's ServiceAccount may watch and change resources of an API group that is not
// built in. That distinguishes a controller from a webhook server or a dashboard.
bool MayReconcile(const Yaml& pod, const std::vector<Yaml>& objects) {
  std::set<std::string> roles, verbs;
  for (const Yaml& binding : objects) {
    for (const Yaml& subject : At(binding, {"subjects"})) {
      if (At(subject, {"name"}) == At(pod, {"spec", "serviceAccountName"}))
        roles.insert(TextAt(binding, {"roleRef", "name"}));
    }
  }
  for (const Yaml& role : objects) {
    if (!roles.contains(TextAt(role, {"metadata", "name"}))) continue;
    for (const Yaml& rule : At(role, {"rules"})) {
      for (const std::string& group : TextsAt(rule, {"apiGroups"})) {
        if (group != "*" && !IsCustomResource({{"apiVersion", group + "/v1"}})) continue;
        for (const std::string& verb : TextsAt(rule, {"verbs"})) verbs.insert(verb);
      }
    }
  }
  return verbs.contains("*") ||
         (verbs.contains("watch") && (verbs.contains("update") || verbs.contains("patch")));
}

// Returns whether the API server calls a Pod, as a webhook or an aggregated API.
bool ServesApiServer(const Yaml& pod, const std::vector<Yaml>& objects) {
  std::set<std::string> called;
  for (const Yaml& object : objects) {
    called.insert(TextAt(object, {"spec", "service", "name"}));
    for (const Yaml& webhook : At(object, {"webhooks"}))
      called.insert(TextAt(webhook, {"clientConfig", "service", "name"}));
  }
  return absl::c_any_of(OfKind(objects, "Service"), [&](const Yaml& service) {
    const auto selector = At(service, {"spec", "selector"}).items();
    return called.contains(TextAt(service, {"metadata", "name"})) &&
           absl::c_all_of(selector, [&](const auto& label) {
             return At(pod, {"metadata", "labels", label.key().c_str()}) == label.value();
           });
  });
}

// Lower is likelier to be the controller.
struct DeploymentRank {
  bool cannot_reconcile;
  bool serves_api_server;
  friend auto operator<=>(const DeploymentRank&, const DeploymentRank&) = default;
};

DeploymentRank RankOfDeployment(const Yaml& deployment, const std::vector<Yaml>& objects) {
  const Yaml& pod = At(deployment, {"spec", "template"});
  return {.cannot_reconcile = !MayReconcile(pod, objects),
          .serves_api_server = ServesApiServer(pod, objects)};
}

// Follows the sandbox's choice; see Process.container.
Yaml ContainerOf(const Yaml& deployment) {
  const Yaml& pod = At(deployment, {"spec", "template"});
  const std::string named =
      TextAt(pod, {"metadata", "annotations", "kubectl.kubernetes.io/default-container"});
  Yaml found;
  for (const Yaml& container : At(pod, {"spec", "containers"})) {
    const std::string name = TextAt(container, {"name"});
    if (name == (named.empty() ? "manager" : named)) return container;
    if (found.is_null() && !name.ends_with("proxy")) found = container;
  }
  return found;
}

// Returns the CRDs of the directory that has the most.
std::vector<Yaml> FindCrds(const Repository& files, Survey& survey) {
  std::map<std::string, std::vector<Yaml>> by_directory;
  for (const auto& [path, text] : files) {
    if (!HasKind(text, "CustomResourceDefinition") || Mentions(path, {"templates/"}) ||
        IsTestPath(path))
      continue;
    for (const Yaml& crd : OfKind(ObjectsIn(text), "CustomResourceDefinition")) {
      const std::string directory = DirectoryOf(path);
      if (!At(crd, {"spec", "names"}).is_null())
        by_directory[Mentions(directory, {"crd"}) ? directory : path].push_back(crd);
    }
  }
  std::vector<Yaml> most;
  for (auto& [directory, crds] : by_directory) {
    if (crds.size() <= most.size() && directory != "config/crd/bases") continue;
    most = std::move(crds);
    if ((survey.crds = directory) == "config/crd/bases") break;
  }
  return most;
}

}  // namespace

Surveyor::Surveyor(const Repository& files, std::string scratch)
    : files_(files), scratch_(std::move(scratch)) {
  for (const BundleCandidate& one : BundleCandidates(files))
    sources_.push_back({one.tool, one.source});
}

void Surveyor::AddOuterSources() {
  Survey unused;
  std::set<std::string> groups;
  for (const Yaml& crd : FindCrds(files_, unused)) groups.insert(TextAt(crd, {"spec", "group"}));
  outer_files_ = groups.empty() ? Repository() : ReadRestOfWorkTree();
  for (const BundleCandidate& one : BundleCandidates(*outer_files_)) {
    const auto names_a_group = [&](const Repository::value_type& file) {
      return IsPartOf(one.source, file.first) && absl::c_any_of(groups, [&](const auto& group) {
               return absl::StrContains(file.second, group);
             });
    };
    if (absl::c_any_of(*outer_files_, names_a_group)) sources_.push_back({one.tool, one.source});
  }
}

void Surveyor::FindBundle(Survey& survey) {
  while (true) {
    if (sources_.empty() && !outer_files_) AddOuterSources();
    if (sources_.empty()) return;
    const Repository& files = outer_files_ ? *outer_files_ : files_;
    const auto [tool, source] = sources_.front();
    sources_.pop_front();
    absl::StatusOr<Rendering> rendering = RenderCandidate(tool, source, files, scratch_);
    if (!rendering.ok()) {
      survey.rejected.push_back(absl::StrCat(source, ": ", rendering.status().message()));
      continue;
    }
    auto& [objects, name_space, kubernetes] = *rendering;
    std::vector<Yaml> deployments = OfKind(objects, "Deployment");
    if (deployments.empty()) deployments = OfKind(objects, "StatefulSet");
    const bool has_bindings =
        !OfKind(objects, "ClusterRoleBinding").empty() || !OfKind(objects, "RoleBinding").empty();
    if (deployments.empty() || !has_bindings || absl::c_linear_search(earlier_, objects)) continue;
    absl::c_stable_sort(deployments, [&](const Yaml& a, const Yaml& b) {
      return RankOfDeployment(a, objects) < RankOfDeployment(b, objects);
    });
    survey.tool = tool;
    survey.source = source;
    survey.name_space =
        name_space.empty() ? RequiredNamespace(deployments[0], objects) : name_space;
    survey.kubernetes = kubernetes;
    survey.deployments = std::move(deployments);
    survey.objects = earlier_.emplace_back(std::move(objects));
    return;
  }
}

Survey Surveyor::Next() {
  Survey survey;
  FindBundle(survey);
  survey.definitions = OfKind(survey.objects, "CustomResourceDefinition");
  if (survey.definitions.empty()) survey.definitions = FindCrds(files_, survey);
  if (!survey.deployments.empty()) survey.container = ContainerOf(survey.deployments[0]);
  return survey;
}

}  // namespace try_::config

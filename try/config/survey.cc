#include "try/config/survey.h"

#include <algorithm>
#include <filesystem>
#include <map>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "try/config/bundle.h"
#include "try/config/generate.h"

namespace try_::config {
namespace {

bool HasKind(const std::string& text, const char* kind) {
  return absl::StrContains("\n" + text, absl::StrCat("\nkind: ", kind));
}

// Returns (rank, length, tool, source) for each possible bundle.
auto BundleCandidates(const Repository& files) {
  std::set<std::tuple<int, size_t, std::string, std::string>> candidates;
  for (const auto& [path, text] : files) {
    const std::string name = std::filesystem::path(path).filename(), directory = DirectoryOf(path);
    if (IsSamplePath(path) || IsTestPath(path) || !IsYamlFile(path)) continue;
    const auto add = [&](int rank, const char* tool, const std::string& source) {
      candidates.emplace(rank, source.size(), tool, source);
    };
    if (name.starts_with("kustomization.")) {
      const bool is_whole = Mentions(directory, {"default", "install", "cluster"});
      add(directory == "config/default" ? 0 : is_whole ? 3 : 5, "kustomize", directory);
    } else if (name == "Chart.yaml") {
      add(Mentions(directory, {"operator", "controller"}) ? 1 : 2, "helm", directory);
    } else if (HasKind(text, "Deployment") && !absl::StrContains(path, "templates/")) {
      const bool is_whole = HasKind(text, "ClusterRoleBinding") || HasKind(text, "RoleBinding");
      if (is_whole) add(HasKind(text, "CustomResourceDefinition") ? 4 : 6, "manifests", path);
      if (!is_whole && directory != ".") add(7, "manifests", directory);
    }
  }
  return candidates;
}

absl::StatusOr<std::vector<Yaml>> RenderCandidate(const std::string& tool,
                                                  const std::string& source,
                                                  const Repository& files,
                                                  const std::string& scratch) {
  std::vector<Yaml> objects;
  if (tool == "manifests") {
    for (const auto& [path, text] : files) {
      if (path == source || path.starts_with(source + "/"))
        absl::c_move(ObjectsIn(text), std::back_inserter(objects));
    }
    return objects;
  }
  File file;
  Install& install = *file.campaign.mutable_install();
  tool == "helm" ? install.set_helm(source) : install.set_kustomize(source);
  const absl::StatusOr<Bundle> bundle = RenderBundle(file, scratch);
  if (bundle.ok()) return ObjectsIn(base::ReadFile(bundle->paths[0]).value_or(""));
  const absl::string_view message = bundle.status().message();
  return base::UsageError(
      message.substr(file.Error(KeyPath("install", tool), "").message().size()));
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
      if (TextAt(variable, {"name"}) == "WATCH_NAMESPACE" &&
          (TextAt(variable, {"valueFrom", "fieldRef", "fieldPath"}) == "metadata.namespace" ||
           TextAt(variable, {"value"}) == own)) {
        return own;
      }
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
std::pair<bool, bool> RankOfDeployment(const Yaml& deployment, const std::vector<Yaml>& objects) {
  const Yaml& pod = At(deployment, {"spec", "template"});
  return {!MayReconcile(pod, objects), ServesApiServer(pod, objects)};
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

// Returns the CRDs of the bundle that it finds.
std::vector<Yaml> FindBundle(const Repository& files, const std::string& scratch, size_t skipped,
                             Survey& survey) {
  for (const auto& [rank, length, tool, source] : BundleCandidates(files)) {
    const absl::StatusOr<std::vector<Yaml>> objects = RenderCandidate(tool, source, files, scratch);
    if (!objects.ok()) {
      survey.rejected.push_back(absl::StrCat(source, ": ", objects.status().message()));
      continue;
    }
    std::vector<Yaml> deployments = OfKind(*objects, "Deployment");
    if (deployments.empty()) deployments = OfKind(*objects, "StatefulSet");
    if (deployments.empty() ||
        (OfKind(*objects, "ClusterRoleBinding").empty() && OfKind(*objects, "RoleBinding").empty()))
      continue;
    if (skipped-- > 0) continue;
    absl::c_stable_sort(deployments, [&](const Yaml& a, const Yaml& b) {
      return RankOfDeployment(a, *objects) < RankOfDeployment(b, *objects);
    });
    survey.tool = tool;
    survey.source = source;
    survey.name_space = RequiredNamespace(deployments[0], *objects);
    survey.deployments = std::move(deployments);
    return OfKind(*objects, "CustomResourceDefinition");
  }
  return {};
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

Survey SurveyRepository(const std::string& scratch, size_t skipped) {
  const Repository files = ReadRepository();
  Survey survey;
  std::vector<Yaml> crds = FindBundle(files, scratch, skipped, survey);
  if (crds.empty()) crds = FindCrds(files, survey);
  survey.program =
      FindProgram(files, survey.deployments.empty() ? Yaml() : ContainerOf(survey.deployments[0]));
  survey.samples = FindSamples(files, crds, survey.rejected);
  return survey;
}

}  // namespace try_::config

#include "try/config/survey.h"

#include <algorithm>
#include <array>
#include <filesystem>
#include <map>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"
#include "try/config/bundle.h"
#include "try/config/generate.h"

namespace try_::config {
namespace {

namespace fs = std::filesystem;

using Files = std::map<std::string, std::string>;  // Contents by path.

bool Mentions(const std::string& text, std::initializer_list<const char*> parts) {
  return absl::c_any_of(parts, [&](const char* part) { return absl::StrContains(text, part); });
}

bool IsSamplePath(const std::string& path) {
  return Mentions(path, {"sample", "example", "quickstart", "_cr.y", "/cr.y"});
}

// Reads the YAML files and each main.go, except for those of tests and dependencies.
Files ReadRepository() {
  const std::set<std::string> skipped = {"e2e",   "hack",     "node_modules", "test",
                                         "tests", "testdata", "third_party",  "vendor"};
  Files files;
  std::error_code error;
  fs::recursive_directory_iterator at(".", fs::directory_options::skip_permission_denied, error);
  for (; !error && at != fs::end(at); at.increment(error)) {
    const std::string name = at->path().filename(), path = at->path().lexically_normal();
    if (name[0] == '.' || skipped.contains(name)) {
      at.disable_recursion_pending();
    } else if (name.ends_with(".yaml") || name.ends_with(".yml") || name == "main.go") {
      files[path] = base::ReadFile(path).value_or("");
    }
  }
  return files;
}

std::string DirectoryOf(const std::string& path) {
  const std::string directory = fs::path(path).parent_path();
  return directory.empty() ? "." : directory;
}

bool HasKind(const std::string& text, const char* kind) {
  return absl::StrContains("\n" + text, absl::StrCat("\nkind: ", kind));
}

std::vector<Yaml> ObjectsIn(const std::string& text) {
  return ParseYaml(text, "").value_or(std::vector<Yaml>());
}

// Returns (rank, length, tool, source) for each possible bundle.
auto BundleCandidates(const Files& files) {
  std::set<std::tuple<int, size_t, std::string, std::string>> candidates;
  for (const auto& [path, text] : files) {
    const std::string name = fs::path(path).filename(), directory = DirectoryOf(path);
    if (IsSamplePath(path)) continue;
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
                                                  const std::string& source, const Files& files,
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

// Returns the CRDs of the bundle that it finds.
std::vector<Yaml> FindBundle(const Files& files, const std::string& scratch, Survey& survey) {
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
    absl::c_stable_partition(deployments, [](const Yaml& one) {
      const std::string name = TextAt(one, {"metadata", "name"});
      return !Mentions(name, {"webhook", "cert-controller", "cainjector", "dashboard"});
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
std::vector<Yaml> FindCrds(const Files& files, Survey& survey) {
  std::map<std::string, std::vector<Yaml>> by_directory;
  for (const auto& [path, text] : files) {
    if (!HasKind(text, "CustomResourceDefinition") || Mentions(path, {"templates/"})) continue;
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

std::string FindGoPackage(const Files& files) {
  std::set<std::tuple<int, size_t, std::string>> candidates;
  for (const auto& [path, text] : files) {
    if (!path.ends_with("main.go") || !absl::StrContains("\n" + text, "\npackage main") ||
        IsSamplePath(path))
      continue;
    const std::string directory = DirectoryOf(path);
    const bool is_named = Mentions(directory, {"manager", "operator", "controller"});
    const int rank = directory == "." || directory == "cmd" ? 0 : is_named ? 1 : 2;
    candidates.emplace(rank, directory.size(), directory == "." ? "." : "./" + directory);
  }
  std::error_code error;
  return candidates.empty() || !fs::exists("go.mod", error) ? "" : std::get<2>(*candidates.begin());
}

// Returns the schema of a custom resource's served version, or null.
const Yaml* SchemaOf(const Yaml& object, const std::vector<Yaml>& crds) {
  for (const Yaml& crd : crds) {
    for (const Yaml& version : At(crd, {"spec", "versions"})) {
      if (At(crd, {"spec", "names", "kind"}) == At(object, {"kind"}) &&
          At(version, {"served"}) == true &&
          TextAt(object, {"apiVersion"}) ==
              absl::StrCat(TextAt(crd, {"spec", "group"}), "/", TextAt(version, {"name"}))) {
        return &At(version, {"schema", "openAPIV3Schema"});
      }
    }
  }
  return nullptr;
}

// Requires that SchemaOf is not null.
const Yaml& SpecFieldsOf(const Yaml& object, const std::vector<Yaml>& crds) {
  return At(*SchemaOf(object, crds), {"properties", "spec", "properties"});
}

std::string SampleProblem(const std::vector<Yaml>& objects, const std::vector<Yaml>& crds) {
  for (const Yaml& object : objects) {
    if (TextAt(object, {"metadata", "name"}).empty()) return "an object has no name";
    if (!IsCustomResource(object)) continue;
    const Yaml* schema = SchemaOf(object, crds);
    if (schema == nullptr) {
      return absl::StrCat("no CRD serves ", TextAt(object, {"kind"}), " of ",
                          TextAt(object, {"apiVersion"}));
    }
    if (object.contains("spec") && object["spec"].is_null()) return "its spec is empty";
    if (std::string problem = SchemaProblem(object, *schema); !problem.empty()) return problem;
  }
  return "";
}

// Returns whether a field such as secretRef.name names something that `objects` lacks.
bool RefersOutside(const Yaml& value, const std::vector<Yaml>& objects) {
  if (!value.is_structured()) return false;
  for (const auto& [key, member] : value.items()) {
    const std::string name = key.ends_with("Ref") ? TextAt(member, {"name"}) : "";
    const auto is_named = [&](const Yaml& one) {
      return TextAt(one, {"metadata", "name"}) == name;
    };
    if (!name.empty() && absl::c_none_of(objects, is_named)) return true;
    if (RefersOutside(member, objects)) return true;
  }
  return false;
}

// Lower is better. Self-contained samples come first, then those that kubebuilder scaffolds, and at
// last the shortest, which need the fewest features.
auto RankOfSample(const std::string& path, const std::string& kind,
                  const std::vector<Yaml>& objects, size_t size) {
  return std::tuple(RefersOutside(objects, objects), !path.starts_with("config/samples/"),
                    !path.ends_with("_" + absl::AsciiStrToLower(kind) + ".yaml"),
                    !Mentions(path, {"basic", "simple", "minimal", "hello", "quickstart"}), size,
                    path);
}

void FindSamples(const Files& files, const std::vector<Yaml>& crds, Survey& survey) {
  using Rank = decltype(RankOfSample("", "", {}, 0));
  std::map<std::string, std::map<Rank, Sample>> by_kind;
  for (const auto& [path, text] : files) {
    if (!IsSamplePath(path) || path.ends_with("kustomization.yaml")) continue;
    const std::vector<Yaml> objects = ObjectsIn(text);
    const auto first = absl::c_find_if(objects, IsCustomResource);
    if (first == objects.end()) continue;
    if (const std::string problem = SampleProblem(objects, crds); !problem.empty()) {
      if (path.starts_with("config/samples/"))
        survey.rejected.push_back(absl::StrCat(path, ": ", problem));
      continue;
    }
    const std::string kind = TextAt(*first, {"kind"});
    Sample& sample = by_kind[kind][RankOfSample(path, kind, objects, text.size())];
    sample.file = path;
    sample.object = *first;
    const Yaml& fields = SpecFieldsOf(*first, crds);
    if (ScaleFieldOf(*first).empty() && TextAt(fields, {"replicas", "type"}) == "integer")
      sample.scale = "spec.replicas";
  }
  // The main kind describes Pods. Among equals, it has the most samples or the shortest name.
  std::set<std::tuple<bool, int64_t, size_t, std::string>> kinds;
  for (const auto& [kind, samples] : by_kind) {
    const Yaml& fields = SpecFieldsOf(samples.begin()->second.object, crds);
    const bool has_pods =
        absl::c_any_of(std::array{"replicas", "image", "nodeSelector", "podTemplate", "deployment"},
                       [&](const char* name) { return fields.contains(name); });
    kinds.emplace(!has_pods, -std::ssize(samples), kind.size(), kind);
  }
  for (const auto& kind : kinds)
    survey.samples.push_back(by_kind[std::get<3>(kind)].begin()->second);
}

}  // namespace

std::string SchemaProblem(const Yaml& value, const Yaml& schema, const std::string& path) {
  const std::string type = TextAt(schema, {"type"});
  if (value.is_null() || type.empty()) return "";
  if (type != (type == "integer" && value.is_number_integer() ? "integer" : value.type_name()))
    return absl::StrCat(path, " is not of type ", type);
  for (size_t i = 0; value.is_array() && i < value.size(); ++i) {
    std::string problem = SchemaProblem(value[i], At(schema, {"items"}), ItemPath(path, i));
    if (!problem.empty()) return problem;
  }
  if (!value.is_object()) return "";
  const Yaml& properties = At(schema, {"properties"});
  for (const std::string& key : TextsAt(schema, {"required"})) {
    if (!value.contains(key) && At(properties, {key.c_str(), "default"}).is_null())
      return KeyPath(path, key) + " is missing";
  }
  const bool is_open = schema.contains("additionalProperties") ||
                       schema.contains("x-kubernetes-preserve-unknown-fields");
  const bool is_resource = path.empty() || schema.contains("x-kubernetes-embedded-resource");
  for (const auto& [key, member] : value.items()) {
    if (is_resource && (key == "apiVersion" || key == "kind" || key == "metadata")) continue;
    if (!properties.contains(key) && !is_open) return KeyPath(path, key) + " is unknown";
    std::string problem = SchemaProblem(member, At(properties, {key.c_str()}), KeyPath(path, key));
    if (!problem.empty()) return problem;
  }
  return "";
}

Survey SurveyRepository(const std::string& scratch) {
  const Files files = ReadRepository();
  Survey survey;
  std::vector<Yaml> crds = FindBundle(files, scratch, survey);
  if (crds.empty()) crds = FindCrds(files, survey);
  survey.go_package = FindGoPackage(files);
  FindSamples(files, crds, survey);
  return survey;
}

}  // namespace try_::config

#include "try/config/samples.h"

#include <algorithm>
#include <array>
#include <compare>
#include <map>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "try/config/generate.h"

namespace try_::config {
namespace {

using ObjectsByFile = std::map<std::string, std::vector<Yaml>>;

// Returns why the API server would reject `value`, as far as missing, unknown and mistyped fields
// of the OpenAPI `schema` show, or "".
std::string SchemaProblem(const Yaml& value, const Yaml& schema, const std::string& path = "") {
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

// Returns the schema of a custom resource's served version, or null.
const Yaml* SchemaOf(const Yaml& object, const std::vector<Yaml>& crds) {
  for (const Yaml& crd : crds) {
    for (const Yaml& version : At(crd, {"spec", "versions"})) {
      const std::string api_version =
          absl::StrCat(TextAt(crd, {"spec", "group"}), "/", TextAt(version, {"name"}));
      const bool is_its_type = At(crd, {"spec", "names", "kind"}) == At(object, {"kind"}) &&
                               TextAt(object, {"apiVersion"}) == api_version;
      if (is_its_type && At(version, {"served"}) == true)
        return &At(version, {"schema", "openAPIV3Schema"});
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
    if (TextAt(object, {"kind"}).empty() || TextAt(object, {"metadata", "name"}).empty())
      return "an object has no kind or no name";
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

struct Reference {
  std::string kind;  // A text that ends with the kind in lowercase, such as "imagepullsecrets".
  std::string name;
  bool is_certain;  // Whether it must exist; a field such as secretName may name an output.
  std::string name_space = "";
};

// Follows the API conventions: fooRef.name, or fooName or foo with a name as its value.
// See:
// https://github.com/kubernetes/community/blob/master/contributors/devel/sig-architecture/api-conventions.md#object-references
void AddReferences(const std::string& key, const Yaml& value, std::vector<Reference>& all) {
  const std::string name = value.is_string() ? value.get<std::string>() : TextAt(value, {"name"});
  if (!name.empty()) {
    const std::string text = absl::AsciiStrToLower(key);
    absl::string_view kind = text;
    for (const char* suffix : {"ref", "key", "name"}) absl::ConsumeSuffix(&kind, suffix);
    const std::string given = absl::AsciiStrToLower(TextAt(value, {"kind"}));
    all.push_back({given.empty() ? std::string(kind) : given, name,
                   key.ends_with("Ref") || key == "serviceAccountName",
                   TextAt(value, {"namespace"})});
  }
  if (!value.is_structured()) return;
  for (const auto& [inner, member] : value.items()) {
    if (inner != "metadata") AddReferences(value.is_array() ? key : inner, member, all);
  }
}

bool Satisfies(const Yaml& object, const Reference& reference) {
  const std::string kind = absl::AsciiStrToLower(TextAt(object, {"kind"}));
  if (reference.kind == "binding") {  // Stands for the bindings of a ServiceAccount.
    return absl::c_any_of(At(object, {"subjects"}),
                          [&](const Yaml& one) { return TextAt(one, {"name"}) == reference.name; });
  }
  return TextAt(object, {"metadata", "name"}) == reference.name &&
         (reference.kind.ends_with(kind) || reference.kind.ends_with(kind + "s"));
}

// A file with an object that a sample refers to. The lowest is the best.
struct FileCandidate {
  bool is_in_other_namespace;
  bool is_new;       // The sample does not use it yet.
  int64_t distance;  // The negated length of what its directory shares with the sample's.
  size_t objects;
  std::string path;
  friend auto operator<=>(const FileCandidate&, const FileCandidate&) = default;
};

// Returns the best file for `from` that has the object, or "".
std::string FileWith(const Reference& reference, const Sample& from, const ObjectsByFile& usable) {
  std::set<FileCandidate> candidates;
  for (const auto& [path, objects] : usable) {
    const auto found =
        absl::c_find_if(objects, [&](const Yaml& one) { return Satisfies(one, reference); });
    if (found == objects.end()) continue;
    const std::string name_space = TextAt(*found, {"metadata", "namespace"});
    const std::string directory = DirectoryOf(path), own = DirectoryOf(from.file);
    candidates.insert(
        {.is_in_other_namespace = !name_space.empty() && name_space != reference.name_space,
         .is_new = path != from.file && !absl::c_linear_search(from.needs, path),
         .distance = directory.begin() - absl::c_mismatch(directory, own).first,
         .objects = objects.size(),
         .path = path});
  }
  return candidates.empty() ? "" : candidates.begin()->path;
}

// Fills `needs` and `missing`.
void FollowReferences(const std::string& file, const ObjectsByFile& usable,
                      const std::vector<Yaml>& bundle, Sample& sample) {
  std::vector<Reference> references;
  for (const Yaml& object : usable.at(file)) {
    const size_t first = references.size();
    AddReferences("", object, references);
    for (Reference& one : absl::MakeSpan(references).subspan(first)) {
      if (one.name_space.empty()) one.name_space = TextAt(object, {"metadata", "namespace"});
      if (one.name_space.empty()) one.name_space = "default";
    }
    if (At(object, {"kind"}) == "ServiceAccount")
      references.push_back({"binding", TextAt(object, {"metadata", "name"}), false});
  }
  for (const Reference& reference : references) {
    const bool is_installed = absl::c_any_of(bundle, [&](const Yaml& one) {
      const std::string name_space = TextAt(one, {"metadata", "namespace"});
      return Satisfies(one, reference) &&
             (name_space.empty() || name_space == reference.name_space);
    });
    if (is_installed) continue;
    const std::string found =
        reference.is_certain ||
                Mentions(reference.kind, {"secret", "configmap", "serviceaccount", "binding"})
            ? FileWith(reference, sample, usable)
            : "";
    if (found.empty() && reference.is_certain) sample.missing.push_back(reference.name);
    if (found.empty() || found == sample.file || absl::c_linear_search(sample.needs, found))
      continue;
    sample.needs.push_back(found);
    FollowReferences(found, usable, bundle, sample);
  }
}

// Lower is better. The shortest samples need the fewest features.
auto RankOfSample(const Sample& sample, size_t size) {
  const std::string& path = sample.file;
  return std::tuple(IsTestPath(path), !sample.missing.empty(), !IsSamplePath(path),
                    !absl::StrReplaceAll(path, {{"/", "_"}})
                         .ends_with("_" + absl::AsciiStrToLower(sample.kind) + ".yaml"),
                    !path.starts_with("config/samples/"), size, path);
}

// Returns the files whose objects can all be created and are not the operator itself.
ObjectsByFile UsableFiles(const Repository& files, const std::vector<Yaml>& crds,
                          std::vector<std::string>& rejected) {
  ObjectsByFile usable;
  for (const auto& [path, text] : files) {
    if (!IsYamlFile(path) || Mentions(path, {"kustomization.", "templates/"}) ||
        absl::StrContains(text, "kind: CustomResourceDefinition"))
      continue;
    std::vector<Yaml> objects = ObjectsIn(text);
    if (const std::string problem = SampleProblem(objects, crds); problem.empty()) {
      usable[path] = std::move(objects);
    } else if (path.starts_with("config/samples/") && absl::c_any_of(objects, IsCustomResource)) {
      rejected.push_back(absl::StrCat(path, ": ", problem));
    }
  }
  return usable;
}

}  // namespace

std::vector<std::vector<Sample>> FindSamples(const Repository& files, const std::vector<Yaml>& crds,
                                             const std::vector<Yaml>& bundle,
                                             std::vector<std::string>& rejected) {
  const ObjectsByFile usable = UsableFiles(files, crds, rejected);
  std::map<std::string, std::map<decltype(RankOfSample({}, 0)), Sample>> by_kind;
  for (const auto& [path, objects] : usable) {
    const auto first = absl::c_find_if(objects, IsCustomResource);
    if (first == objects.end()) continue;
    Sample sample;
    sample.file = path;
    sample.kind = TextAt(*first, {"kind"});
    FollowReferences(path, usable, bundle, sample);
    const Yaml& fields = SpecFieldsOf(*first, crds);
    if (ScaleFieldOf(*first).empty() && TextAt(fields, {"replicas", "type"}) == "integer")
      sample.scale = "spec.replicas";
    if (VersionFieldOf(*first).empty() && TextAt(fields, {"image", "type"}) == "string")
      sample.version = "spec.image";
    sample.describes_pods =
        absl::c_any_of(std::array{"replicas", "image", "nodeSelector", "podTemplate", "deployment"},
                       [&](const char* name) { return fields.contains(name); });
    by_kind[sample.kind][RankOfSample(sample, files.at(path).size())] = sample;
  }
  std::vector<std::vector<Sample>> all;
  for (const auto& [kind, samples] : by_kind) {
    all.emplace_back();
    for (const auto& [rank, sample] : samples) all.back().push_back(sample);
  }
  // The main kind describes Pods. Among equals, it has the most samples or the shortest name.
  const auto rank = [&](const std::vector<Sample>& one) {
    return std::tuple(!one[0].describes_pods, -std::ssize(one), one[0].kind.size());
  };
  absl::c_stable_sort(all, [&](const auto& a, const auto& b) { return rank(a) < rank(b); });
  return all;
}

}  // namespace try_::config

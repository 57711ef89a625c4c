#include "try/init/samples.h"

#include <algorithm>
#include <compare>
#include <filesystem>
#include <iterator>
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"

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

bool HasKindAndName(const Yaml& object) {
  return !TextAt(object, {"kind"}).empty() && !TextAt(object, {"metadata", "name"}).empty();
}

std::string SampleProblem(const std::vector<Yaml>& objects, const std::vector<Yaml>& crds) {
  for (const Yaml& object : objects) {
    if (!HasKindAndName(object)) return "an object has no kind or no name";
    if (!IsCustomResource(object)) continue;
    const Yaml* version = VersionOf(object, crds);
    if (version == nullptr) {
      return absl::StrCat("no CRD serves ", TextAt(object, {"kind"}), " of ",
                          TextAt(object, {"apiVersion"}));
    }
    if (object.contains("spec") && object["spec"].is_null()) return "its spec is empty";
    if (std::string problem = SchemaProblem(object, SchemaOf(*version)); !problem.empty())
      return problem;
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

// Returns the value of FileCandidate::distance.
int64_t DistanceFrom(const Sample& sample, const std::string& path) {
  const std::string directory = DirectoryOf(path), own = DirectoryOf(sample.file);
  return directory.begin() - absl::c_mismatch(directory, own).first;
}

// Returns the best file for `from` that has the object, or "".
std::string FileWith(const Reference& reference, const Sample& from, const ObjectsByFile& usable) {
  std::set<FileCandidate> candidates;
  for (const auto& [path, objects] : usable) {
    const auto found =
        absl::c_find_if(objects, [&](const Yaml& one) { return Satisfies(one, reference); });
    if (found == objects.end()) continue;
    const std::string name_space = TextAt(*found, {"metadata", "namespace"});
    const bool is_in_other_namespace = !name_space.empty() && name_space != reference.name_space;
    // A name that may be an output says nothing about an object elsewhere.
    if (is_in_other_namespace && !reference.is_certain && !reference.name_space.empty()) continue;
    candidates.insert({.is_in_other_namespace = is_in_other_namespace,
                       .is_new = path != from.file && !absl::c_linear_search(from.needs, path),
                       .distance = DistanceFrom(from, path),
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

// See Sample::object. `objects` must not be empty.
const Yaml& ObjectUnderTest(const std::vector<Yaml>& objects) {
  const auto rank = [&](const Yaml& object) {
    const std::string name = CompactJson(At(object, {"metadata", "name"}));
    const auto refers_to_it = [&](const Yaml& other) {
      return &other != &object && IsCustomResource(other) &&
             absl::StrContains(CompactJson(At(other, {"spec"})), name);
    };
    return std::tuple(!IsCustomResource(object), At(object, {"kind"}) == "Namespace",
                      absl::c_any_of(objects, refers_to_it));
  };
  return *std::ranges::min_element(objects, {}, rank);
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
    } else if (IsSamplePath(path) && absl::c_any_of(objects, IsCustomResource)) {
      rejected.push_back(absl::StrCat(path, ": ", problem));
    }
  }
  return usable;
}

// Returns whether a lowercase text has `name` other than as a part of a longer name.
bool NamesIt(const std::string& text, const std::string& name) {
  const auto continues_name = [](char c) { return absl::ascii_isalnum(c) || c == '-'; };
  const std::string word = absl::AsciiStrToLower(name);
  for (size_t at = 0; !word.empty() && (at = text.find(word, at)) != std::string::npos; ++at) {
    if ((at == 0 || !continues_name(text[at - 1])) && !continues_name(text[at + word.size()]))
      return true;
  }
  return false;
}

bool NamesKind(const std::string& text, const std::string& kind) {
  return NamesIt(text, kind) || NamesIt(text, kind + "s") || NamesIt(text, kind + "es");
}

// Returns one file for each CRD that is not installed, and that the complaints name. The name of a
// group of which nothing is installed stands for all of its CRDs, unless some of them are named.
std::vector<std::string> CrdsNamedIn(const std::vector<std::string>& complaints,
                                     const Repository& files, const Survey& survey) {
  const auto is_installed = [&](const Yaml& crd, std::initializer_list<const char*> path) {
    return absl::c_any_of(survey.definitions,
                          [&](const Yaml& other) { return At(other, path) == At(crd, path); });
  };
  std::map<std::string, std::string> by_kind, by_group;  // The file for each name of a CRD.
  for (const auto& [path, text] : files) {
    if (!absl::StrContains(text, "CustomResourceDefinition") || Mentions(path, {"templates/"}))
      continue;
    for (const Yaml& crd : ObjectsIn(text)) {
      const std::string name = TextAt(crd, {"metadata", "name"});
      if (At(crd, {"spec", "names"}).is_null() || is_installed(crd, {"metadata", "name"})) continue;
      for (const std::string& line : complaints) {
        if (!NamesIt(line, TextAt(crd, {"spec", "group"}))) continue;
        if (NamesIt(line, TextAt(crd, {"spec", "names", "kind"})) ||
            NamesIt(line, TextAt(crd, {"spec", "names", "plural"})))
          by_kind.emplace(name, path);
        if (!is_installed(crd, {"spec", "group"})) by_group.emplace(name, path);
      }
    }
  }
  std::set<std::string> paths;
  for (const auto& [name, path] : by_kind.empty() ? by_group : by_kind) paths.insert(path);
  return {paths.begin(), paths.end()};
}

// Returns the best file with an object that a complaint misses, or "". `present` are the objects
// that the run has.
std::string FileMissedIn(const std::string& complaint, const Sample& sample,
                         const ObjectsByFile& usable, const std::vector<Yaml>& present) {
  if (!Mentions(complaint, {"not found", "notfound", "missing", "not exist", "not find"}) &&
      !NamesIt(complaint, "no"))
    return "";
  std::set<std::pair<bool, FileCandidate>> candidates;  // With whether only the kind is named.
  for (const auto& [path, objects] : usable) {
    if (path == sample.file || absl::c_linear_search(sample.needs, path)) continue;
    for (const Yaml& object : objects) {
      const std::string kind = TextAt(object, {"kind"}),
                        name = TextAt(object, {"metadata", "name"});
      const bool is_named = NamesIt(complaint, name);
      const bool is_present = absl::c_any_of(present, [&](const Yaml& other) {
        return At(other, {"kind"}) == kind &&
               (!is_named || TextAt(other, {"metadata", "name"}) == name);
      });
      if (is_present || !NamesKind(complaint, kind) || !(is_named || IsCustomResource(object)))
        continue;
      candidates.insert({!is_named,
                         {.is_in_other_namespace = false,
                          .is_new = true,
                          .distance = DistanceFrom(sample, path),
                          .objects = objects.size(),
                          .path = path}});
    }
  }
  return candidates.empty() ? "" : candidates.begin()->second.path;
}

}  // namespace

std::string Sample::workload_name() const { return absl::AsciiStrToLower(kind()); }

std::vector<Sample> FindSamples(const Repository& files, const Survey& survey,
                                std::vector<std::string>& rejected) {
  const ObjectsByFile usable = UsableFiles(files, survey.definitions, rejected);
  std::vector<Sample> samples;
  for (const auto& [path, objects] : usable) {
    if (absl::c_none_of(objects, IsCustomResource)) continue;
    samples.push_back({path, ObjectUnderTest(objects)});
    FollowReferences(path, usable, survey.objects, samples.back());
  }
  const auto is_of_test = [](const Sample& one) { return IsTestPath(one.file); };
  if (!absl::c_all_of(samples, is_of_test)) std::erase_if(samples, is_of_test);
  // The shortest samples need the fewest features.
  std::ranges::stable_sort(samples, {}, [&](const Sample& one) {
    return std::pair(!one.missing.empty(), files.at(one.file).size());
  });
  std::map<std::string, size_t> counts_by_kind, turns_by_file;
  for (const Sample& one : samples) turns_by_file[one.file] = counts_by_kind[one.kind()]++;
  std::ranges::stable_sort(samples, {}, [&](const Sample& one) { return turns_by_file[one.file]; });
  return samples;
}

absl::StatusOr<Sample> ReadSample(const std::vector<std::string>& paths, const Repository& files,
                                  const Survey& survey) {
  std::vector<std::string> rejected, given;
  ObjectsByFile usable = UsableFiles(files, survey.definitions, rejected);
  for (const std::filesystem::path path : paths) {
    const std::string& file = given.emplace_back(path.lexically_normal());
    ASSIGN_OR_RETURN(const std::string text, base::ReadFile(file));
    ASSIGN_OR_RETURN(usable[file], ParseYaml(text, file));
    if (usable[file].empty() || !absl::c_all_of(usable[file], HasKindAndName))
      return base::UsageError(file, ": expected objects with a kind and metadata.name");
  }
  const std::string main_file = std::ranges::max(given, {}, [&](const std::string& file) {
    return absl::c_any_of(usable[file], IsCustomResource);
  });
  Sample sample = {.file = main_file, .object = ObjectUnderTest(usable[main_file]), .needs = given};
  std::erase(sample.needs, main_file);
  for (const std::string& file : given) FollowReferences(file, usable, survey.objects, sample);
  return sample;
}

Survey WithoutSamples(Survey survey, const Sample& sample, const Repository& files) {
  const auto title_of = [](const Yaml& object) {
    return absl::StrCat(TextAt(object, {"kind"}), "/", TextAt(object, {"metadata", "name"}));
  };
  std::set<std::string> titles = {title_of(sample.object)};
  for (const auto& [path, text] : files) {
    const bool is_example = path.starts_with(survey.source + "/") && IsSamplePath(path);
    if (path != sample.file && !is_example) continue;
    for (const Yaml& object : ObjectsIn(text)) titles.insert(title_of(object));
  }
  const std::string spec = CompactJson(At(sample.object, {"spec"}));
  std::erase_if(survey.objects, [&](const Yaml& object) {
    const bool is_needed = absl::StrContains(spec, CompactJson(At(object, {"metadata", "name"})));
    const bool is_alike = TextAt(object, {"kind"}) == sample.kind() && !is_needed;
    const std::string title = title_of(object);
    if (!IsCustomResource(object) || !(is_alike || titles.contains(title))) return false;
    if (!absl::c_linear_search(survey.skip, title)) survey.skip.push_back(title);
    return true;
  });
  return survey;
}

absl::StatusOr<std::vector<Yaml>> ObjectsOf(const Sample& sample) {
  std::vector<std::string> paths = sample.needs;
  paths.push_back(sample.file);
  std::vector<Yaml> objects;
  for (const std::string& path : paths) {
    ASSIGN_OR_RETURN(const std::string text, base::ReadFile(path));
    absl::c_move(ObjectsIn(text), std::back_inserter(objects));
  }
  return objects;
}

Supplement FindSupplement(const std::vector<std::string>& complaints, const Sample& sample,
                          const Repository& files, const Survey& survey) {
  std::vector<std::string> lines, rejected;
  for (const std::string& line : complaints) lines.push_back(absl::AsciiStrToLower(line));
  Supplement supplement = {.crds = CrdsNamedIn(lines, files, survey)};
  if (!supplement.empty()) return supplement;
  const ObjectsByFile usable = UsableFiles(files, survey.definitions, rejected);
  std::vector<Yaml> present = survey.objects;
  present.push_back(sample.object);
  for (const auto& [path, objects] : usable) {
    if (path == sample.file || absl::c_linear_search(sample.needs, path))
      absl::c_copy(objects, std::back_inserter(present));
  }
  for (const std::string& line : lines) {
    const std::string path = FileMissedIn(line, sample, usable, present);
    if (path.empty()) continue;
    supplement.objects.push_back(path);
    absl::c_copy(usable.at(path), std::back_inserter(present));
  }
  return supplement;
}

}  // namespace try_::config

#include "try/config/generate.h"

#include <cstdint>
#include <deque>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "base/command.h"
#include "base/files.h"
#include "base/status_macros.h"

namespace try_::config {
namespace {

// Searches the spec breadth first. `fits` receives a key in lowercase.
std::string FindField(const Yaml& sample, bool (*fits)(const std::string&, const Yaml&)) {
  std::deque<std::pair<std::string, const Yaml*>> queue = {{"spec", &At(sample, {"spec"})}};
  for (; !queue.empty(); queue.pop_front()) {
    const auto& [path, value] = queue.front();
    if (value->is_array() && !value->empty())
      queue.emplace_back(ItemPath(path, 0), &value->front());
    if (!value->is_object()) continue;
    for (const auto& [key, member] : value->items()) {
      if (!absl::c_all_of(key, absl::ascii_isalnum)) continue;
      if (fits(absl::AsciiStrToLower(key), member)) return KeyPath(path, key);
      queue.emplace_back(KeyPath(path, key), &member);
    }
  }
  return "";
}

// A field of the sample, which need not be set.
class SampleField {
 public:
  SampleField(const Yaml& sample, const std::string& path)
      : sample_(sample),
        pointer_(PointerTo(path)),
        outer_(PointerTo(path.substr(0, path.find('[')))) {}

  Yaml value() const { return sample_.contains(pointer_) ? sample_[pointer_] : Yaml(); }

  // Returns whether only mappings need to be added in order to set the field.
  bool IsSettable() const {
    if (sample_.contains(pointer_)) return true;
    Yaml::json_pointer at = pointer_;
    for (; !sample_.contains(at); at.pop_back()) {
      if (absl::c_all_of(at.back(), absl::ascii_isdigit)) return false;
    }
    return sample_[at].is_object() || sample_[at].is_null();
  }

  // Returns a step for each value. Null removes the field. A merge patch replaces whole lists.
  std::vector<Step> Steps(const std::string& object, const std::vector<Yaml>& values) const {
    std::vector<Step> steps;
    for (const Yaml& value : values) {
      Yaml changed = sample_, merge;
      changed[pointer_] = value;
      Yaml& parent = changed[pointer_.parent_pointer()];
      if (value.is_null() && outer_ != pointer_ && parent.is_object())
        parent.erase(pointer_.back());
      merge[outer_] = changed[outer_];
      Patch& patch = *steps.emplace_back().mutable_patch();
      patch.set_object(object);
      patch.set_merge(CompactJson(merge));
    }
    return steps;
  }

 private:
  static Yaml::json_pointer PointerTo(const std::string& path) {
    return Yaml::json_pointer("/" + absl::StrReplaceAll(path, {{".", "/"}, {"[", "/"}, {"]", ""}}));
  }

  const Yaml& sample_;
  const Yaml::json_pointer pointer_;
  const Yaml::json_pointer outer_;  // Up to the first list.
};

// Both return values that go down and up again, after going up first if necessary, or none if the
// field has the wrong type.
std::vector<Yaml> ScaleValues(const Yaml& value) {
  if (!value.is_null() && !value.is_number_integer()) return {};
  const int64_t count = value.is_null() ? 1 : value.get<int64_t>();
  if (count > 1) return {Yaml(count - 1), Yaml(count)};
  return {Yaml(count + 1), Yaml(count), Yaml(count + 1)};
}

std::vector<Yaml> ToggleValues(const Yaml& value) {
  if (value.is_null() || value == false) return {Yaml(true), Yaml(false), Yaml(true)};
  return {value == true ? Yaml(false) : Yaml(), value};
}

// Returns the next version, or none if the field has the wrong type. That raises the last number
// of the version or of an image's tag, up to a suffix such as "-alpine3".
std::vector<Yaml> VersionValues(const Yaml& value) {
  if (value.is_number_integer()) return {Yaml(value.get<int64_t>() + 1)};
  if (!value.is_null() && !value.is_string()) return {};
  std::string text = value.is_null() ? "registry.example/app" : value.get<std::string>();
  text = text.substr(0, text.find('@'));  // The digest is that of the old image.
  const size_t colon = text.find(':', text.rfind('/') + 1);
  const bool has_tag = colon != std::string::npos;
  if (!has_tag && absl::StrContains(text, '/')) return {Yaml(text + ":2")};
  const size_t tag = has_tag ? colon + 1 : 0;
  const size_t first = text.find_first_of("0123456789", tag);
  if (first == std::string::npos) return {Yaml(text.substr(0, colon) + ":2")};
  const size_t last = text.find_last_of("0123456789", text.find_first_not_of("0123456789.", first));
  const size_t begin = text.find_last_not_of("0123456789", last) + 1;
  uint64_t number = 0;
  if (!absl::SimpleAtoi(text.substr(begin, last + 1 - begin), &number)) return {};
  return {Yaml(absl::StrCat(text.substr(0, begin), number + 1, text.substr(last + 1)))};
}

// A workload that changes one field of the sample.
struct FieldShape {
  const char* name;  // Also the key that names the field.
  const std::string& (Campaign::*given_field)() const;
  std::string (*find_field)(const Yaml& sample);
  std::vector<Yaml> (*values)(const Yaml& value);
  const char* type;  // Of the field.
};

constexpr FieldShape kFieldShapes[] = {
    {"scale", &Campaign::scale, ScaleFieldOf, ScaleValues, "integer"},
    {"toggle", &Campaign::toggle, ToggleFieldOf, ToggleValues, "option"},
    {"version", &Campaign::version, VersionFieldOf, VersionValues, "image or version"},
};

absl::StatusOr<Yaml> ReadSample(const std::string& path) {
  ASSIGN_OR_RETURN(const std::string text, base::ReadFile(path));
  ASSIGN_OR_RETURN(const std::vector<Yaml> objects, ParseYaml(text, path));
  auto sample = absl::c_find_if(objects, IsCustomResource);
  if (sample == objects.end()) sample = objects.begin();
  if (sample == objects.end() || TextAt(*sample, {"kind"}).empty() ||
      TextAt(*sample, {"metadata", "name"}).empty()) {
    return base::UsageError(path, " has no object with a kind and metadata.name");
  }
  return *sample;
}

std::string GroupOf(const Yaml& object) {
  const std::string version = TextAt(object, {"apiVersion"});
  return absl::StrContains(version, '/') ? version.substr(0, version.find('/')) : "";
}

// The group keeps a custom kind apart from a built-in one of the same name.
std::string ReferenceTo(const Yaml& object) {
  const std::string group = GroupOf(object), name_space = TextAt(object, {"metadata", "namespace"});
  return absl::StrCat(TextAt(object, {"kind"}), group.empty() ? "" : ".", group, "/", name_space,
                      name_space.empty() ? "" : "/", TextAt(object, {"metadata", "name"}));
}

}  // namespace

bool IsCustomResource(const Yaml& object) {
  constexpr absl::string_view kOwn[] = {"admissionregistration.k8s.io",
                                        "apiextensions.k8s.io",
                                        "coordination.k8s.io",
                                        "networking.k8s.io",
                                        "node.k8s.io",
                                        "rbac.authorization.k8s.io",
                                        "scheduling.k8s.io",
                                        "storage.k8s.io"};
  const std::string group = GroupOf(object);
  return absl::StrContains(group, '.') && !absl::c_linear_search(kOwn, group);
}

std::string ScaleFieldOf(const Yaml& sample) {
  return FindField(sample, [](const std::string& key, const Yaml& value) {
    constexpr absl::string_view kKeys[] = {"replicas", "replicacount", "size",     "clustersize",
                                           "members",  "nodes",        "instances"};
    return value.is_number_integer() && absl::c_linear_search(kKeys, key);
  });
}

std::string ToggleFieldOf(const Yaml& sample) {
  return FindField(sample, [](const std::string& key, const Yaml& value) {
    return value.is_boolean() && (key.starts_with("enable") || key.ends_with("enabled"));
  });
}

std::string VersionFieldOf(const Yaml& sample) {
  return FindField(sample, [](const std::string& key, const Yaml& value) {
    if (!value.is_string()) return false;
    // A version such as "stable" has no successor, whereas any image can get a tag.
    const bool has_number = absl::c_any_of(value.get<std::string>(), absl::ascii_isdigit);
    return key == "image" || (has_number && (key == "version" || key == "tag"));
  });
}

absl::StatusOr<std::vector<Generated>> GenerateSteps(const File& file, const std::string& path,
                                                     const Campaign& workload) {
  const std::string& source = workload.sample();
  const absl::StatusOr<Yaml> sample = ReadSample(source);
  if (!sample.ok())
    return file.Error(KeyPath(path, "sample"), std::string(sample.status().message()));
  const std::string object = ReferenceTo(*sample);
  Step deletion, creation;
  deletion.set_delete_(object);
  creation.set_apply(source);
  std::vector<Generated> all = {
      {"create", {}}, {"delete", {deletion}}, {"recreate", {deletion, creation}}};
  for (const FieldShape& one : kFieldShapes) {
    const std::string shape = one.name;
    std::string name = (workload.*one.given_field)();
    if (name.empty()) name = one.find_field(*sample);
    if (name.empty()) continue;
    const SampleField field(*sample, name);
    // An image that the sample leaves to the operator must still be one that runs.
    const bool is_default_image =
        one.values == VersionValues && field.value().is_null() && !workload.images().empty();
    const std::vector<Yaml> values =
        one.values(is_default_image ? Yaml(workload.images(0).name()) : field.value());
    if (!field.IsSettable())
      return file.Error(KeyPath(path, shape),
                        absl::StrCat(source, " cannot have the field ", name));
    if (values.empty())
      return file.Error(KeyPath(path, shape),
                        absl::StrCat(name, " is no ", one.type, " in ", source));
    all.push_back({shape, field.Steps(object, values)});
  }
  if (workload.generate().empty()) return all;
  for (const std::string& shape : workload.generate()) {
    if (absl::c_any_of(all, [&](const Generated& one) { return one.shape == shape; })) continue;
    return file.Error(KeyPath(path, "generate"),
                      absl::StrCat("found no field for ", shape, " in ", source,
                                   "; name one with `", shape, ": spec.FIELD`"));
  }
  std::erase_if(all, [&](const Generated& one) {
    return !absl::c_linear_search(workload.generate(), one.shape);
  });
  return all;
}

}  // namespace try_::config

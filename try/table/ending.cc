#include "try/table/ending.h"

#include <algorithm>
#include <ranges>

#include "absl/strings/str_cat.h"
#include "try/oracles/difference.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

std::string ShownValueOf(const Object* object, const std::string& path) {
  if (object == nullptr || HoldsSecretValues(object->kind, path)) return "";
  return WithoutNumbers(object->Text(path));
}

bool IsWordOfStatus(const std::string& path, const Object& object) {
  const auto field = object.fields.find(path);
  return path.starts_with("status.") && path.find_first_of(".[", sizeof("status")) == path.npos &&
         !IsOneOf(path, {"status.observedGeneration", "status.message"}) &&
         field != object.fields.end() && IsWord(field->second);
}

// Returns the paths that describe how two versions of a resource differ.
std::vector<std::string> DescribingPaths(const Object& usual, const Object& found) {
  std::vector<std::string> words, conditions;
  for (const std::string& path : ChangedPaths(usual.fields, found.fields)) {
    if (IsWordOfStatus(path, usual) || IsWordOfStatus(path, found)) words.push_back(path);
    if (FieldTitle(path) != path) conditions.push_back(path);
  }
  std::ranges::stable_partition(conditions,
                                [](const auto& one) { return FieldTitle(one) == "Ready"; });
  return words.empty() ? conditions : words;
}

std::string DifferenceText(const std::string& path, const std::string& usual,
                           const std::string& found) {
  const std::string title = FieldTitle(path), field = title.substr(title.rfind('.') + 1);
  if (found.empty()) return "without " + Backquoted(absl::StrCat(field, ": ", usual));
  return absl::StrCat("with ", Backquoted(absl::StrCat(field, ": ", found)),
                      usual.empty() ? "" : " instead of " + Backquoted(usual));
}

}  // namespace

std::string EndingText(const Snapshot& usual, const Snapshot& found,
                       const std::set<Subject>& resources, const std::vector<std::string>& fields) {
  constexpr size_t kListedMax = 2;
  std::vector<std::string> parts;
  for (const Subject& resource : resources) {
    const Object *expected = usual.Find(resource), *actual = found.Find(resource);
    if ((expected == nullptr) != (actual == nullptr))
      parts.push_back(actual != nullptr ? absl::StrCat("with the ", resource.kind, " still there")
                                        : "without the " + resource.kind);
    if (expected == nullptr || actual == nullptr) continue;
    for (const std::string& path : fields.empty() ? DescribingPaths(*expected, *actual) : fields) {
      const std::string from = ShownValueOf(expected, path), to = ShownValueOf(actual, path);
      if (from == to) continue;
      const std::string part =
          DifferenceText(path, from, to) + (resources.size() > 1 ? " in the " + resource.kind : "");
      if (!std::ranges::contains(parts, part)) parts.push_back(part);
    }
  }
  if (parts.size() > kListedMax) parts.resize(kListedMax);
  return parts.empty() ? "" : "ends " + EnumeratedClauses(parts);
}

std::string QualifierOf(const WrittenObject& written, const Snapshot& state,
                        const std::vector<std::string>& fields) {
  for (const std::string& path : fields) {
    for (const Object* version : {written.after, written.before}) {
      if (std::string value = ShownValueOf(version, path); !value.empty()) return value;
    }
    Texts values;
    for (const Object* other : state.objects | std::views::values) {
      // The objects that Kubernetes runs have a phase of their own.
      if (!other->owner && !IsOneOf(other->kind, {"Namespace", "Pod", "PersistentVolume"}))
        values.insert(ShownValueOf(other, path));
    }
    values.erase("");
    if (values.size() == 1) return *values.begin();
  }
  return "";
}

}  // namespace try_

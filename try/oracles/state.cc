#include "try/oracles/state.h"

#include <algorithm>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "try/oracles/severity.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

constexpr size_t kShownBytesMax = 100;

// Returns a field on one line, or "" if it is not set. Secret data is encoded again. With `reduce`,
// a long value keeps only the lines that `other` lacks.
std::string OneLine(const Object& object, const Object& other, const std::string& path,
                    bool reduce) {
  const auto field = object.fields.find(path);
  if (field == object.fields.end()) return "";
  std::string text = field->second.text;
  if (object.kind == "Secret" && IsWithin(path, "data") && !text.starts_with(kRandom)) {
    text = absl::Base64Escape(text);
  }
  if (reduce && std::max(text.size(), other.Text(path).size()) > kShownBytesMax &&
      absl::StrContains(text, '\n')) {
    text = absl::StrCat("...", absl::StrJoin(LinesOnlyIn(text, other.Text(path)), "\n"), "...");
  }
  if (field->second.type == Value::Type::kList) {
    return absl::StrCat("[", absl::StrReplaceAll(text, {{"\n", ", "}}), "]");
  }
  return field->second.type == Value::Type::kString ? PrintJson(text) : text;
}

// Returns a field for display. A long value is cut to the part where it first differs from `other`.
std::string Shown(const Object& object, const Object& other, const std::string& path) {
  constexpr size_t kContextBytes = 40;
  // If only the order of the lines differs, the reduced values are equal.
  const bool reduce = OneLine(object, other, path, true) != OneLine(other, object, path, true);
  const std::string text = OneLine(object, other, path, reduce);
  const std::string theirs = OneLine(other, object, path, reduce);
  if (text.size() <= kShownBytesMax) return text;
  const auto common = static_cast<size_t>(absl::c_mismatch(text, theirs).first - text.begin());
  size_t begin = common < kShownBytesMax - kContextBytes ? 0 : common - kContextBytes;
  size_t end = std::min(text.size(), begin + kShownBytesMax);
  for (size_t* cut : {&begin, &end}) {
    while (*cut > 0 && (text[*cut] & 0xC0) == 0x80) --*cut;  // Keep UTF-8 sequences whole.
  }
  return absl::StrCat(begin > 0 ? "..." : "", text.substr(begin, end - begin),
                      end < text.size() ? "..." : "");
}

void CompareFields(const std::string& title, const Object& expected, const Object& found,
                   Differences& differences) {
  for (const std::string& path : ChangedPaths(expected.fields, found.fields)) {
    differences.push_back({.kind = Difference::Kind::kField,
                           .object = title,
                           .field = path,
                           .expected = Shown(expected, found, path),
                           .found = Shown(found, expected, path),
                           .owner = found.owner,
                           .severity = SeverityOfField(path, expected.fields, found.fields)});
  }
}

}  // namespace

std::vector<std::string> ChangedPaths(const Fields& one, const Fields& other) {
  if (&one == &other || one == other) return {};
  std::set<std::string> changed;
  for (const auto& [path, value] : one) {
    const auto same = other.find(path);
    if (same == other.end() || same->second != value) changed.insert(path);
  }
  for (const auto& [path, value] : other) {
    if (!one.contains(path)) changed.insert(path);
  }
  std::vector<std::string> paths;
  for (const std::string& path : changed) {
    const auto is_item = [&](const std::string& item) {
      return !item.ends_with(kOrder) && IsWithin(item, path.substr(0, path.rfind('[')));
    };
    if (!path.ends_with(kOrder) || std::none_of(changed.begin(), changed.end(), is_item))
      paths.push_back(path);
  }
  return paths;
}

Differences Compare(const Snapshot& expected, const Snapshot& found) {
  using enum Difference::Kind;
  Differences differences;
  for (const auto& [title, object] : expected.objects) {
    if (found.Find(title) != nullptr) continue;
    differences.push_back({.kind = kMissing, .object = title, .owner = object->owner});
  }
  for (const auto& [title, object] : found.objects) {
    const Object* wanted = expected.Find(title);
    if (object->is_deleting && (wanted == nullptr || !wanted->is_deleting)) {
      differences.push_back({.kind = kStuckDeleting,
                             .object = title,
                             .found = Shown(*object, Object(), "metadata.finalizers"),
                             .owner = object->owner});
    } else if (wanted == nullptr) {
      differences.push_back({.kind = kExtra, .object = title, .owner = object->owner});
    } else {
      CompareFields(title, *wanted, *object, differences);
    }
  }
  return differences;
}

int64_t CountOfKind(const Snapshot& state, const std::string& kind) {
  return absl::c_count_if(state.objects,
                          [&](const auto& entry) { return entry.second->kind == kind; });
}

}  // namespace try_

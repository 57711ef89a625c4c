#include "live/oracles/difference.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "live/oracles/canonicalize.h"

namespace live {
namespace {

using Kind = Difference::Kind;

// Longer values are truncated in reports.
constexpr size_t kValueBytesMax = 100;

std::string Short(const Json* value) {
  if (value == nullptr) return "";
  const std::string text = PrintJson(*value);
  return text.size() <= kValueBytesMax ? text : text.substr(0, kValueBytesMax) + "...";
}

// Indexes list items by key. Returns nullopt if a key is missing or duplicated.
std::optional<std::map<std::string, const Json*>> ByName(const Json& list) {
  std::map<std::string, const Json*> items;
  for (const Json& item : list) {
    const std::string name = NameOfItem(item);
    if (name.empty() || !items.emplace(name, &item).second) return std::nullopt;
  }
  return items;
}

std::map<std::string, const Json*> FieldsOf(const Json& object) {
  std::map<std::string, const Json*> fields;
  for (auto it = object.begin(); it != object.end(); ++it) fields.emplace(it.key(), &*it);
  return fields;
}

class FieldComparer {
 public:
  FieldComparer(std::string object, Differences& into) : object_(std::move(object)), into_(into) {}

  void Compare(const Json* expected, const Json* found, const std::string& path) {
    if (expected == nullptr || found == nullptr || expected->type() != found->type()) {
      if (expected != found) Add(expected, found, path);
      return;
    }
    if (*expected == *found) return;
    if (expected->is_object()) {
      return CompareNamed(FieldsOf(*expected), FieldsOf(*found), [&](const std::string& name) {
        return path.empty() ? name : absl::StrCat(path, ".", name);
      });
    }
    if (!expected->is_array()) return Add(expected, found, path);
    const auto expected_items = ByName(*expected);
    const auto found_items = ByName(*found);
    if (expected_items && found_items) {
      return CompareNamed(*expected_items, *found_items, [&](const std::string& name) {
        return absl::StrCat(path, "[", name, "]");
      });
    }
    if (expected->size() != found->size()) return Add(expected, found, path);
    for (size_t i = 0; i < expected->size(); ++i) {
      Compare(&(*expected)[i], &(*found)[i], absl::StrCat(path, "[]"));
    }
  }

 private:
  template <class PathFn>
  void CompareNamed(const std::map<std::string, const Json*>& expected,
                    const std::map<std::string, const Json*>& found, PathFn path) {
    std::map<std::string, std::pair<const Json*, const Json*>> both;
    for (const auto& [name, value] : expected) both[name].first = value;
    for (const auto& [name, value] : found) both[name].second = value;
    for (const auto& [name, values] : both) Compare(values.first, values.second, path(name));
  }

  void Add(const Json* expected, const Json* found, const std::string& path) {
    into_.push_back({.kind = Kind::kField,
                     .object = object_,
                     .field = path,
                     .expected = Short(expected),
                     .found = Short(found)});
  }

  const std::string object_;
  Differences& into_;
};

// Returns the title of the first owner, whose canonical UID is "<StatefulSet default/a>".
std::string OwnerOf(const std::string& text) {
  const std::optional<Json> object = ParseJson(text);
  const Json* owners = object ? FindField(*object, "metadata", "ownerReferences") : nullptr;
  if (owners == nullptr || !owners->is_array() || owners->empty()) return "";
  const std::string uid = StringField(owners->front(), "uid");
  return uid.size() < 2 ? "" : uid.substr(1, uid.size() - 2);
}

void CompareObjects(const Snapshot& expected, const Snapshot& found, Differences& differences) {
  for (const auto& [title, text] : expected.objects) {
    const auto other = found.objects.find(title);
    if (other == found.objects.end()) {
      differences.push_back({.kind = Kind::kMissing, .object = title, .owner = OwnerOf(text)});
    } else if (other->second != text) {
      const std::optional<Json> a = ParseJson(text);
      const std::optional<Json> b = ParseJson(other->second);
      FieldComparer(title, differences).Compare(a ? &*a : nullptr, b ? &*b : nullptr, "");
    }
  }
  for (const auto& [title, text] : found.objects) {
    if (expected.objects.count(title) == 0) {
      differences.push_back({.kind = Kind::kExtra, .object = title, .owner = OwnerOf(text)});
    }
  }
}

void CompareCommands(const Snapshot& expected, const Snapshot& found, Differences& differences) {
  const std::set<std::string> commands(expected.execs.begin(), expected.execs.end());
  for (const std::string& command : commands) {
    if (std::find(found.execs.begin(), found.execs.end(), command) == found.execs.end()) {
      differences.push_back({.kind = Kind::kNotRun, .object = command});
    }
  }
}

// Reports the first line unique to each dependency dump.
void CompareExternal(const Snapshot& expected, const Snapshot& found, Differences& differences) {
  if (expected.external == found.external) return;
  const std::vector<std::string> a = absl::StrSplit(expected.external, '\n');
  const std::vector<std::string> b = absl::StrSplit(found.external, '\n');
  const auto first_without = [](const std::vector<std::string>& of,
                                const std::vector<std::string>& in) {
    const std::set<std::string> lines(in.begin(), in.end());
    const auto only = std::find_if(of.begin(), of.end(),
                                   [&](const std::string& line) { return lines.count(line) == 0; });
    return only == of.end() ? std::string() : *only;
  };
  differences.push_back({.kind = Kind::kExternal,
                         .object = "external state",
                         .expected = first_without(a, b),
                         .found = first_without(b, a)});
}

bool IsReady(const Json& status) {
  const Json* conditions = FindField(status, "conditions");
  if (conditions == nullptr || !conditions->is_array()) return false;
  return std::any_of(conditions->begin(), conditions->end(), [](const Json& one) {
    const std::string type = StringField(one, "type");
    return (type == "Ready" || type == "Available") && StringField(one, "status") == "True";
  });
}

// Returns the longest common prefix that ends in "-" or ".".
std::string CommonPrefix(absl::string_view a, absl::string_view b) {
  size_t common = 0;
  while (common < std::min(a.size(), b.size()) && a[common] == b[common]) ++common;
  const size_t mark = a.substr(0, common).find_last_of("-.");
  return mark == absl::string_view::npos ? "" : std::string(a.substr(0, mark + 1));
}

// Returns the prefixes shared by a missing and an extra object.
std::set<std::string> RandomNames(const Differences& differences) {
  std::set<std::string> names;
  for (const Difference& missing : differences) {
    if (missing.kind != Kind::kMissing) continue;
    for (const Difference& left : differences) {
      if (left.kind != Kind::kExtra) continue;
      const std::string prefix = CommonPrefix(missing.object, left.object);
      if (absl::StrContains(prefix, ' ') && prefix.back() != ' ') names.insert(prefix);
    }
  }
  return names;
}

}  // namespace

Differences Compare(const Snapshot& expected, const Snapshot& found) {
  Differences differences;
  CompareObjects(expected, found, differences);
  CompareCommands(expected, found, differences);
  CompareExternal(expected, found, differences);
  return differences;
}

Differences CheckEndState(const Snapshot& snapshot) {
  Differences differences;
  for (const auto& [title, text] : snapshot.objects) {
    const std::optional<Json> object = ParseJson(text);
    if (!object) continue;
    if (FindField(*object, "metadata", "deletionTimestamp") != nullptr) {
      const Json* finalizers = FindField(*object, "metadata", "finalizers");
      differences.push_back(
          {.kind = Kind::kStuckDeleting, .object = title, .found = Short(finalizers)});
    }
    const Json* status = FindField(*object, "status");
    if (status != nullptr && StringField(*status, "observedGeneration") == "outdated" &&
        IsReady(*status)) {
      differences.push_back({.kind = Kind::kOutdated, .object = title});
    }
  }
  return differences;
}

bool LooksRandom(const Difference& difference) {
  const auto looks = [](const std::string& value) {
    constexpr size_t kShortest = 8;
    return value.size() >= kShortest &&
           std::any_of(value.begin(), value.end(), absl::ascii_isdigit);
  };
  return difference.kind == Kind::kField && looks(difference.expected) && looks(difference.found);
}

Mask LearnMask(const Snapshot& one, const Snapshot& other, MaskScope scope, Mask known) {
  const Differences differences = Compare(one, other);
  const std::set<std::string> names = RandomNames(differences);
  if (!names.empty()) {
    known.names.insert(names.begin(), names.end());
    return known;
  }
  for (const Difference& difference : differences) {
    if (difference.kind != Kind::kField) continue;
    if (scope == MaskScope::kRandomFields && !LooksRandom(difference)) continue;
    known.fields[difference.object].insert(difference.field);
  }
  return known;
}

std::string Describe(const Difference& difference) {
  switch (difference.kind) {
    case Kind::kMissing:
      return "is missing";
    case Kind::kExtra:
      return "is extra";
    case Kind::kField:
      if (difference.found.empty()) {
        return absl::StrCat(difference.field, " is not set; it should be ", difference.expected);
      }
      if (difference.expected.empty()) {
        return absl::StrCat(difference.field, " is ", difference.found, "; it should not be set");
      }
      return absl::StrCat(difference.field, " is ", difference.found, "; it should be ",
                          difference.expected);
    case Kind::kNotRun:
      return "was never run";
    case Kind::kRunTwice:
      return "was run more than once";
    case Kind::kExternal:
      if (difference.found == difference.expected) return "has reordered or repeated lines";
      return absl::StrCat("is \"", difference.found, "\"; it should be \"", difference.expected,
                          "\"");
    case Kind::kOutdated:
      return "reports that it is ready, but its observedGeneration is outdated";
    case Kind::kInvariant:
      return absl::StrCat("violates the invariant ", difference.field);
    case Kind::kStuckDeleting:
      return absl::StrCat("is stuck in deletion",
                          difference.found.empty() ? "" : "; finalizers: ", difference.found);
    case Kind::kNeverIdle:
      return "never becomes idle";
    case Kind::kExited:
      return "exits unexpectedly";
  }
  return "";
}

}  // namespace live

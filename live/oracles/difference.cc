#include "live/difference.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "live/tidy.h"

namespace live {
namespace {

using What = Difference::What;

// Enough to recognise a value by.
constexpr size_t kValueBytesMax = 100;

std::string Short(const Json* value) {
  if (value == nullptr) return "";
  const std::string text = PrintJson(*value);
  return text.size() <= kValueBytesMax ? text : text.substr(0, kValueBytesMax) + "...";
}

// Items by name; nothing if one has none, or two have the same.
std::optional<std::map<std::string, const Json*>> ByName(const Json& list) {
  std::map<std::string, const Json*> items;
  for (const Json& item : list.items) {
    const std::string name = NameOfItem(item);
    if (name.empty() || !items.emplace(name, &item).second) return std::nullopt;
  }
  return items;
}

std::map<std::string, const Json*> FieldsOf(const Json& object) {
  std::map<std::string, const Json*> fields;
  for (const auto& [name, value] : object.fields) fields.emplace(name, &value);
  return fields;
}

class FieldComparer {
 public:
  FieldComparer(std::string object, Differences& into) : object_(std::move(object)), into_(into) {}

  void Compare(const Json* expected, const Json* found, const std::string& path) {
    if (expected == nullptr || found == nullptr || expected->kind != found->kind) {
      if (expected != found) Add(expected, found, path);
      return;
    }
    if (*expected == *found) return;
    if (expected->IsObject()) {
      return CompareNamed(FieldsOf(*expected), FieldsOf(*found), [&](const std::string& name) {
        return path.empty() ? name : absl::StrCat(path, ".", name);
      });
    }
    if (!expected->IsList()) return Add(expected, found, path);
    const auto expected_items = ByName(*expected);
    const auto found_items = ByName(*found);
    if (expected_items && found_items) {
      return CompareNamed(*expected_items, *found_items, [&](const std::string& name) {
        return absl::StrCat(path, "[", name, "]");
      });
    }
    if (expected->items.size() != found->items.size()) return Add(expected, found, path);
    for (size_t i = 0; i < expected->items.size(); ++i) {
      Compare(&expected->items[i], &found->items[i], absl::StrCat(path, "[]"));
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
    into_.push_back({.what = What::kField,
                     .object = object_,
                     .field = path,
                     .expected = Short(expected),
                     .found = Short(found)});
  }

  const std::string object_;
  Differences& into_;
};

// What a tidy object belongs to: its first owner's uid is said as "<StatefulSet default/a>".
std::string OwnerOf(const std::string& text) {
  const std::optional<Json> object = ParseJson(text);
  const Json* owners = object ? object->Find("metadata", "ownerReferences") : nullptr;
  if (owners == nullptr || owners->items.empty()) return "";
  const std::string uid = owners->items[0].TextOf("uid");
  return uid.size() < 2 ? "" : uid.substr(1, uid.size() - 2);
}

void CompareObjects(const World& expected, const World& found, Differences& differences) {
  for (const auto& [title, text] : expected.objects) {
    const auto other = found.objects.find(title);
    if (other == found.objects.end()) {
      differences.push_back({.what = What::kMissing, .object = title, .owner = OwnerOf(text)});
    } else if (other->second != text) {
      const std::optional<Json> a = ParseJson(text);
      const std::optional<Json> b = ParseJson(other->second);
      FieldComparer(title, differences).Compare(a ? &*a : nullptr, b ? &*b : nullptr, "");
    }
  }
  for (const auto& [title, text] : found.objects) {
    if (expected.objects.count(title) == 0) {
      differences.push_back({.what = What::kLeftOver, .object = title, .owner = OwnerOf(text)});
    }
  }
}

void CompareCommands(const World& expected, const World& found, Differences& differences) {
  const std::set<std::string> commands(expected.ran.begin(), expected.ran.end());
  for (const std::string& command : commands) {
    if (std::find(found.ran.begin(), found.ran.end(), command) == found.ran.end()) {
      differences.push_back({.what = What::kNotRun, .object = command});
    }
  }
}

// The first line that only one of two texts has.
void CompareOutside(const World& expected, const World& found, Differences& differences) {
  if (expected.outside == found.outside) return;
  const std::vector<std::string> a = absl::StrSplit(expected.outside, '\n');
  const std::vector<std::string> b = absl::StrSplit(found.outside, '\n');
  const auto first_without = [](const std::vector<std::string>& of,
                                const std::vector<std::string>& in) {
    const std::set<std::string> lines(in.begin(), in.end());
    const auto only = std::find_if(of.begin(), of.end(),
                                   [&](const std::string& line) { return lines.count(line) == 0; });
    return only == of.end() ? std::string() : *only;
  };
  differences.push_back({.what = What::kOutside,
                         .object = "outside the cluster",
                         .expected = first_without(a, b),
                         .found = first_without(b, a)});
}

bool SaysReady(const Json& status) {
  const Json* conditions = status.Find("conditions");
  if (conditions == nullptr) return false;
  return std::any_of(conditions->items.begin(), conditions->items.end(), [](const Json& one) {
    const std::string type = one.TextOf("type");
    return (type == "Ready" || type == "Available") && one.TextOf("status") == "True";
  });
}

// What follows the longest beginning that two names have in common, up to its last "-" or ".".
std::string CommonBeginning(absl::string_view a, absl::string_view b) {
  size_t common = 0;
  while (common < std::min(a.size(), b.size()) && a[common] == b[common]) ++common;
  const size_t mark = a.substr(0, common).find_last_of("-.");
  return mark == absl::string_view::npos ? "" : std::string(a.substr(0, mark + 1));
}

// Objects that only one of two worlds has, and whose names differ in their endings alone.
std::set<std::string> RandomNames(const Differences& differences) {
  std::set<std::string> names;
  for (const Difference& missing : differences) {
    if (missing.what != What::kMissing) continue;
    for (const Difference& left : differences) {
      if (left.what != What::kLeftOver) continue;
      const std::string begins = CommonBeginning(missing.object, left.object);
      if (absl::StrContains(begins, ' ') && begins.back() != ' ') names.insert(begins);
    }
  }
  return names;
}

}  // namespace

Differences Compare(const World& expected, const World& found) {
  Differences differences;
  CompareObjects(expected, found, differences);
  CompareCommands(expected, found, differences);
  CompareOutside(expected, found, differences);
  return differences;
}

Differences Unfinished(const World& world) {
  Differences differences;
  for (const auto& [title, text] : world.objects) {
    const std::optional<Json> object = ParseJson(text);
    if (!object) continue;
    if (object->Find("metadata", "deletionTimestamp") != nullptr) {
      const Json* finalizers = object->Find("metadata", "finalizers");
      differences.push_back(
          {.what = What::kNeverGone, .object = title, .found = Short(finalizers)});
    }
    const Json* status = object->Find("status");
    if (status != nullptr && status->TextOf("observedGeneration") == "outdated" &&
        SaysReady(*status)) {
      differences.push_back({.what = What::kOutdated, .object = title});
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
  return difference.what == What::kField && looks(difference.expected) && looks(difference.found);
}

Randomness Learn(const World& one, const World& other, Learnt learnt, Randomness known) {
  const Differences differences = Compare(one, other);
  const std::set<std::string> names = RandomNames(differences);
  if (!names.empty()) {
    known.names.insert(names.begin(), names.end());
    return known;
  }
  for (const Difference& difference : differences) {
    if (difference.what != What::kField) continue;
    if (learnt == Learnt::kRandomFields && !LooksRandom(difference)) continue;
    known.fields[difference.object].insert(difference.field);
  }
  return known;
}

std::string Say(const Difference& difference) {
  switch (difference.what) {
    case What::kMissing:
      return "is missing";
    case What::kLeftOver:
      return "is left over";
    case What::kField:
      if (difference.found.empty()) {
        return absl::StrCat(difference.field, " is not set; it should be ", difference.expected);
      }
      if (difference.expected.empty()) {
        return absl::StrCat(difference.field, " is ", difference.found, "; it should not be set");
      }
      return absl::StrCat(difference.field, " is ", difference.found, "; it should be ",
                          difference.expected);
    case What::kNotRun:
      return "was never run";
    case What::kRunTwice:
      return "was run again";
    case What::kOutside:
      if (difference.found == difference.expected)
        return "has its lines in another order or number";
      return absl::StrCat("is \"", difference.found, "\"; it should be \"", difference.expected,
                          "\"");
    case What::kOutdated:
      return "says that it is ready, and its status is about an older version of its spec";
    case What::kRule:
      return absl::StrCat("breaks the rule ", difference.field);
    case What::kNeverGone:
      return absl::StrCat("is being deleted for ever; it waits for ", difference.found);
    case What::kNeverQuiet:
      return "never becomes quiet";
    case What::kEnded:
      return "ends by itself";
  }
  return "";
}

}  // namespace live

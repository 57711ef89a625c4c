#include "try/oracles/fields.h"

#include <algorithm>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

// Returns the key that identifies a list item, or "" if it has none.
std::string NameOfItem(const Json& item) {
  for (const char* field : {"name", "type", "key", "containerPort", "port", "mountPath"}) {
    const Json* name = FindField(item, field);
    if (name == nullptr) continue;
    if (std::string text = ScalarText(*name); !text.empty()) return text;
  }
  return "";
}

bool IsUnordered(const std::string& path) {
  return IsOneOf(LastName(path), {"conditions", "finalizers", "ownerReferences"}) ||
         IsWithin(path, "endpoints") || IsWithin(path, "subsets");
}

// Each Visit takes the generic path of a value, and returns fields with paths relative to it.
class Flattener {
 public:
  explicit Flattener(const ObjectMask& mask) : mask_(mask) {}

  Content Run(const Json& value) {
    content_.fields = Visit(value, "");
    return std::move(content_);
  }

 private:
  Fields Visit(const Json& value, const std::string& path) {
    if (value.is_null() || mask_.periodic.contains(path)) return {};
    if (value.is_object()) return VisitObject(value, path);
    if (value.is_array()) return VisitList(value, path);
    return {{"",
             {Masked(ScalarText(value), path),
              value.is_string() ? Value::Type::kString : Value::Type::kLiteral}}};
  }

  Fields VisitObject(const Json& object, const std::string& path) {
    // In a spec, an empty object can select an option, as `emptyDir: {}` does.
    if (object.empty() && path.starts_with("spec.") && !absl::StrContains(path, "metadata")) {
      return {{"", {"{}", Value::Type::kLiteral}}};
    }
    Fields fields;
    std::map<std::string, std::vector<Fields>> by_id;
    for (const auto& [key, value] : object.get_ref<const Json::object_t&>()) {
      const std::string name = (path.empty() ? "" : ".") + MaskedKey(key, path);
      if (mask_.periodic.contains(path + name)) continue;
      if (name.ends_with(key)) {
        Add(name, Visit(value, path + name), fields);
      } else {
        by_id[name].push_back(Visit(value, path + name + "[]"));
      }
    }
    for (auto& [name, items] : by_id) AddSorted(name, std::move(items), fields);
    return fields;
  }

  Fields VisitList(const Json& list, const std::string& path) {
    if (list.empty()) return {};
    Fields fields;
    std::vector<std::string> order;
    if (std::all_of(list.begin(), list.end(), [](const Json& one) { return one.is_primitive(); })) {
      for (const Json& item : list) order.push_back(Masked(ScalarText(item), path));
      const std::multiset<std::string> sorted(order.begin(), order.end());
      fields[""] = {absl::StrJoin(sorted, "\n"), Value::Type::kList};
    } else if (order = UniqueNames(list, path); !order.empty()) {
      for (size_t i = 0; i < list.size(); ++i) {
        const std::string name = absl::StrCat("[", order[i], "]");
        Add(name, Visit(list[i], path + name), fields);
      }
    } else {
      std::vector<Fields> items;
      for (const Json& item : list) items.push_back(Visit(item, path + "[]"));
      order = AddSorted("", std::move(items), fields);
    }
    if (list.size() > 1 && !IsUnordered(path)) {
      fields[kOrder] = {absl::StrJoin(order, ", "), Value::Type::kLiteral};
    }
    return fields;
  }

  // Returns no names if one is missing, random or duplicated.
  std::vector<std::string> UniqueNames(const Json& list, const std::string& path) {
    std::vector<std::string> names;
    for (const Json& item : list) {
      const std::string name = NameOfItem(item);
      if (name.empty() || MaskedKey(name, path) != name) return {};
      if (std::find(names.begin(), names.end(), name) != names.end()) return {};
      names.push_back(name);
    }
    return names;
  }

  static void Add(const std::string& prefix, Fields part, Fields& fields) {
    for (auto& [path, value] : part) fields.emplace(prefix + path, std::move(value));
  }

  // Numbers the items by their content, and returns the numbers in the original order.
  static std::vector<std::string> AddSorted(const std::string& prefix, std::vector<Fields> items,
                                            Fields& fields) {
    std::set<std::tuple<std::string, std::string, size_t>> sorted;
    for (size_t i = 0; i < items.size(); ++i) {
      if (items[i].empty()) items[i][""] = {"{}", Value::Type::kLiteral};
      std::string text;
      for (const auto& [path, value] : items[i]) absl::StrAppend(&text, path, " ", value.text, " ");
      sorted.emplace(Outline(text), text, i);
    }
    std::vector<std::string> order(items.size());
    size_t number = 0;
    for (const auto& [outline, text, i] : sorted) {
      order[i] = absl::StrCat("#", number++);
      Add(absl::StrCat(prefix, "[", order[i], "]"), std::move(items[i]), fields);
    }
    return order;
  }

  std::string Symbol(const std::string& value, const std::string& path) {
    const bool is_clock = absl::StrContains(value, ':') &&
                          value.find_first_not_of("0123456789:.") == std::string::npos;
    const bool has_placeholder = absl::StrContains(value, kTime) ||
                                 absl::StrContains(value, kRandom) || value == "*" ||
                                 absl::StrContains(value, "-*");
    if (!is_clock && !has_placeholder) content_.symbols[path].insert(value);
    return kRandom;
  }

  std::string WithoutIds(const std::string& text, const std::string& path) {
    const Identifiers& ids = mask_.ids;
    const std::string plain = WithoutTimes(WithUids(text, [&](const std::string& uid) {
      // The UIDs of existing objects were replaced earlier.
      return absl::EndsWithIgnoreCase(path, "uid") && !absl::EndsWithIgnoreCase(path, "uuid")
                 ? "<gone>"
                 : Symbol(uid, path);
    }));
    if (ids.random.empty() && ids.counted.empty()) return plain;
    return WithTokens(plain, "-_", [&](const std::string& token) {
      const std::string prefix = IdPrefix(token);
      const auto random = ids.random.find(prefix);
      const bool is_random = random != ids.random.end() && random->second.contains(token.size()) &&
                             !ids.constants.contains(token) && token != "random";
      const bool is_counted =
          !prefix.empty() && ids.counted.contains(prefix) && IsNumber(token.substr(prefix.size()));
      return is_random || is_counted ? prefix + Symbol(token, path) : token;
    });
  }

  std::string MaskedKey(const std::string& key, const std::string& path) {
    if (IsNumber(key) && mask_.ids.counted.contains("")) return Symbol(key, path);
    return WithoutIds(key, path);
  }

  std::string Masked(std::string text, const std::string& path) {
    text =
        WithPemBlocks(std::move(text), [&](const std::string& pem) { return Symbol(pem, path); });
    text = WithoutIds(text, path);
    const auto patterns = mask_.lines.find(path);
    if (patterns == mask_.lines.end()) return text;
    std::vector<std::string> lines = absl::StrSplit(text, '\n');
    for (std::string& line : lines) {
      if (patterns->second.constants.contains(line)) continue;
      // Shorter patterns come first. A longer one may include characters that agreed by chance.
      for (const Pattern& pattern : patterns->second.random) {
        const std::string middle = MiddleOf(pattern, line);
        if (middle.empty()) continue;
        line = absl::StrCat(pattern.prefix, Symbol(middle, path), pattern.suffix);
        break;
      }
    }
    return absl::StrJoin(lines, "\n");
  }

  const ObjectMask& mask_;
  Content content_;
};

}  // namespace

Content Flatten(const Json& value, const ObjectMask& mask) { return Flattener(mask).Run(value); }

std::string GenericPath(const std::string& path) {
  std::string generic = path;
  for (size_t at = 0; (at = generic.find("[#", at)) != std::string::npos; ++at) {
    const size_t end = generic.find_first_not_of("0123456789", at + 2);
    if (end > at + 2) generic.erase(at + 1, end - at - 1);
  }
  return generic;
}

std::string LastName(const std::string& path) {
  const std::string field = path.ends_with("]") ? path.substr(0, path.rfind('[')) : path;
  return field.substr(field.find_last_of("./") + 1);
}

bool IsWithin(const std::string& path, const std::string& parent) {
  if (!path.starts_with(parent)) return false;
  return parent.empty() || path == parent || path[parent.size()] == '.' ||
         path[parent.size()] == '[';
}

}  // namespace try_

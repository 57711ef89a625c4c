#include "try/state/mask.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "try/state/times.h"

namespace try_ {
namespace {

// Returns the position of the next "[#ID]".
size_t FindItem(const std::string& path, size_t from = 0) {
  const size_t at = path.find("[#", from);
  return at != path.npos && path.substr(at) == kOrderField ? path.npos : at;
}

Fields Numbered(const Fields& fields) {
  Fields numbered;
  using ItemsById = std::map<std::string, Fields>;
  std::map<std::string, ItemsById> lists;  // By path.
  for (const auto& [path, value] : fields) {
    const size_t at = FindItem(path), end = path.find(']', at);
    if (end == path.npos) {
      numbered[path] = value;
    } else {
      const std::string list = path.substr(0, at), id = path.substr(at + 2, end - at - 2);
      lists[list][id][path.substr(end + 1)] = value;
    }
  }
  for (const auto& [list, items] : lists) {
    std::multimap<Fields, std::string> sorted;
    for (const auto& [id, item] : items) sorted.emplace(Numbered(item), id);
    std::map<std::string, std::string> numbers;  // Equal items have one position in the order.
    size_t number = 0;
    for (const auto& [item, id] : sorted) {
      numbers[id] = absl::StrCat("#", std::distance(sorted.begin(), sorted.lower_bound(item)));
      for (const auto& [path, value] : item)
        numbered[absl::StrCat(list, "[#", number, "]", path)] = value;
      ++number;
    }
    if (const auto order = numbered.find(list + kOrderField); order != numbered.end()) {
      order->second.text = WithTokens(order->second.text, ", #", [&](const std::string& id) {
        return numbers.contains(id) ? numbers[id].substr(1) : id;
      });
    }
  }
  return numbered;
}

// Records the parts that it replaces under `path`. Within one text, a second fresh value is
// "<random 2>", so that its copies are compared too.
std::string MaskedText(std::string text, const std::string& path, const Patterns& patterns,
                       Content& content, bool is_list = false) {
  std::map<std::string, size_t> numbers;
  const auto symbol = [&](const std::string& part, Source source) -> std::string {
    if (source == Source::kPeriodic) return "<periodic>";
    (source == Source::kVersions ? content.versions : content.symbols)[path].insert(part);
    if (source == Source::kVersions) return "<version>";
    // The sandbox recognizes only the Unix times that are near the run.
    if (const auto time = ParseUnixTime(part); time && source == Source::kClock)
      content.times[path].insert(*time);
    const size_t number = numbers.emplace(part, numbers.size() + 1).first->second;
    return number == 1 || is_list ? kRandom : absl::StrCat("<random ", number, ">");
  };
  const auto fresh = [&](const std::string& part) { return symbol(part, Source::kEntropy); };
  // The UIDs of existing objects have been renamed.
  if (IsWithin(path, "metadata.ownerReferences"))
    text = WithUids(text, [](const std::string&) { return "<gone>"; });
  return WithTokens(WithUids(WithPemBlocks(std::move(text), fresh), fresh), "\n",
                    [&](const std::string& line) { return patterns.Apply(line, symbol); });
}

// A varying key becomes the ID of an item, which Numbered then replaces.
std::string MaskedPath(const std::string& path, const Patterns& keys, Content& content) {
  std::string masked;
  for (size_t at = 0, end = 0; at < path.size(); at = end + 1) {
    end = std::min(path.find_first_of(kKeySeparators, at), path.size());
    const std::string key = path.substr(at, end - at);
    const bool names_item = masked.ends_with('[');
    const std::string place = GenericPath(masked) + (names_item ? "*]" : "*");
    const std::string text = key.starts_with('#') ? key : MaskedText(key, place, keys, content);
    if (text == key) {
      masked += key;
    } else if (names_item) {
      masked += "#" + key;
    } else {
      absl::StrAppend(&masked, text, "[#", key, "]");
    }
    masked += path.substr(end, 1);
  }
  return masked;
}

void AddTimes(const std::string& text, const protocol::Facts& facts, const std::string& path,
              Content& content) {
  for (const std::string& time : facts.times()) {
    if (!absl::StrContains(text, time)) continue;
    if (const auto ms = ParseTimestamp(time)) content.times[path].insert(*ms);
  }
}

}  // namespace

Content Masked(const protocol::Facts& facts, Replacement rename, const ObjectMask& mask) {
  Content content;
  const Patterns none;
  std::map<std::string, std::string> orders;
  for (const protocol::Facts::Field& field : facts.fields()) {
    const std::string path =
        MaskedPath(WithoutTimes(rename(field.path()), facts.times()), mask.keys, content);
    const std::string generic = GenericPath(path);
    const auto covers = [&](const std::string& parent) { return IsWithin(generic, parent); };
    if (absl::c_any_of(mask.periodic, covers)) continue;
    std::string text = WithoutTimes(rename(field.text()), facts.times());
    if (absl::StrContains(text, kTime)) AddTimes(field.text(), facts, generic, content);
    if (orders.contains(path)) {
      text = orders[path];
    } else if (!path.ends_with(kOrderField)) {
      const auto lines = mask.lines.find(generic);
      text = MaskedText(text, generic, lines == mask.lines.end() ? none : lines->second, content,
                        field.type() == protocol::Facts::Field::LIST);
    }
    std::string unsorted;
    if (field.type() == protocol::Facts::Field::LIST) {
      unsorted = text;
      orders[path + kOrderField] = absl::StrReplaceAll(text, {{"\n", ", "}});
      text = absl::StrJoin(std::multiset<std::string>(absl::StrSplit(text, '\n')), "\n");
    }
    content.fields[path] = {text, field.type(), unsorted};
  }
  content.fields = Numbered(content.fields);
  return content;
}

std::string WithoutTimes(const std::string& text,
                         const google::protobuf::RepeatedPtrField<std::string>& times) {
  std::vector<std::pair<absl::string_view, absl::string_view>> replacements;
  for (const std::string& time : times) replacements.emplace_back(time, kTime);
  return absl::StrReplaceAll(text, replacements);  // The longest match comes first.
}

std::string GenericPath(std::string path) {
  for (size_t at = 0; (at = FindItem(path, at)) != path.npos; ++at)
    path.erase(at + 1, path.find(']', at) - at - 1);
  return path;
}

bool IsWithin(const std::string& path, const std::string& parent) {
  if (!path.starts_with(parent)) return false;
  return parent.empty() || path == parent || path[parent.size()] == '.' ||
         path[parent.size()] == '[';
}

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
      return !item.ends_with(kOrderField) && IsWithin(item, path.substr(0, path.rfind('[')));
    };
    if (!path.ends_with(kOrderField) || std::none_of(changed.begin(), changed.end(), is_item))
      paths.push_back(path);
  }
  return paths;
}

}  // namespace try_

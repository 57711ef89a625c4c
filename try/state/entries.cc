#include "try/state/entries.h"

#include <map>
#include <set>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "try/state/text.h"

namespace try_ {
namespace {

std::map<std::string, size_t> ChildCountsOf(const Texts& entries) {
  std::map<std::string, size_t> counts;
  for (const std::string& entry : entries) ++counts[ParentEntryOf(entry)];
  return counts;
}

std::multiset<std::string> WithoutItemNumbers(const Texts& entries) {
  std::multiset<std::string> paths;
  for (const std::string& entry : entries) paths.insert(GenericPath(entry));
  return paths;
}

// `key` is the last part of a path, with its dot or its brackets.
bool HasAnonymousKey(absl::string_view key) {
  absl::ConsumePrefix(&key, ".");
  return key == kRandom || key == absl::StrCat("[", kRandom, "]") || absl::StartsWith(key, "[#");
}

}  // namespace

// Keys have no brackets, and their dots are escaped.
std::string ParentEntryOf(const std::string& path) {
  if (path.ends_with(']')) return path.substr(0, path.rfind('['));
  for (size_t at = path.size(); at-- > 1;) {
    if (path[at] == '.' && path[at - 1] != '\\') return path.substr(0, at);
  }
  return "";
}

Texts EntriesIn(const Snapshot& state) {
  const Object* external = state.Find(ExternalState());
  Texts entries;
  if (external == nullptr) return entries;
  for (const auto& [path, value] : external->fields) {
    if (path.ends_with(kOrderField)) continue;
    for (std::string at = path; !at.empty() && entries.insert(at).second;) at = ParentEntryOf(at);
    if (value.type != protocol::Facts::Field::LIST) continue;
    std::map<std::string, int> counts;
    for (const absl::string_view line : absl::StrSplit(value.text, '\n')) {
      const std::string item = absl::StrReplaceAll(line, {{"[", "%5B"}, {"]", "%5D"}});
      const int count = ++counts[item];
      entries.insert(
          absl::StrCat(path, "[", item, count > 1 ? absl::StrCat(" (", count, ")") : "", "]"));
    }
  }
  return entries;
}

Texts EntriesOnlyIn(const Snapshot& state, const Snapshot& other) {
  if (state.Find(ExternalState()) == other.Find(ExternalState())) return {};
  const Texts own = EntriesIn(state), others = EntriesIn(other);
  auto own_counts = ChildCountsOf(own), other_counts = ChildCountsOf(others);
  const auto own_paths = WithoutItemNumbers(own), other_paths = WithoutItemNumbers(others);
  Texts entries;
  for (const std::string& entry : own) {
    if (others.contains(entry)) continue;
    // Items without a key are numbered by their content, so a further one renumbers the others.
    const std::string path = GenericPath(entry);
    if (own_paths.count(path) <= other_paths.count(path)) continue;
    const std::string list = ParentEntryOf(entry);
    const bool is_plain_item = entry.ends_with(']') && own_counts[entry] == 0;
    if (!is_plain_item || own_counts[list] > other_counts[list]) entries.insert(entry);
  }
  return entries;
}

Texts RecordsAmong(const Texts& entries) {
  const auto counts = ChildCountsOf(entries);
  Texts candidates;
  for (const std::string& entry : entries) {
    if (counts.contains(entry)) continue;
    const std::string parent = ParentEntryOf(entry);
    const bool is_field = !entry.ends_with(']') && entries.contains(parent);
    candidates.insert(is_field ? parent : entry);
  }
  Texts records;
  for (const std::string& candidate : candidates) {
    std::string outer = ParentEntryOf(candidate);
    while (!outer.empty() && !candidates.contains(outer)) outer = ParentEntryOf(outer);
    if (outer.empty()) records.insert(candidate);
  }
  return records;
}

std::string FamilyOfEntry(const std::string& path) {
  std::string family;
  for (const std::string& token : TokensOf(path))
    family += absl::c_any_of(token, absl::ascii_isdigit) ? "*" : token;
  return absl::StrReplaceAll(family, {{" (*)]", "]"}});
}

std::string AnonymousEntryOf(const std::string& path) {
  std::string entry = path;
  for (; !entry.empty(); entry = ParentEntryOf(entry)) {
    const std::string key = entry.substr(ParentEntryOf(entry).size());
    if (HasAnonymousKey(key) && key != kOrderField) break;
  }
  return entry;
}

std::string OwnNameOf(const std::string& entry, const Snapshot& state) {
  const Object* external = state.Find(ExternalState());
  if (external == nullptr || entry.empty()) return "";
  const Fields::value_type* best = nullptr;
  for (const auto& field : external->fields) {
    const std::string& path = field.first;
    if (!absl::EndsWithIgnoreCase(path, "name") || ParentEntryOf(path) != entry) continue;
    if (best == nullptr || path.size() < best->first.size()) best = &field;
  }
  return best == nullptr ? "" : best->second.text;
}

std::string TitleOfEntry(const std::string& path, const std::string& own_name) {
  const auto unescaped = [](const std::string& text) {
    return absl::StrReplaceAll(text, {{"\\.", "."}});
  };
  std::string collection = AnonymousEntryOf(path);
  if (collection.empty()) return "external entry " + unescaped(path);
  const std::string field(absl::StripPrefix(path.substr(collection.size()), "."));
  while (!collection.empty() && AnonymousEntryOf(collection) == collection)
    collection = ParentEntryOf(collection);
  return absl::StrCat(field.empty() ? "" : "field " + unescaped(field) + " of ", "external entry",
                      own_name.empty() ? "" : " \"" + own_name + "\"",
                      collection.empty() ? "" : " of ", unescaped(collection));
}

}  // namespace try_

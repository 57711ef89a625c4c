#include "try/oracles/renamer.h"

#include <algorithm>
#include <tuple>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "try/oracles/canonicalize.h"
#include "try/oracles/text.h"

namespace try_ {
namespace {

using Renames = Renamer::Renames;
using StoredObjects = std::vector<const StoredObject*>;

std::string Renamed(std::string text, const Renames& renames) {
  for (const auto& [name, symbol] : renames) {
    if (text.find(name) != std::string::npos) text = WithWord(text, name, symbol);
  }
  return text;
}

// A Pod's name starts with its owner's name, which is then replaced within the Pod's symbol.
void SortLongestFirst(Renames& renames) {
  std::stable_sort(renames.begin(), renames.end(),
                   [](const auto& a, const auto& b) { return a.first.size() > b.first.size(); });
}

std::string NestedText(const Json& object, const char* parent, const char* name) {
  const Json* value = FindField(object, parent, name);
  if (value == nullptr) return "";
  return value->is_structured() ? PrintJson(*value) : ScalarText(*value);
}

// Revisions are named after a template hash. Old ones are not compared, because their number
// depends on the intermediate states.
void ReadOwner(const Json& object, StoredObject& stored) {
  const Json* owners = FindField(object, "metadata", "ownerReferences");
  if (owners == nullptr || !owners->is_array() || owners->empty()) return;
  stored.owner_uid = StringField(owners->front(), "uid");
  stored.owner_name = StringField(owners->front(), "name");
  const std::string owner = StringField(owners->front(), "kind");
  if (stored.kind == "ControllerRevision" && IsOneOf(owner, {"StatefulSet", "DaemonSet"})) {
    stored.generated = stored.owner_name + "-*";
    stored.is_history = true;
  } else if (stored.kind == "ReplicaSet" && owner == "Deployment") {
    stored.generated = stored.owner_name + "-*";
    stored.is_history = NestedText(object, "spec", "replicas") == "0";
  }
}

// Returns the objects and JSON keys that refer to `object` by name.
std::multiset<std::string> Mentions(const StoredObject& object, const StoredObjects& all,
                                    const Renames& families) {
  std::multiset<std::string> mentions;
  for (const StoredObject* other : all) {
    const size_t at = other->text.find(object.name);
    if (other == &object || at == std::string::npos) continue;
    const size_t end = other->text.rfind("\":", at);
    const size_t begin = end == std::string::npos ? 0 : other->text.rfind('"', end - 1);
    mentions.insert(Renamed(absl::StrCat(other->kind, " ", other->name,
                                         other->text.substr(begin, std::min(end, at) - begin)),
                            families));
  }
  return mentions;
}

// The most referenced object comes first, so that an unreferenced duplicate is the extra one.
void SortByStructure(StoredObjects& alike, const StoredObjects& all, const Renames& families) {
  if (alike.size() < 2) return;
  std::map<std::string, std::tuple<bool, int, std::vector<std::string>>> keys;
  for (const StoredObject* object : alike) {
    const auto plain = [&](const std::string& text) {
      const std::string named = Renamed(text, families);
      return WithoutTimes(WithUids(object->ip.empty() ? named : WithWord(named, object->ip, ""),
                                   [](const std::string&) { return ""; }));
    };
    const std::multiset<std::string> mentions = Mentions(*object, all, families);
    const std::string text = plain(object->text);
    keys[object->name] = {object->is_history,
                          -static_cast<int>(mentions.size()),
                          {Outline(plain(object->labels)), object->owner_name,
                           absl::StrJoin(mentions, " "), Outline(text), text}};
  }
  std::stable_sort(alike.begin(), alike.end(), [&](const StoredObject* a, const StoredObject* b) {
    return keys[a->name] < keys[b->name];
  });
}

}  // namespace

std::string Title(const std::string& kind, const std::string& name_space, const std::string& name) {
  return absl::StrCat(kind, " ", name_space, name_space.empty() ? "" : "/", name);
}

std::string FamilyOf(const std::string& title) {
  std::string family;
  for (const char c : title) {
    if (!family.ends_with('*') || !absl::ascii_isdigit(c)) family += c;
  }
  return family;
}

std::string GeneratedName(const std::string& kind, const std::string& name, const Mask& mask) {
  const auto patterns = mask.names.find(kind);
  if (patterns == mask.names.end() || patterns->second.constants.contains(name)) return "";
  std::string longest;
  for (const Pattern& pattern : patterns->second.random) {
    const std::string symbol = absl::StrCat(pattern.prefix, "*", pattern.suffix);
    if (!MiddleOf(pattern, name).empty() && symbol.size() > longest.size()) longest = symbol;
  }
  return longest;
}

StoredObject ToStoredObject(Json object, const Mask& mask) {
  StoredObject stored;
  stored.kind = StringField(object, "kind");
  stored.name_space = NestedText(object, "metadata", "namespace");
  stored.name = NestedText(object, "metadata", "name");
  stored.uid = NestedText(object, "metadata", "uid");
  if (stored.uid.empty()) stored.uid = Title(stored.kind, stored.name_space, stored.name);
  // A StatefulSet's Pods have stable names although they set generateName.
  constexpr size_t kRandomLetters = 5;
  const std::string prefix = NestedText(object, "metadata", "generateName");
  const std::string suffix = MiddleOf({.prefix = prefix}, stored.name);
  if (prefix.empty()) {
    stored.generated = GeneratedName(stored.kind, stored.name, mask);
    const std::string timeless = WithoutTimes(stored.name);
    if (timeless != stored.name) stored.generated = absl::StrReplaceAll(timeless, {{kTime, "*"}});
  } else if (stored.kind != "Pod" || !IsNumber(suffix) || suffix.size() >= kRandomLetters) {
    stored.generated = prefix + "*";
  }
  ReadOwner(object, stored);
  if (stored.kind == "Pod") stored.ip = NestedText(object, "status", "podIP");
  if (stored.kind == "Service") stored.ip = NestedText(object, "spec", "clusterIP");
  if (stored.ip == "None") stored.ip.clear();
  Canonicalize(object);
  stored.labels = NestedText(object, "metadata", "labels");
  stored.pod_template = NestedText(object, "spec", "template");
  stored.text = PrintJson(object);
  WithUids(stored.text, [&](const std::string& uid) { return *stored.uids.insert(uid).first; });
  return stored;
}

Renamer::Renamer(const StoredObjects& objects, std::map<std::string, std::string>& known) {
  std::map<std::string, StoredObjects> groups;
  std::map<std::string, std::string> symbols;
  for (const StoredObject* object : objects) {
    if (const auto owner = known.find(object->owner_name); owner != known.end())
      symbols.insert(*owner);
    if (object->generated.empty()) continue;
    groups[Title(object->kind, object->name_space, object->generated)].push_back(object);
    symbols[object->name] = object->generated;
  }
  Renames families(symbols.begin(), symbols.end());
  SortLongestFirst(families);
  for (auto& [title, alike] : groups) {
    SortByStructure(alike, objects, families);
    for (size_t i = 0; i < alike.size(); ++i) {
      known[alike[i]->name] = Renamed(alike[i]->name, families);
      std::string& symbol = symbols[alike[i]->name] = alike[i]->generated;
      if (i > 0) symbol.insert(symbol.rfind('*') + 1, std::to_string(i + 1));
    }
  }
  renames_.assign(symbols.begin(), symbols.end());
  SortLongestFirst(renames_);
  for (const StoredObject* object : objects) {
    titles_[object->uid] = Renamed(Title(object->kind, object->name_space, object->name), renames_);
  }
  // A name may contain a UID, as a provisioned volume's does.
  for (auto& [uid, title] : titles_) {
    title = WithUids(title, [&](const std::string& other) {
      return titles_.contains(other) ? absl::StrCat("<", titles_.at(other), ">") : "<gone>";
    });
  }
  for (const StoredObject* object : objects) {
    if (object->ip.empty()) continue;
    renames_.emplace_back(object->ip, absl::StrCat("<address of ", TitleOf(object->uid), ">"));
  }
}

std::string Renamer::TitleOf(const std::string& uid) const {
  const auto title = titles_.find(uid);
  return title == titles_.end() ? "" : title->second;
}

std::string Renamer::Apply(std::string text) const {
  return WithUids(Renamed(std::move(text), renames_), [this](const std::string& uid) {
    return titles_.contains(uid) ? absl::StrCat("<", TitleOf(uid), ">") : uid;
  });
}

std::string Renamer::ContextOf(const StoredObject& object) const {
  std::string context;
  for (const auto& [name, symbol] : renames_) {
    if (object.text.find(name) != std::string::npos)
      absl::StrAppend(&context, name, " ", symbol, "\n");
  }
  for (const std::string& uid : object.uids) absl::StrAppend(&context, TitleOf(uid), "\n");
  return context;
}

}  // namespace try_

#include "try/oracles/renamer.h"

#include <cstdint>
#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"

namespace try_ {
namespace {

using StoredObjects = std::vector<const StoredObject*>;

// A Pod's name starts with its owner's name, which is then replaced within the Pod's symbol.
Renames LongestFirst(const std::map<std::string, std::string>& symbols) {
  Renames renames(symbols.begin(), symbols.end());
  absl::c_stable_sort(renames,
                      [](const auto& a, const auto& b) { return a.first.size() > b.first.size(); });
  return renames;
}

Renames Within(const std::string& text, Renames renames) {
  std::erase_if(renames, [&](const auto& one) { return !absl::StrContains(text, one.first); });
  return renames;
}

// Returns the fields of other objects that refer to `object` by name.
std::multiset<std::string> Mentions(const StoredObject& object, const StoredObjects& all,
                                    const Renames& families) {
  std::multiset<std::string> mentions;
  for (const StoredObject* other : all) {
    const size_t at = other->text.find(object.facts.name());
    if (other == &object || at == std::string::npos) continue;
    const size_t line = other->text.rfind('\n', at) + 1;
    mentions.insert(Renamed(other->facts.name() + other->text.substr(line, at - line), families));
  }
  return mentions;
}

// The most referenced object comes first, so that an unreferenced duplicate is the extra one.
void SortByStructure(StoredObjects& alike, const StoredObjects& all, const Renames& families,
                     Renamer::FieldsOf fields_of) {
  if (alike.size() < 2) return;
  std::multimap<std::tuple<bool, int64_t, std::multiset<std::string>, const Fields&>,
                const StoredObject*>
      sorted;
  for (const StoredObject* object : alike) {
    const std::multiset<std::string> mentions = Mentions(*object, all, families);
    Renames renames = Within(object->text, families);
    if (!object->facts.address().empty()) renames.emplace_back(object->facts.address(), "");
    sorted.insert(
        {{object->facts.is_history(), -std::ssize(mentions), mentions, fields_of(*object, renames)},
         object});
  }
  absl::c_transform(sorted, alike.begin(), [](const auto& entry) { return entry.second; });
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

std::string Renamed(std::string text, const Renames& renames) {
  for (const auto& [name, symbol] : renames) {
    if (absl::StrContains(text, name)) text = WithWord(text, name, symbol);
  }
  return text;
}

Renamer::Renamer(const StoredObjects& objects, FieldsOf fields_of,
                 std::map<std::string, std::string>& known) {
  std::map<std::string, StoredObjects> groups;
  std::map<std::string, std::string> symbols;
  for (const StoredObject* object : objects) {
    const protocol::Facts& facts = object->facts;
    if (const auto owner = known.find(facts.owner_name()); owner != known.end())
      symbols.insert(*owner);
    if (facts.generated().empty()) continue;
    groups[Title(facts.kind(), facts.namespace_(), facts.generated())].push_back(object);
    symbols[facts.name()] = facts.generated();
  }
  const Renames families = LongestFirst(symbols);
  for (auto& [title, alike] : groups) {
    SortByStructure(alike, objects, families, fields_of);
    for (size_t i = 0; i < alike.size(); ++i) {
      const std::string& name = alike[i]->facts.name();
      known[name] = Renamed(name, families);
      std::string& symbol = symbols[name] = alike[i]->facts.generated();
      if (i > 0) symbol.insert(symbol.rfind('*') + 1, std::to_string(i + 1));
    }
  }
  renames_ = LongestFirst(symbols);
  for (const StoredObject* object : objects) {
    const protocol::Facts& facts = object->facts;
    titles_[facts.uid()] = Renamed(Title(facts.kind(), facts.namespace_(), facts.name()), renames_);
  }
  // A name may contain a UID, as a provisioned volume's does, or any other UUID.
  for (auto& [uid, title] : titles_) {
    title = WithUids(title, [&](const std::string& other) {
      return titles_.contains(other) ? absl::StrCat("<", titles_.at(other), ">") : "<UUID>";
    });
  }
  for (const StoredObject* object : objects) {
    if (const protocol::Facts& facts = object->facts; !facts.address().empty())
      renames_.emplace_back(facts.address(), "<address of " + TitleOf(facts.uid()) + ">");
  }
}

std::string Renamer::TitleOf(const std::string& uid) const {
  const auto title = titles_.find(uid);
  return title == titles_.end() ? "" : title->second;
}

Renames Renamer::For(const std::string& text, const Texts& uids) const {
  Renames renames = Within(text, renames_);
  for (const std::string& uid : uids) {
    if (titles_.contains(uid)) renames.emplace_back(uid, absl::StrCat("<", TitleOf(uid), ">"));
  }
  return renames;
}

}  // namespace try_

#include "try/state/renamer.h"

#include <set>
#include <tuple>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "try/state/text.h"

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
  std::erase_if(renames, [&](const auto& one) { return !Contains(text, one.first); });
  return renames;
}

// Returns the fields of other objects that refer to `object` by name.
std::multiset<std::string> Mentions(const StoredObject& object, const StoredObjects& all,
                                    const Renames& families) {
  std::multiset<std::string> mentions;
  for (const StoredObject* other : all) {
    const size_t at = Find(other->text, object.facts.name());
    if (other == &object || at == std::string::npos) continue;
    const size_t line = other->text.rfind('\n', at) + 1;
    mentions.insert(
        Renamed(other->facts.name() + " " + other->text.substr(line, at - line), families));
  }
  return mentions;
}

// The node of a Pod depends on the order in which the Pods were created.
void AddAnonymousNodes(const StoredObjects& objects, Renames& renames) {
  for (const StoredObject* object : objects) {
    if (!object->facts.is_interchangeable() || object->facts.kind() != "Node") continue;
    renames.emplace_back(object->facts.name(), "<a node>");
    renames.emplace_back(object->facts.address(), "<address of a node>");
  }
}

// Orders objects with alike generated names, without regard to those names.
struct Structure {
  bool is_history;  // See protocol::Facts.
  std::multiset<std::string> mentions;
  const Fields& fields;

  bool operator<(const Structure& other) const {
    if (is_history != other.is_history) return other.is_history;
    if (mentions.size() != other.mentions.size()) return mentions.size() > other.mentions.size();
    return std::tie(mentions, fields) < std::tie(other.mentions, other.fields);
  }
};

// The most referenced object comes first, so that an unreferenced duplicate is the extra one.
void SortByStructure(StoredObjects& alike, const StoredObjects& all, const Renames& families,
                     Renamer::FieldsOf fields_of) {
  if (alike.size() < 2) return;
  std::multimap<Structure, const StoredObject*> sorted;
  for (const StoredObject* object : alike) {
    Renames renames = Within(object->text, families);
    if (!object->facts.address().empty()) renames.emplace_back(object->facts.address(), "");
    AddAnonymousNodes(all, renames);
    const Structure structure = {.is_history = object->facts.is_history(),
                                 .mentions = Mentions(*object, all, families),
                                 .fields = fields_of(*object, renames)};
    sorted.emplace(structure, object);
  }
  absl::c_transform(sorted, alike.begin(), [](const auto& entry) { return entry.second; });
}

}  // namespace

std::string Renamed(std::string text, const Renames& renames) {
  for (const auto& [name, symbol] : renames) {
    if (Contains(text, name)) text = WithWord(text, name, symbol);
  }
  return text;
}

Subject Renamed(const Subject& object, const Renames& renames) {
  return ObjectNamed(object.kind, Renamed(object.name_space, renames),
                     Renamed(object.name, renames));
}

Renamer::Renamer(const StoredObjects& objects, FieldsOf fields_of, const SymbolsByObject& earlier) {
  std::map<Subject, StoredObjects> groups;
  std::map<std::string, std::string> symbols;
  for (const StoredObject* object : objects) {
    const protocol::Facts& facts = object->facts;
    const auto owner = earlier.find({facts.owner_uid(), facts.owner_name()});
    if (owner != earlier.end()) symbols.emplace(facts.owner_name(), owner->second);
    if (facts.generated().empty()) continue;
    groups[ObjectNamed(facts.kind(), facts.namespace_(), facts.generated())].push_back(object);
    symbols[facts.name()] = facts.generated();
  }
  const Renames families = LongestFirst(symbols);
  for (auto& [family, alike] : groups) {
    SortByStructure(alike, objects, families, fields_of);
    for (size_t i = 0; i < alike.size(); ++i) {
      const std::string& name = alike[i]->facts.name();
      generated_[{alike[i]->facts.uid(), name}] = Renamed(name, families);
      std::string& symbol = symbols[name] = alike[i]->facts.generated();
      if (i > 0) symbol.insert(symbol.rfind('*') + 1, std::to_string(i + 1));
    }
  }
  renames_ = LongestFirst(symbols);
  for (const StoredObject* object : objects)
    subjects_[object->facts.uid()] = Renamed(StoredNameOf(object->facts), renames_);
  // A name may contain a UID, as a provisioned volume's does, or any other UUID.
  const auto symbol_of = [&](const std::string& uid) -> std::string {
    return subjects_.contains(uid) ? UidSymbolOf(subjects_.at(uid)) : "<UUID>";
  };
  for (auto& [uid, subject] : subjects_) {
    subject = ObjectNamed(subject.kind, WithUids(subject.name_space, symbol_of),
                          WithUids(subject.name, symbol_of));
  }
  for (const StoredObject* object : objects) {
    const protocol::Facts& facts = object->facts;
    if (facts.address().empty() || facts.kind() == "Node") continue;
    const std::string symbol = AddressSymbolOf(subjects_.at(facts.uid()));
    renames_.emplace_back(facts.address(), symbol);
    renames_.emplace_back(Dashed(facts.address()), symbol + "<dashed>");
  }
  AddAnonymousNodes(objects, renames_);
  // As a map's key, a name or an address has its dots escaped. See Escape in
  // internal/observe/facts.
  for (const auto& [name, symbol] : Renames(renames_)) {
    if (absl::StrContains(name, '.'))
      renames_.emplace_back(absl::StrReplaceAll(name, {{".", "\\."}}), symbol);
  }
}

std::optional<Subject> Renamer::SubjectOf(const std::string& uid) const {
  const auto subject = subjects_.find(uid);
  if (subject == subjects_.end()) return std::nullopt;
  return subject->second;
}

Renames Renamer::For(const std::string& text, const Texts& uids) const {
  Renames renames = Within(text, renames_);
  for (const std::string& uid : uids) {
    if (subjects_.contains(uid)) renames.emplace_back(uid, UidSymbolOf(subjects_.at(uid)));
  }
  return renames;
}

}  // namespace try_

#include "try/oracles/checks/lineage.h"

#include "absl/strings/ascii.h"
#include "try/state/entries.h"
#include "try/state/text.h"

namespace try_ {
namespace {

std::multiset<std::string> ContentWordsOf(const Object& object, const std::string& names) {
  std::multiset<std::string> words;
  for (const auto& [path, value] : object.fields) {
    if (IsWithin(path, "metadata") || IsWithin(path, "status") ||
        IsOneOf(path, {"kind", "apiVersion"}))
      continue;
    for (const std::string& word : TokensOf(WithoutNumbers(path + " " + value.text))) {
      // A number in a name says nothing about the same number in a version or a size.
      const bool is_of_name = absl::ascii_isalpha(word[0]) && HasWord(names, word);
      if (absl::ascii_isalnum(word[0]) && !is_of_name) words.insert(word);
    }
  }
  return words;
}

}  // namespace

Subject Unnumbered(Subject object) {
  object.name = FamilyOfEntry(WithoutNumbers(object.name));
  return object;
}

Lineage LineageOf(const Object& object) {
  Subject name = Unnumbered(object.stem);
  name.name.erase(name.name.find_last_not_of("*-.") + 1);  // "backup-2" succeeds "backup".
  return {name, Unnumbered(object.owner.value_or(Subject()))};
}

bool HaveSameContent(const Object& one, const Object& other) {
  const std::string names = one.name + " " + other.name;
  const std::multiset<std::string> words = ContentWordsOf(one, names);
  return !words.empty() && words == ContentWordsOf(other, names);
}

}  // namespace try_

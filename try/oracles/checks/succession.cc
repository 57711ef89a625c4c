#include "try/oracles/checks/succession.h"

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "try/state/entries.h"
#include "try/state/text.h"

namespace try_ {
namespace {

Subject Unnumbered(Subject object) {
  object.name = FamilyOfEntry(WithoutNumbers(object.name));
  return object;
}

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

bool DifferOnlyInNames(const std::string& text, const std::string& name,
                       const std::string& other_text, const std::string& other_name) {
  const std::string one = WithoutNumbers(text), other = WithoutNumbers(other_text);
  if (WithWord(one, name, other_name) == other) return true;
  const auto correspond = [&](const std::string& word, const std::string& other_word) {
    return word == other_word ||
           (name != other_name && HasWord(name, word) && HasWord(other_name, other_word));
  };
  return absl::c_equal(TokensOf(one), TokensOf(other), correspond);
}

bool HaveSameTemplate(const Object& pod, const Object& other) {
  if (HaveSameContent(pod, other)) return true;
  const auto template_of = [](Fields fields) {
    std::erase_if(fields, [](const auto& field) {
      return !IsWithin(field.first, "spec") || field.first == "spec.nodeName";
    });
    return fields;
  };
  const auto correspond = [&](const auto& field, const auto& other_field) {
    // A version may equal a Pod's number by chance.
    if (field.first.ends_with("].image") && field.second != other_field.second) return false;
    return DifferOnlyInNames(field.first + " " + field.second.text, pod.family.name,
                             other_field.first + " " + other_field.second.text, other.family.name);
  };
  return absl::c_equal(template_of(pod.fields), template_of(other.fields), correspond);
}

Succession::Succession(const Snapshot& expected, const Snapshot& found) {
  for (const bool is_certain : {true, false}) {
    for (const auto& [missing, old] : expected.objects) {
      if (found.Find(missing) != nullptr || partners_.contains(missing)) continue;
      const bool keeps_owner = !old->owner || found.Find(*old->owner) != nullptr;
      for (const auto& [extra, next] : found.objects) {
        if (extra.kind != missing.kind || extra.name_space != missing.name_space) continue;
        if (expected.Find(extra) != nullptr || partners_.contains(extra)) continue;
        if (keeps_owner && next->owner != old->owner) continue;
        if (is_certain ? LineageOf(*old) != LineageOf(*next) : !HaveSameContent(*old, *next))
          continue;
        partners_.emplace(missing, Partner{extra, is_certain});
        partners_.emplace(extra, Partner{missing, is_certain});
        break;
      }
    }
  }
}

std::optional<Succession::Partner> Succession::PartnerOf(const Subject& object) const {
  const auto partner = partners_.find(object);
  return partner == partners_.end() ? std::nullopt : std::optional(partner->second);
}

}  // namespace try_

#include "try/state/write_selector.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "try/state/write_name.h"

namespace try_ {

std::optional<WriteSelector> ParseSelector(const std::string& text) {
  const std::vector<std::string> words =
      absl::StrSplit(absl::StrReplaceAll(text, {{"`", ""}}), ' ', absl::SkipEmpty());
  if (words.size() < 3 || !absl::ascii_isupper(words[0][0]) || words[0].ends_with(':'))
    return std::nullopt;
  const bool has_word = words.size() == 5 && words[3] == "to";
  if (IsOneOf(words[1], {"sets", "clears", "changes"}) && (words.size() == 3 || has_word))
    return WriteSelector{text, words[0], words[1], words[2], has_word ? words[4] : ""};
  const bool is_about_object = words.size() <= 4 && words[words.size() - 2] == "is" &&
                               IsOneOf(words.back(), {"created", "deleted"});
  if (!is_about_object) return std::nullopt;
  return WriteSelector{.text = text,
                       .kind = words[0],
                       .verb = words.back(),
                       .name = words.size() == 4 ? words[1] : "*"};
}

bool Selects(const WriteSelector& selector, const WriteTarget& write) {
  if (write.by() != WriteRecord::CONTROLLER) return false;
  if (selector.kind != write.kind() && selector.kind != write.kind() + "." + write.group())
    return false;
  if (selector.field.empty()) {
    const bool has_verb =
        selector.verb == "created" ? write.title().creates() : write.verb() == "delete";
    return has_verb && MatchesGlob(selector.name, write.name());
  }
  return std::ranges::any_of(write.title().changes(), [&](const FieldChange& change) {
    return ("." + change.path()).ends_with("." + selector.field) &&
           IsOneOf(selector.verb, {"changes", VerbOf(change)}) &&
           (selector.word.empty() || selector.word == change.word());
  });
}

}  // namespace try_

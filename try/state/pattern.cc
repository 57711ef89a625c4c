#include "try/state/pattern.h"

#include <algorithm>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using Tokens = std::vector<std::string>;

// What texts without a word have in common is chance, as in passwords of punctuation marks.
Tokens PartsOf(const std::string& text) {
  const bool has_word = absl::c_any_of(text, absl::ascii_isalnum);
  return has_word || text.empty() ? TokensOf(text) : Tokens{text};
}

// Extends `literals` with the common beginning and end of `parts`, and a gap for the rest.
void AddParts(std::vector<absl::Span<const std::string>> parts, Tokens& literals) {
  const auto agree = [&](bool at_end) {
    return absl::c_all_of(parts, [&](const auto& part) {
      return !part.empty() && (at_end ? part.back() == parts[0].back() : part[0] == parts[0][0]);
    });
  };
  std::string end;
  while (agree(false)) {
    literals.back() += parts[0][0];
    for (auto& part : parts) part.remove_prefix(1);
  }
  while (agree(true)) {
    end.insert(0, parts[0].back());
    for (auto& part : parts) part.remove_suffix(1);
  }
  if (absl::c_any_of(parts, [](const auto& part) { return !part.empty(); }))
    literals.push_back(end);
}

// Aligns the texts on the words that all of them have.
Pattern PatternOf(const std::vector<Tokens>& texts) {
  std::vector<absl::Span<const std::string>> rests(texts.begin(), texts.end());
  Tokens literals = {""};
  for (const std::string& word : texts[0]) {
    const auto has_word = [&](const auto& rest) { return absl::c_linear_search(rest, word); };
    if (!absl::ascii_isalnum(word[0]) || !absl::c_all_of(rests, has_word)) continue;
    std::vector<absl::Span<const std::string>> parts;
    for (auto& rest : rests) {
      parts.push_back(rest.first(absl::c_find(rest, word) - rest.begin() + 1));
      rest.remove_prefix(parts.back().size());
    }
    AddParts(parts, literals);
  }
  AddParts(rests, literals);
  return {.length = absl::StrJoin(literals, "").size(), .literals = literals};
}

// Returns the texts between `literals`, or none if `text` does not match.
Tokens GapsIn(absl::string_view text, const Tokens& literals) {
  if (!absl::ConsumePrefix(&text, literals.front()) || !absl::ConsumeSuffix(&text, literals.back()))
    return {};
  Tokens gaps;
  for (size_t i = 1; i < literals.size(); ++i) {
    const size_t end = i + 1 == literals.size() ? text.size() : text.find(literals[i], 1);
    if (end == 0 || end == text.npos) return {};
    gaps.emplace_back(text.substr(0, end));
    text.remove_prefix(std::min(text.size(), end + literals[i].size()));
  }
  return gaps;
}

}  // namespace

bool Patterns::Learn(const std::vector<Texts>& samples, Source source) {
  std::map<std::string, int> counts;
  for (const Texts& sample : samples) {
    for (const std::string& text : sample) ++counts[text];
  }
  std::vector<std::vector<Tokens>> own;
  for (const Texts& sample : samples) {
    own.emplace_back();
    for (const std::string& text : sample) {
      if (counts[text] == 1) own.back().push_back(PartsOf(text));
    }
    if (own.back().empty()) return false;
  }
  Learned& learned = by_source_[source];
  for (const auto& [text, count] : counts) {
    if (count > 1) learned.constants.insert(text);
  }
  for (const Tokens& text : own[0]) {
    std::vector<Tokens> alike = {text};
    for (size_t i = 1; i < own.size(); ++i) {
      std::map<size_t, const Tokens*> by_length;
      for (const Tokens& other : own[i]) by_length[PatternOf({text, other}).length] = &other;
      alike.push_back(*by_length.rbegin()->second);
    }
    learned.patterns.insert(PatternOf(alike));
  }
  return true;
}

std::string Patterns::Apply(std::string text, Symbol symbol) const {
  const auto has_digit = [](const std::string& gap) {
    return absl::c_any_of(gap, absl::ascii_isdigit);
  };
  for (const auto& [source, learned] : by_source_) {
    if (learned.constants.contains(text)) continue;
    for (const auto& [length, literals] : learned.patterns) {
      const Tokens gaps = GapsIn(text, literals);
      if (gaps.empty() || (source == Source::kVersions && !absl::c_all_of(gaps, has_digit)))
        continue;
      text = literals[0];
      for (size_t i = 0; i < gaps.size(); ++i) text += symbol(gaps[i], source) + literals[i + 1];
      break;
    }
  }
  return text;
}

}  // namespace try_

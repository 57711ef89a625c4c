#include "try/oracles/mask.h"

#include <algorithm>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"

namespace try_ {
namespace {

// Returns the length of the common prefix, shortened to whole words.
size_t CommonWords(const std::string& one, const std::string& other, absl::string_view in_word) {
  size_t length =
      std::mismatch(one.begin(), one.end(), other.begin(), other.end()).first - one.begin();
  const auto is_word = [&](char c) {
    return absl::ascii_isalnum(c) || absl::StrContains(in_word, c);
  };
  while (length > 0 && is_word(one[length - 1])) --length;
  // The parts of "07:08:33" or "0.25" form one word.
  const auto has_number = [&](const std::string& text) {
    const size_t end = std::min(text.find_first_not_of("0123456789", length), text.size());
    return end > length && !absl::ascii_isalpha(text[end]);
  };
  if (!has_number(one) || !has_number(other)) return length;
  while (length > 1 && absl::StrContains(":.", one[length - 1]) &&
         absl::ascii_isdigit(one[length - 2])) {
    for (--length; length > 0 && is_word(one[length - 1]);) --length;
  }
  return length;
}

}  // namespace

Pattern PatternOf(const std::string& one, const std::string& other) {
  const size_t prefix = CommonWords(one, other, "+");
  const auto reversed_rest = [&](const std::string& text) {
    return std::string(text.rbegin(), text.rend() - static_cast<ptrdiff_t>(prefix));
  };
  const size_t suffix = CommonWords(reversed_rest(one), reversed_rest(other), "+=");
  return {one.substr(0, prefix), one.substr(one.size() - suffix)};
}

std::string MiddleOf(const Pattern& pattern, const std::string& text) {
  const size_t fixed = pattern.prefix.size() + pattern.suffix.size();
  if (text.size() <= fixed || !text.starts_with(pattern.prefix) ||
      !text.ends_with(pattern.suffix)) {
    return "";
  }
  return text.substr(pattern.prefix.size(), text.size() - fixed);
}

std::string IdPrefix(const std::string& token) {
  size_t length = 0;
  for (size_t at = 0; at < token.size() && !absl::ascii_isdigit(token[at]); ++at) {
    if (token[at] == '-' || token[at] == '_') length = at + 1;
  }
  return token.substr(0, length);
}

}  // namespace try_

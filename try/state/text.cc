#include "try/state/text.h"

#include <algorithm>
#include <cstring>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"

namespace try_ {

std::string WithUids(absl::string_view text, Replacement replacement) {
  constexpr absl::string_view kForm = "hhhhhhhh-hhhh-hhhh-hhhh-hhhhhhhhhhhh";
  const auto fits = [](char form, char c) {
    return form == 'h' ? absl::ascii_isxdigit(c) : c == '-';
  };
  const size_t first_dash = kForm.find('-');
  std::string out;
  for (size_t dash = text.find('-', first_dash); dash != text.npos;
       dash = text.find('-', dash + 1)) {
    const absl::string_view uid = text.substr(dash - first_dash, kForm.size());
    if (!absl::c_equal(kForm, uid, fits)) continue;
    absl::StrAppend(&out, text.substr(0, dash - first_dash), replacement(std::string(uid)));
    text.remove_prefix(dash - first_dash + kForm.size());
    dash = first_dash - 1;
  }
  return absl::StrCat(out, text);
}

size_t Find(absl::string_view text, absl::string_view part, size_t from) {
  if (from > text.size()) return std::string::npos;
  if (part.empty()) return from;
  const void* found = memmem(text.data() + from, text.size() - from, part.data(), part.size());
  return found == nullptr ? std::string::npos : static_cast<const char*>(found) - text.data();
}

std::string WithWord(const std::string& text, const std::string& word,
                     const std::string& replacement) {
  std::string out;
  size_t copied = 0;
  for (size_t at = Find(text, word); at != std::string::npos; at = Find(text, word, at + 1)) {
    const size_t end = at + word.size();
    const bool within = (at > 0 && absl::ascii_isalnum(text[at - 1])) ||
                        (end < text.size() && absl::ascii_isalnum(text[end]));
    if (within || at < copied) continue;
    out.append(text, copied, at - copied).append(replacement);
    copied = end;
  }
  return out.append(text, copied, std::string::npos);
}

std::string PercentDecoded(const std::string& text) {
  std::string decoded;
  for (size_t at = 0; at < text.size(); ++at) {
    const bool is_escape = text[at] == '%' && at + 2 < text.size() &&
                           absl::ascii_isxdigit(text[at + 1]) && absl::ascii_isxdigit(text[at + 2]);
    decoded +=
        is_escape ? static_cast<char>(std::stoi(text.substr(at + 1, 2), nullptr, 16)) : text[at];
    if (is_escape) at += 2;
  }
  return decoded;
}

std::string Dashed(std::string address) {
  absl::c_replace(address, '.', '-');
  return address;
}

bool HasWord(const std::string& text, const std::string& word) {
  return Contains(text, word) && WithWord(text, word, "") != text;
}

std::string WithPemBlocks(std::string text, Replacement replacement) {
  const std::string dashes = "-----";
  for (size_t begin = 0; (begin = text.find("-----BEGIN ", begin)) != std::string::npos; ++begin) {
    size_t end = text.find("-----END ", begin);
    if (end != std::string::npos) end = text.find(dashes, end + dashes.size());
    if (end == std::string::npos) break;
    const size_t length = end + dashes.size() - begin;
    text.replace(begin, length, replacement(text.substr(begin, length)));
  }
  return text;
}

std::string WithTokens(absl::string_view text, const char* separators, Replacement replacement) {
  std::string out;
  for (size_t at = 0; at < text.size();) {
    const size_t end = std::min(text.find_first_of(separators, at), text.size());
    if (end > at) out += replacement(std::string(text.substr(at, end - at)));
    if (end < text.size()) out += text[end];
    at = end + 1;
  }
  return out;
}

std::vector<std::string> TokensOf(absl::string_view text) {
  std::vector<std::string> tokens;
  for (const char c : text) {
    const bool continues_word =
        !tokens.empty() && absl::ascii_isalnum(c) && absl::ascii_isalnum(tokens.back()[0]);
    if (!continues_word) tokens.emplace_back();
    tokens.back() += c;
  }
  return tokens;
}

std::multiset<std::string> WordsIn(absl::string_view text) {
  const std::vector<std::string> tokens = TokensOf(text);
  return {tokens.begin(), tokens.end()};
}

bool MatchesGlob(absl::string_view pattern, absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(pattern, '*');
  if (parts.size() == 1) return pattern == text;
  if (!absl::ConsumePrefix(&text, parts.front()) || !absl::ConsumeSuffix(&text, parts.back()))
    return false;
  for (size_t i = 1; i + 1 < parts.size(); ++i) {
    const size_t at = text.find(parts[i]);
    if (at == text.npos) return false;
    text.remove_prefix(at + parts[i].size());
  }
  return true;
}

bool IsOneOf(absl::string_view text, std::initializer_list<absl::string_view> words) {
  return absl::c_linear_search(words, text);
}

}  // namespace try_

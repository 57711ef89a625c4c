#include "try/oracles/text.h"

#include <algorithm>
#include <map>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_split.h"

namespace try_ {
namespace {

// Matches a prefix of `text`. In `form`, 'd' is a decimal and 'h' a hexadecimal digit.
bool Fits(absl::string_view text, absl::string_view form) {
  if (text.size() < form.size()) return false;
  for (size_t i = 0; i < form.size(); ++i) {
    const char c = text[i];
    const bool fits = form[i] == 'd'   ? absl::ascii_isdigit(c)
                      : form[i] == 'h' ? absl::ascii_isxdigit(c)
                                       : form[i] == c;
    if (!fits) return false;
  }
  return true;
}

size_t Digits(absl::string_view text) {
  return std::min(text.find_first_not_of("0123456789"), text.size());
}

// Returns the length of a leading timestamp such as 2026-12-18T17:40:30.123+01:00, or 0.
size_t DateLength(absl::string_view text) {
  if (!Fits(text, "dddd-dd-ddTdd:dd:dd") && !Fits(text, "dddd-dd-dd dd:dd:dd")) return 0;
  size_t length = 19;
  if (Fits(text.substr(length), ".d")) length += 1 + Digits(text.substr(length + 1));
  const absl::string_view zone = text.substr(length);
  if (Fits(zone, "Z")) return length + 1;
  if (Fits(zone, "+dd:dd") || Fits(zone, "-dd:dd")) return length + 6;
  constexpr absl::string_view kMonotonic = " +0000 UTC m=+";  // From Go's Time.String.
  if (!absl::StartsWith(zone, kMonotonic)) return length;
  return std::min(text.find_first_not_of("0123456789.", length + kMonotonic.size()), text.size());
}

// Returns the length of a leading Unix time between 2020 and 2033 in s, ms, us or ns, or 0.
size_t SecondsLength(absl::string_view text) {
  const size_t digits = Digits(text);
  const bool is_time = (digits == 10 || digits == 13 || digits == 16 || digits == 19) &&
                       Fits(text, "1d") && text[1] >= '6';
  if (!is_time) return 0;
  return Fits(text.substr(digits), ".d") ? digits + 1 + Digits(text.substr(digits + 1)) : digits;
}

}  // namespace

std::string WithoutTimes(absl::string_view text) {
  std::string out;
  // Ten digits in the middle of a word are part of an id.
  const auto is_letter = [](char c) { return absl::ascii_isalpha(c); };
  while (!text.empty()) {
    const size_t at = std::min(text.find_first_of("0123456789"), text.size());
    out.append(text.data(), at);
    text.remove_prefix(at);
    size_t length = DateLength(text);
    if (length == 0 && (out.empty() || !is_letter(out.back()))) length = SecondsLength(text);
    if (length < text.size() && is_letter(text[length]) && length == Digits(text)) length = 0;
    if (length > 0) {
      out += kTime;
    } else {
      length = Digits(text);
      out.append(text.data(), length);
    }
    text.remove_prefix(length);
  }
  return out;
}

std::string WithUids(absl::string_view text, Replacement replacement) {
  constexpr absl::string_view kForm = "hhhhhhhh-hhhh-hhhh-hhhh-hhhhhhhhhhhh";
  constexpr size_t kFirstDash = 8;
  std::string out;
  size_t copied = 0;
  for (size_t dash = text.find('-'); dash != absl::string_view::npos; dash = text.find('-', dash)) {
    const size_t begin = dash - kFirstDash;
    if (dash < copied + kFirstDash || !Fits(text.substr(begin), kForm)) {
      ++dash;
      continue;
    }
    out.append(text.data() + copied, begin - copied);
    out += replacement(std::string(text.substr(begin, kForm.size())));
    copied = begin + kForm.size();
    dash = copied;
  }
  return out.append(text.data() + copied, text.size() - copied);
}

std::string WithWord(const std::string& text, const std::string& word,
                     const std::string& replacement) {
  std::string out;
  size_t copied = 0;
  for (size_t at = text.find(word); at != std::string::npos; at = text.find(word, at + 1)) {
    const size_t end = at + word.size();
    const bool within = (at > 0 && absl::ascii_isalnum(text[at - 1])) ||
                        (end < text.size() && absl::ascii_isalnum(text[end]));
    if (within || at < copied) continue;
    out.append(text, copied, at - copied).append(replacement);
    copied = end;
  }
  return out.append(text, copied, std::string::npos);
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

std::string WithTokens(absl::string_view text, absl::string_view punctuation,
                       Replacement replacement) {
  std::string out, token;
  for (const char c : text) {
    if (absl::ascii_isalnum(c) || absl::StrContains(punctuation, c)) {
      token += c;
      continue;
    }
    if (!token.empty()) out += replacement(token);
    token.clear();
    out += c;
  }
  return token.empty() ? out : out + replacement(token);
}

std::string Outline(absl::string_view text) {
  return WithTokens(text, "+/=\\", [](const std::string& token) {
    return token.size() >= (HasDigit(token) ? 6u : 16u) ? "" : token;
  });
}

std::vector<std::string> LinesOnlyIn(const std::string& text, const std::string& other) {
  std::map<absl::string_view, int> counts;
  for (const absl::string_view line : absl::StrSplit(other, '\n')) ++counts[line];
  std::vector<std::string> lines;
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    if (--counts[line] < 0) lines.emplace_back(line);
  }
  return lines;
}

bool MatchesGlob(absl::string_view pattern, absl::string_view text) {
  const size_t star = pattern.find('*');
  if (star == absl::string_view::npos) return pattern == text;
  if (!absl::StartsWith(text, pattern.substr(0, star))) return false;
  for (size_t at = star; at <= text.size(); ++at) {
    if (MatchesGlob(pattern.substr(star + 1), text.substr(at))) return true;
  }
  return false;
}

bool IsNumber(absl::string_view text) { return !text.empty() && Digits(text) == text.size(); }

bool HasDigit(absl::string_view text) {
  return std::any_of(text.begin(), text.end(), absl::ascii_isdigit);
}

bool IsOneOf(absl::string_view text, Words words) {
  return std::find(words.begin(), words.end(), text) != words.end();
}

bool HasWord(absl::string_view name, Words words) {
  std::string word;
  char previous = 0;
  for (const char c : name) {
    if (!absl::ascii_isalpha(c) || (absl::ascii_isupper(c) && absl::ascii_islower(previous))) {
      if (IsOneOf(word, words)) return true;
      word.clear();
    }
    if (absl::ascii_isalpha(c)) word += absl::ascii_tolower(c);
    previous = c;
  }
  return IsOneOf(word, words);
}

}  // namespace try_

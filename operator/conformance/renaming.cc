#include "operator/conformance/renaming.h"

#include <algorithm>
#include <optional>
#include <vector>

#include "absl/strings/ascii.h"
#include "lifecycle/api/rfc3339.h"

namespace conformance {
namespace {

struct Token {
  enum class Kind { kLiteral, kIdentifier, kTime };
  Kind kind;
  std::string text;
};

// In `shape`, '9' is a digit, 'f' a hexadecimal digit and 'z' a letter or digit.
bool StartsWithShape(absl::string_view text, absl::string_view shape) {
  const auto fits = [](char wanted, char c) {
    if (wanted == '9') return absl::ascii_isdigit(c);
    if (wanted == 'f') return absl::ascii_isxdigit(c);
    return wanted == 'z' ? absl::ascii_isalnum(c) : wanted == c;
  };
  return text.size() >= shape.size() && std::equal(shape.begin(), shape.end(), text.begin(), fits);
}

Token FirstToken(absl::string_view text) {
  const auto word_end = [text](size_t at) {
    while (at < text.size() && absl::ascii_isalnum(text[at])) ++at;
    return at;
  };
  const auto token = [text](Token::Kind kind, size_t size) {
    return Token{kind, std::string(text.substr(0, size))};
  };
  if (StartsWithShape(text, "9999-99-99T99:99:99") && text.find('Z') != text.npos) {
    return token(Token::Kind::kTime, text.find('Z') + 1);
  }
  // A UID, and the end of a Pod's name.
  for (const absl::string_view shape :
       {"ffffffff-ffff-ffff-ffff-ffffffffffff", "ffffffffffffffff-zzzzz"}) {
    if (StartsWithShape(text, shape) && word_end(shape.size()) == shape.size()) {
      return token(Token::Kind::kIdentifier, shape.size());
    }
  }
  // A digest in hexadecimal or base32, possibly shortened.
  const absl::string_view word = text.substr(0, word_end(0));
  const bool is_hex = std::all_of(word.begin(), word.end(), absl::ascii_isxdigit);
  const bool is_lower = std::none_of(word.begin(), word.end(), absl::ascii_isupper);
  if (word.size() >= (is_hex ? 12 : 32) && is_lower) {
    return token(Token::Kind::kIdentifier, word.size());
  }
  return token(Token::Kind::kLiteral, std::max<size_t>(word.size(), 1));
}

std::vector<Token> Tokens(absl::string_view text) {
  std::vector<Token> tokens;
  for (; !text.empty(); text.remove_prefix(tokens.back().text.size())) {
    tokens.push_back(FirstToken(text));
  }
  return tokens;
}

std::optional<int64_t> TimeOf(const Token& token) {
  if (token.kind != Token::Kind::kTime) return std::nullopt;
  const std::optional<int64_t> ms = lifecycle::api::ParseRfc3339(token.text);
  return ms ? ms : lifecycle::api::ParseMicroTime(token.text);
}

}  // namespace

bool Renaming::Match(absl::string_view simulated, absl::string_view live) {
  const std::vector<Token> ours = Tokens(simulated), theirs = Tokens(live);
  std::vector<Token> paired;
  const auto match = [&](const Token& one, const Token& other) {
    if (const auto ms = TimeOf(one), other_ms = TimeOf(other); ms && other_ms) {
      return (*ms + offset_ms_) / 1000 == *other_ms / 1000;
    }
    if (one.kind != Token::Kind::kIdentifier || other.kind != one.kind) {
      return one.text == other.text;
    }
    if (to_live_.contains(one.text)) return to_live_[one.text] == other.text;
    if (to_simulated_.contains(other.text) || one.text.size() != other.text.size()) return false;
    to_live_[one.text] = other.text;
    to_simulated_[other.text] = one.text;
    paired.push_back(one);
    return true;
  };
  if (std::equal(ours.begin(), ours.end(), theirs.begin(), theirs.end(), match)) return true;
  for (const Token& token : paired) Forget(token.text);
  return false;
}

std::string Renaming::ToLive(absl::string_view simulated) {
  std::string live;
  for (const Token& token : Tokens(simulated)) {
    if (const std::optional<int64_t> ms = TimeOf(token)) {
      live += lifecycle::api::ParseMicroTime(token.text)
                  ? lifecycle::api::FormatMicroTime(*ms + offset_ms_)
                  : lifecycle::api::FormatRfc3339(*ms + offset_ms_);
    } else if (token.kind == Token::Kind::kIdentifier) {
      const auto [pair, is_new] = to_live_.try_emplace(token.text, token.text);
      if (is_new) to_simulated_[token.text] = token.text;
      live += pair->second;
    } else {
      live += token.text;
    }
  }
  return live;
}

void Renaming::Forget(const std::string& simulated) {
  if (const auto pair = to_live_.extract(simulated)) to_simulated_.erase(pair.mapped());
}

void Renaming::Prune(absl::FunctionRef<bool(const std::string&)> is_in_use) {
  std::erase_if(to_live_, [&](const auto& pair) {
    if (pair.first == pair.second || is_in_use(pair.first)) return false;
    to_simulated_.erase(pair.second);
    return true;
  });
}

}  // namespace conformance

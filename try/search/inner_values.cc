#include "try/search/inner_values.h"

#include <algorithm>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/time/time.h"
#include "try/oracles/json.h"
#include "try/search/environment.h"
#include "try/state/text.h"

namespace try_ {
namespace {

using Candidates = std::set<std::string>;

void AddCandidate(absl::string_view value, Candidates& values) {
  value = absl::StripAsciiWhitespace(value);
  if (value.size() >= kRedactedBytesMin) values.emplace(value);
}

// Adds the strings between two `quote` characters, other than keys.
void AddQuotedValues(absl::string_view line, char quote, Candidates& values) {
  for (size_t start = line.find(quote); start != line.npos;) {
    size_t end = start + 1;
    for (; end < line.size(); ++end) {
      const bool is_escape = quote == '"' ? line[end] == '\\' : line.substr(end, 2) == "''";
      if (!is_escape && line[end] == quote) break;
      if (is_escape) ++end;
    }
    if (end >= line.size()) return;
    const std::string content(line.substr(start + 1, end - start - 1));
    start = line.find(quote, end + 1);
    if (absl::StartsWith(absl::StripLeadingAsciiWhitespace(line.substr(end + 1)), ":")) continue;
    if (quote == '"') {
      AddCandidate(ParseJson('"' + content + '"').value_or(content).get<std::string>(), values);
    } else {
      AddCandidate(absl::StrReplaceAll(content, {{"''", "'"}}), values);
    }
  }
}

// Adds the start of `rest` up to each character that ends a value in some format.
void AddLeadingValue(absl::string_view rest, Candidates& values) {
  constexpr size_t kBytesMax = 512;  // Keeps the work linear in the length of a line.
  rest = absl::StripLeadingAsciiWhitespace(rest);
  if (rest.empty() || rest[0] == '"' || rest[0] == '\'') return;
  if (rest.size() <= kBytesMax) AddCandidate(rest, values);
  rest = rest.substr(0, kBytesMax);
  for (const char terminator : absl::string_view(" \t#;:&,]}<@")) {
    const size_t end = terminator == '@' ? rest.rfind(terminator) : rest.find(terminator);
    if (end != rest.npos) AddCandidate(rest.substr(0, end), values);
  }
}

void AddUnquotedValues(absl::string_view line, Candidates& values) {
  // The value after the line's first key may have any length.
  for (const char* separators : {":=", " \t"}) {
    const size_t at = line.find_first_of(separators);
    if (at != line.npos) AddCandidate(line.substr(at + 1), values);
  }
  for (size_t at = 1; at < line.size(); ++at) {
    const absl::string_view before = line.substr(0, at);
    if (absl::StrContains(":=>[,", before.back()) || before == "-" || absl::EndsWith(before, "://"))
      AddLeadingValue(line.substr(at), values);
  }
}

// Adds the text that `value` encodes in base64, if there is one.
void AddBase64Text(const std::string& value, Candidates& values) {
  const auto is_binary = [](char c) { return absl::ascii_iscntrl(c) && !absl::ascii_isspace(c); };
  std::string decoded;
  if (absl::Base64Unescape(value, &decoded) && absl::c_none_of(decoded, is_binary))
    AddCandidate(decoded, values);
}

// Adds the values of `text`. Those that are quoted or encoded may be documents again, and go to
// `nested`.
void SplitDocument(const std::string& text, Candidates& values, Candidates& nested) {
  Candidates unquoted = {text};
  for (const absl::string_view line : absl::StrSplit(text, '\n')) {
    for (const char quote : {'"', '\''}) AddQuotedValues(line, quote, nested);
    AddUnquotedValues(absl::StripAsciiWhitespace(line), unquoted);
  }
  for (const std::string& value : unquoted) {
    AddBase64Text(value, nested);
    AddCandidate(value, values);
    AddCandidate(PercentDecoded(value), values);
    AddCandidate(absl::StrReplaceAll(value, {{"&amp;", "&"}, {"&lt;", "<"}, {"&gt;", ">"}}),
                 values);
  }
}

}  // namespace

std::set<std::string> InnerValuesOf(const std::string& text) {
  constexpr int kDepthMax = 5;
  Candidates values, documents = {text};
  for (int depth = 0; depth < kDepthMax; ++depth) {
    for (const std::string& one : std::exchange(documents, {}))
      SplitDocument(one, values, documents);
  }
  values.erase(text);
  std::erase_if(values, [](const std::string& value) {
    absl::Time time;
    return absl::ParseTime(absl::RFC3339_full, value, &time, nullptr);
  });
  return values;
}

}  // namespace try_

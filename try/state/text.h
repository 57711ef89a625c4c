// Finds UUIDs, names and other tokens in text of unknown format.

#ifndef TRY_STATE_TEXT_H_
#define TRY_STATE_TEXT_H_

#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace try_ {

using Replacement = absl::FunctionRef<std::string(const std::string& match)>;

// These return `text` with each UUID, PEM block or token replaced. A token is a maximal sequence of
// characters other than `separators`.
std::string WithUids(absl::string_view text, Replacement replacement);
std::string WithPemBlocks(std::string text, Replacement replacement);
std::string WithTokens(absl::string_view text, const char* separators, Replacement replacement);

// Like std::string::find, but much faster in the text of an object.
size_t Find(absl::string_view text, absl::string_view part, size_t from = 0);
inline bool Contains(absl::string_view text, absl::string_view part) {
  return Find(text, part) != std::string::npos;
}

// Replaces the occurrences of `word` that are not adjacent to a letter or digit.
std::string WithWord(const std::string& text, const std::string& word,
                     const std::string& replacement);

// Returns whether `text` has such an occurrence. `word` must not be empty.
bool HasWord(const std::string& text, const std::string& word);

// Replaces each %XX with its byte.
std::string PercentDecoded(const std::string& text);

// Returns an IP address as it appears in a Pod's DNS name: 10-1-2-3.
std::string Dashed(std::string address);

// Returns the maximal sequences of letters and digits, and the other characters one by one.
std::vector<std::string> TokensOf(absl::string_view text);

// The same without their order.
std::multiset<std::string> WordsIn(absl::string_view text);

// Returns whether all of `text` matches `pattern`, in which "*" matches any text.
bool MatchesGlob(absl::string_view pattern, absl::string_view text);

bool IsOneOf(absl::string_view text, std::initializer_list<absl::string_view> words);

}  // namespace try_

#endif  // TRY_STATE_TEXT_H_

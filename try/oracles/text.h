// Recognizes timestamps, UUIDs, names and other tokens in text of unknown format.

#ifndef TRY_ORACLES_TEXT_H_
#define TRY_ORACLES_TEXT_H_

#include <initializer_list>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"

namespace try_ {

using Replacement = absl::FunctionRef<std::string(const std::string& match)>;
using Words = std::initializer_list<absl::string_view>;

inline constexpr char kTime[] = "<time>";

// Returns `text` with RFC 3339, Go, SQL and Unix timestamps replaced by kTime.
std::string WithoutTimes(absl::string_view text);

// These return `text` with each UUID, PEM block or token replaced. A token is a maximal sequence of
// letters, digits and characters of `punctuation`.
std::string WithUids(absl::string_view text, Replacement replacement);
std::string WithPemBlocks(std::string text, Replacement replacement);
std::string WithTokens(absl::string_view text, absl::string_view punctuation,
                       Replacement replacement);

// Replaces the occurrences of `word` that are not adjacent to a letter or digit.
std::string WithWord(const std::string& text, const std::string& word,
                     const std::string& replacement);

// Returns `text` without the tokens that might be random, as a sort key.
std::string Outline(absl::string_view text);

// Returns the lines of `text` that `other` lacks, counting repetitions.
std::vector<std::string> LinesOnlyIn(const std::string& text, const std::string& other);

// Returns whether all of `text` matches `pattern`, in which "*" matches any text.
bool MatchesGlob(absl::string_view pattern, absl::string_view text);

bool IsNumber(absl::string_view text);  // One or more decimal digits.
bool HasDigit(absl::string_view text);
bool IsOneOf(absl::string_view text, Words words);
// Returns whether a camelCase or punctuated `name` has one of the lowercase `words`.
bool HasWord(absl::string_view name, Words words);

}  // namespace try_

#endif  // TRY_ORACLES_TEXT_H_

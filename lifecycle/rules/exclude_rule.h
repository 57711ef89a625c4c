// Validates the patterns in spec.policy.exclude.
//
// A pattern is a shell-style glob over qualified object names, with `*`, `?`, `[...]` and backslash
// escapes. Invalid patterns are refused before they reach a Job. Treating one as "excludes nothing"
// could let an Apply drop an object that the user meant to keep.
//
// See: refuse-an-invalid-exclude.

#ifndef LIFECYCLE_RULES_EXCLUDE_RULE_H_
#define LIFECYCLE_RULES_EXCLUDE_RULE_H_

#include "absl/strings/string_view.h"

namespace lifecycle::rules {

// Returns false if `pattern` is empty, contains a space or control character, or has an
// unterminated bracket or escape.
constexpr bool IsExcludePattern(absl::string_view pattern) {
  if (pattern.empty()) return false;
  bool in_class = false;
  bool class_is_empty = false;
  for (size_t i = 0; i < pattern.size(); ++i) {
    const char c = pattern[i];
    // Names contain no spaces or control characters. Non-ASCII bytes are allowed.
    const auto byte = static_cast<unsigned char>(c);
    if (byte <= ' ' || byte == 0x7F) return false;
    if (c == '\\' && ++i == pattern.size()) return false;
    if (c == '[' && !in_class) {
      in_class = class_is_empty = true;
    } else if (c == ']' && in_class && !class_is_empty) {
      in_class = false;
    } else {
      class_is_empty = false;
    }
  }
  return !in_class;
}

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_EXCLUDE_RULE_H_

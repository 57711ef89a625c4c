// The user's exemptions from the comparison: the setting `ignore`.

#ifndef TRY_ORACLES_IGNORE_H_
#define TRY_ORACLES_IGNORE_H_

#include <string>

#include "absl/status/statusor.h"
#include "try/oracles/difference.h"

namespace try_ {

struct IgnoreRule {
  // A kind in any case, optionally with /NAME or /NAMESPACE/NAME. "external" is the dependency's
  // state; "*" matches any text.
  std::string kind;
  // A path as reports print it, including the fields within it. "*" matches any text and "[]" any
  // list item. A path of only "*" also covers the objects' existence and identity.
  std::string path;
};

// Parses KIND:PATH. Returns InvalidArgument if a part is missing.
absl::StatusOr<IgnoreRule> ParseIgnoreRule(const std::string& text);

// Invariants and failures of the controller's process are never ignored.
bool Ignores(const IgnoreRule& rule, const Difference& difference);

}  // namespace try_

#endif  // TRY_ORACLES_IGNORE_H_

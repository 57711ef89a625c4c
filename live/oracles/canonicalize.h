// Canonicalizes Kubernetes objects so that they can be compared across runs.
//
// Even with a correct controller, two runs differ in timestamps, server-assigned fields and values
// that depend on the number of writes. These functions remove such differences.

#ifndef LIVE_ORACLES_CANONICALIZE_H_
#define LIVE_ORACLES_CANONICALIZE_H_

#include <set>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "live/oracles/json.h"

namespace live {

// Returns `text` with RFC 3339 and Unix timestamps replaced by "<time>".
std::string WithoutTimes(absl::string_view text);

// Returns `text` with each UUID replaced by the result of `replacement`.
std::string WithUids(absl::string_view text,
                     absl::FunctionRef<std::string(const std::string& uid)> replacement);

// Returns the key that identifies a list item (its name, type, port or similar), or "" if it has
// none.
std::string NameOfItem(const Json& item);

// Removes server-assigned fields, replaces timestamps and PEM data by placeholders, reduces
// observedGeneration to "current" or "outdated", and sorts finalizers and lists of keyed items.
void Canonicalize(Json& object);

// Replaces the values at these paths, such as "data.password", by "<random>".
void MaskFields(const std::set<std::string>& fields, Json& object);

}  // namespace live

#endif  // LIVE_ORACLES_CANONICALIZE_H_

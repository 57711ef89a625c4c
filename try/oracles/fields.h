// Flattens JSON into comparable fields, and replaces random values by symbols.
//
// A path looks like "spec.containers[main].image". List items without a unique name are sorted and
// numbered, as in "spec.rules[#0]". A list of scalars is one field with a sorted line per item. The
// original order of a list is a separate field, whose path ends with kOrder.

#ifndef TRY_ORACLES_FIELDS_H_
#define TRY_ORACLES_FIELDS_H_

#include <cstdint>
#include <map>
#include <set>
#include <string>

#include "try/oracles/json.h"
#include "try/oracles/mask.h"

namespace try_ {

inline constexpr char kRandom[] = "<random>";
inline constexpr char kOrder[] = "[#order]";

struct Value {
  enum class Type : uint8_t { kString, kLiteral, kList };
  std::string text;
  Type type = Type::kString;
  friend bool operator==(const Value&, const Value&) = default;
};
using Fields = std::map<std::string, Value>;  // By path.

struct Content {
  Fields fields;
  // By generic path: the actual values that kRandom stands for in `fields`.
  std::map<std::string, std::set<std::string>> symbols;
};

// UUIDs and PEM blocks are always random. Nulls and empty lists equal absent fields.
Content Flatten(const Json& value, const ObjectMask& mask);

// Returns `path` without item numbers: "spec.rules[].host".
std::string GenericPath(const std::string& path);

// Returns the last field name in `path`. For a label or annotation, that excludes its domain.
std::string LastName(const std::string& path);

// Returns whether `path` is `parent` or lies within it.
bool IsWithin(const std::string& path, const std::string& parent);

}  // namespace try_

#endif  // TRY_ORACLES_FIELDS_H_

// Replaces the parts of an object that vary without any fault by symbols. learn.h finds them.
// try/sandbox/sandbox.proto defines the paths of fields.

#ifndef TRY_STATE_MASK_H_
#define TRY_STATE_MASK_H_

#include <compare>
#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "try/sandbox/run.h"
#include "try/state/pattern.h"
#include "try/state/subject.h"
#include "try/state/text.h"

namespace try_ {

inline constexpr char kRandom[] = "<random>", kTime[] = "<time>", kOrderField[] = "[#order]";

struct Value {
  std::string text;
  protocol::Facts::Field::Type type = protocol::Facts::Field::STRING;
  std::string unsorted = {};  // The text of a list in its stored order, for reports.

  bool operator==(const Value& other) const { return std::is_eq(*this <=> other); }
  std::strong_ordering operator<=>(const Value& other) const {
    return std::tie(text, type) <=> std::tie(other.text, other.type);
  }
};
using Fields = std::map<std::string, Value>;  // By path.

struct Content {
  Fields fields;
  // By generic path: the fresh values that kRandom stands for, and the parts that depend on a
  // resourceVersion.
  std::map<std::string, Texts> symbols, versions;
  // By generic path: the Unix times in milliseconds that kTime or kRandom stands for.
  std::map<std::string, std::set<int64_t>> times;
};

// Paths are generic.
struct ObjectMask {
  std::map<std::string, Patterns> lines;  // By path.
  Patterns keys;                          // Of maps and list items.
  Texts periodic;                         // Paths that are not compared.
};

struct Mask {
  std::map<std::string, Patterns> names;  // By kind.
  std::map<Subject, ObjectMask> objects;  // By family; see Object::family.
  Patterns commands;
  std::set<Subject> periodic_objects;  // Globs; see Covers. These objects are not compared.
  std::set<Subject> lasting_objects;   // Exempt from `periodic_objects`.
};

// `rename` is applied first. UUIDs and PEM blocks are always fresh values. Items without a constant
// key are numbered by their content, and a list of scalars is sorted.
Content Masked(const protocol::Facts& facts, Replacement rename, const ObjectMask& mask);

// Replaces each of the sandbox's `times` by kTime.
std::string WithoutTimes(const std::string& text,
                         const google::protobuf::RepeatedPtrField<std::string>& times);

inline constexpr char kKeySeparators[] = ".[]";

// Returns `path` without item numbers: "spec.rules[].host".
std::string GenericPath(std::string path);

// Returns whether `path` is `parent` or lies within it.
bool IsWithin(const std::string& path, const std::string& parent);

// Returns the paths whose values differ. A list's order counts only if its items are equal.
std::vector<std::string> ChangedPaths(const Fields& one, const Fields& other);

}  // namespace try_

#endif  // TRY_STATE_MASK_H_

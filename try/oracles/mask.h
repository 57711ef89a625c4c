// Describes the names and values that vary without any fault. learn.h derives it from the reference
// runs, and SnapshotStore applies it.

#ifndef TRY_ORACLES_MASK_H_
#define TRY_ORACLES_MASK_H_

#include <compare>
#include <cstddef>
#include <map>
#include <set>
#include <string>

namespace try_ {

// A name or line with a random, nonempty middle part.
struct Pattern {
  std::string prefix = {}, suffix = {};
  friend auto operator<=>(const Pattern&, const Pattern&) = default;
};

// Returns the common prefix and suffix of two different texts, shortened to whole words.
Pattern PatternOf(const std::string& one, const std::string& other);

// Returns the middle part of `text`, or "" if it does not match.
std::string MiddleOf(const Pattern& pattern, const std::string& text);

struct Patterns {
  std::set<Pattern> random;
  std::set<std::string> constants;  // Exempt, because the reference runs agree on them.
  friend bool operator==(const Patterns&, const Patterns&) = default;
};

// Identifiers that an external system or the controller assigns, such as "net-5f2a9c" or "net-0".
struct Identifiers {
  std::map<std::string, std::set<size_t>> random;  // Prefix to the lengths of whole identifiers.
  std::set<std::string> constants;                 // Exempt from `random`.
  std::set<std::string> counted;                   // Prefixes that a sequence number follows.
};

// Returns the leading letters of `token` and the "-" or "_" after them, or "" if there are none.
std::string IdPrefix(const std::string& token);

// Paths are generic; see GenericPath in fields.h.
struct ObjectMask {
  std::map<std::string, Patterns> lines;  // By path.
  Identifiers ids;
  std::set<std::string> periodic;  // Paths whose values are not compared.
};

struct Mask {
  std::map<std::string, Patterns> names;      // By kind.
  std::map<std::string, ObjectMask> objects;  // By family; see Object::family.
  std::set<std::string> periodic_objects;     // Globs of titles. These objects are not compared.
  std::set<std::string> lasting_objects;      // Titles that are exempt from `periodic_objects`.
};

}  // namespace try_

#endif  // TRY_ORACLES_MASK_H_

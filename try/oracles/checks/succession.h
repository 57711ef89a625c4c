// The relation "this object succeeds that one". A repair may give a replacement another number or
// another generated name, but it keeps the kind, the owner and the stem of the name.
// See: "Recovery" in docs/internals/try-oracles.md
#ifndef TRY_ORACLES_CHECKS_SUCCESSION_H_
#define TRY_ORACLES_CHECKS_SUCCESSION_H_

#include <map>
#include <optional>
#include <string>

#include "try/state/snapshot.h"

namespace try_ {

// Equal for objects that can succeed each other. Both names are without their numbers.
struct Lineage {
  Subject name = {}, owner = {};
  friend auto operator<=>(const Lineage&, const Lineage&) = default;
};

// Returns the lineage of an object whose owner, if it has one, still exists.
Lineage LineageOf(const Object& object);

// Returns whether two objects have the same content, apart from their metadata, their status and
// the words of their names. Objects without content never do.
bool HaveSameContent(const Object& one, const Object& other);

// Returns whether two texts differ at most where each has the name of its object, or a word of that
// name, as "id=2" of db-2 and "id=3" of db-3 do. The names are those of Object::family.
bool DifferOnlyInNames(const std::string& text, const std::string& name,
                       const std::string& other_text, const std::string& other_name);

// Returns whether two Pods have the same content, or else the same images, and specs that differ
// at most in their nodes and as DifferOnlyInNames permits.
bool HaveSameTemplate(const Object& pod, const Object& other);

// Pairs the objects that only `expected` has with those that only `found` has, one to one.
class Succession {
 public:
  struct Partner {
    Subject object;
    bool is_certain;  // Otherwise the names are unrelated, and only the contents are the same.
  };

  Succession(const Snapshot& expected, const Snapshot& found);

  // Returns the successor of a missing object or the predecessor of an extra one, if it has any.
  std::optional<Partner> PartnerOf(const Subject& object) const;

 private:
  std::map<Subject, Partner> partners_;
};

}  // namespace try_

#endif  // TRY_ORACLES_CHECKS_SUCCESSION_H_

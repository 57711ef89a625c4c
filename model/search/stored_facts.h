// Reduces the stored objects to facts that do not depend on when and how a run got there.
//
// See: docs/internals/design.md#lost-writes.

#ifndef MODEL_SEARCH_STORED_FACTS_H_
#define MODEL_SEARCH_STORED_FACTS_H_

#include <compare>
#include <set>
#include <string>

#include "lifecycle/api/kind.h"
#include "sim/state/world.h"

namespace model {

// An object or one of its fields. Objects whose names differ only in generated parts are one.
struct FactPlace {
  std::string object;  // "migration/a", "migration-plan/ptah-mplan-*".
  std::string path;    // "status.conditions[Ready].status". Empty for the whole object.
  friend auto operator<=>(const FactPlace&, const FactPlace&) = default;
};

struct StoredFact {
  enum class Kind {
    kExists,
    kHasValue,    // Times and generated names are masked in `value`.
    kHasCount,    // `value` is the length of a list, or the number of objects or keys of this name.
    kSharesName,  // `place` and `other` contain the same generated name, digest or UID.
  };
  Kind kind = Kind::kExists;
  FactPlace place;
  std::string value = {};
  FactPlace other = {};
  friend auto operator<=>(const StoredFact&, const StoredFact&) = default;
};

// Returns the facts of all objects except the Jobs that have a TTL, and their Pods. Of a time or a
// count that is only shown, just the presence counts. The reason and message of a condition tell
// how its status came about, so they are left out. So is a ReconciliationFailed that is False.
std::set<StoredFact> FactsOfStore(const sim::World& world);

// Replaces each time and generated name with "*".
std::string MaskedText(const std::string& text);

// Returns FactPlace::object for the object with this key.
std::string MaskedName(const lifecycle::api::Key& key);

}  // namespace model

#endif  // MODEL_SEARCH_STORED_FACTS_H_

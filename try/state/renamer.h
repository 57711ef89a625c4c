// Replaces the generated names, UIDs and IP addresses in a snapshot by symbols.
//
// A name generated from "a-" becomes "a-*", and a second one "a-*2". The numbers follow from the
// objects' content and references, so that equivalent objects match across runs. A UID becomes the
// object's title in angle brackets.

#ifndef TRY_STATE_RENAMER_H_
#define TRY_STATE_RENAMER_H_

#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "try/state/mask.h"
#include "try/state/subject.h"

namespace try_ {

// One version of an object, independent of the snapshots that contain it.
struct StoredObject {
  std::string digest;
  protocol::Facts facts;  // Its `generated` also covers the mask's names.
  std::string text;       // All paths and values.
  Texts uids;             // The UUIDs in `text`.
};

// Returns the object's own kind, namespace and name, without any symbols.
inline Subject StoredNameOf(const protocol::Facts& facts) {
  return ObjectNamed(facts.kind(), facts.namespace_(), facts.name());
}

using Renames = std::vector<std::pair<std::string, std::string>>;  // Word and symbol, in order.

std::string Renamed(std::string text, const Renames& renames);
Subject Renamed(const Subject& object, const Renames& renames);

// The symbols of generated names, without numbers, by the UID and the name of their objects.
using SymbolsByObject = std::map<std::pair<std::string, std::string>, std::string>;

class Renamer {
 public:
  using FieldsOf = absl::FunctionRef<const Fields&(const StoredObject&, const Renames&)>;

  // `earlier` names the owners that their dependents have outlived. An owner reference has a UID,
  // so an object of another history with the same name has no effect.
  Renamer(const std::vector<const StoredObject*>& objects, FieldsOf fields_of,
          const SymbolsByObject& earlier);

  // Those of this snapshot's own objects.
  const SymbolsByObject& generated() const { return generated_; }

  // Returns the canonical name of the snapshot's object with this UID, if there is one.
  std::optional<Subject> SubjectOf(const std::string& uid) const;

  // Returns the renames that apply to a text with these UUIDs.
  Renames For(const std::string& text, const Texts& uids) const;

 private:
  Renames renames_;
  SymbolsByObject generated_;
  std::map<std::string, Subject> subjects_;  // By UID.
};

}  // namespace try_

#endif  // TRY_STATE_RENAMER_H_

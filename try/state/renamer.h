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

class Renamer {
 public:
  using FieldsOf = absl::FunctionRef<const Fields&(const StoredObject&, const Renames&)>;

  // `known` maps the generated names of earlier snapshots to their symbols without numbers, for
  // objects that outlive their owner. This snapshot's names are added to it.
  Renamer(const std::vector<const StoredObject*>& objects, FieldsOf fields_of,
          std::map<std::string, std::string>& known);

  // Returns the canonical name of the snapshot's object with this UID, if there is one.
  std::optional<Subject> SubjectOf(const std::string& uid) const;

  // Returns the renames that apply to a text with these UUIDs.
  Renames For(const std::string& text, const Texts& uids) const;

 private:
  Renames renames_;
  std::map<std::string, Subject> subjects_;  // By UID.
};

}  // namespace try_

#endif  // TRY_STATE_RENAMER_H_

// Replaces the generated names, UIDs and IP addresses in a snapshot by symbols.
//
// A name generated from "a-" becomes "a-*", and a second one "a-*2". The numbers follow from the
// objects' content and references, so that equivalent objects match across runs. A UID becomes the
// object's title in angle brackets.

#ifndef TRY_ORACLES_RENAMER_H_
#define TRY_ORACLES_RENAMER_H_

#include <map>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "try/oracles/json.h"
#include "try/oracles/mask.h"

namespace try_ {

// Returns "Task default/a", or "Node a" if there is no namespace.
std::string Title(const std::string& kind, const std::string& name_space, const std::string& name);

// Turns "Job default/a-*3" into "Job default/a-*".
std::string FamilyOf(const std::string& title);

// One version of an object, independent of the snapshots that contain it.
struct StoredObject {
  std::string kind, name_space, name, uid;
  std::string generated;  // The name with "*" for its random part; empty if it has none.
  std::string owner_uid, owner_name;  // Of the first owner.
  std::string ip;                     // Pod IP or cluster IP.
  std::string labels;
  std::string pod_template;    // Including its timestamps; empty if there is none.
  bool is_history = false;     // A revision of a built-in workload that is not compared.
  std::string text;            // JSON after Canonicalize.
  std::set<std::string> uids;  // The UUIDs in `text`.
};

StoredObject ToStoredObject(Json object, const Mask& mask);

// Returns `name` with "*" for the part that `mask` knows to be random, or "" if there is none.
std::string GeneratedName(const std::string& kind, const std::string& name, const Mask& mask);

class Renamer {
 public:
  using Renames = std::vector<std::pair<std::string, std::string>>;  // Value and symbol.

  // `known` maps the generated names of earlier snapshots to their symbols without numbers, for
  // objects that outlive their owner. This snapshot's names are added to it.
  Renamer(const std::vector<const StoredObject*>& objects,
          std::map<std::string, std::string>& known);

  // Returns the title of an object in the snapshot, or "" if no object has the UID.
  std::string TitleOf(const std::string& uid) const;

  std::string Apply(std::string text) const;

  // Returns a string that, together with `object.text`, determines Apply(object.text).
  std::string ContextOf(const StoredObject& object) const;

 private:
  Renames renames_;
  std::map<std::string, std::string> titles_;  // By UID.
};

}  // namespace try_

#endif  // TRY_ORACLES_RENAMER_H_

// Treats the parts of the external state as objects.
//
// A stub's format is unknown, so each member of a map and each item of a list is an *entry*. The
// state {"vms": {"a": {"size": 2}}, "zones": ["x"]} has the entries vms, vms.a, vms.a.size, zones
// and zones[x].
#ifndef TRY_STATE_ENTRIES_H_
#define TRY_STATE_ENTRIES_H_

#include <string>

#include "try/state/snapshot.h"

namespace try_ {

// Returns the paths of all entries. A repeated item of a list has a suffix: "zones[x (2)]".
Texts EntriesIn(const Snapshot& state);

// Returns the entry that directly contains `path`, or "".
std::string ParentEntryOf(const std::string& path);

// Returns the entries that `state` has and `other` lacks. An item of a list counts only if its list
// is longer than in `other`; otherwise it has merely changed. Likewise, a field of a numbered item
// counts only if more items have it.
Texts EntriesOnlyIn(const Snapshot& state, const Snapshot& other);

// Returns the entries by which a person would name `entries`. That is vms.a for vms, vms.a and
// vms.a.size: the outermost entry with a plain value of its own.
Texts RecordsAmong(const Texts& entries);

// Returns a text that is equal for entries whose paths differ only in words with a digit.
std::string FamilyOfEntry(const std::string& path);

// Returns the innermost entry on `path` whose key says nothing, because it is random or a mere
// position. Returns "" if there is none.
std::string AnonymousEntryOf(const std::string& path);

// Returns the name that such an entry gives itself, or "". It is the value of its field with the
// shortest key that ends in "name".
std::string OwnNameOf(const std::string& entry, const Snapshot& state);

// Returns a title such as "external entry app/cloud.json.vms.a". For an anonymous entry it is
// `external entry "a" of app/cloud.json.vms`, with the OwnNameOf it if that is not empty. A
// part of such an entry is `field size of external entry "a" of app/cloud.json.vms`.
std::string TitleOfEntry(const std::string& path, const std::string& own_name);

}  // namespace try_

#endif  // TRY_STATE_ENTRIES_H_

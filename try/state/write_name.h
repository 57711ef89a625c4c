// Names a write by its effect, as in "Task sets `job`". It omits messages, renewed times and
// generated values, so a write has the same name in every run.
// See: docs/try/table.md#the-name-of-a-write

#ifndef TRY_STATE_WRITE_NAME_H_
#define TRY_STATE_WRITE_NAME_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "try/sandbox/run.h"
#include "try/state/snapshot.h"

namespace try_ {

using protocol::WriteName;
using FieldChange = WriteName::Change;

// The two versions of a written object. Either may be null.
struct WrittenObject {
  const Object* before = nullptr;
  const Object* after = nullptr;
};
WrittenObject ObjectWrittenBy(const RunRecord& run, size_t index, SnapshotStore& snapshots);

// Returns whether the write is an update, a patch or an apply that creates nothing.
bool IsUpdate(const WriteRecord& write);

struct FieldChanges {
  std::vector<FieldChange> named = {};  // Those that say the most, sorted.
  std::vector<FieldChange> others = {};
};

// The named changes are the first of these that the update has:
//
//  1. the outermost fields that appear or disappear;
//  2. the conditions, and the words at the top of a status, that change;
//  3. the other fields that change;
//  4. lists without keys, reasons, `observedGeneration`, and times that appear or disappear.
FieldChanges ChangesBetween(const Object& before, const Object& after);

// The same for the write with this index. There are none unless it is an update.
FieldChanges ChangesBy(const RunRecord& run, size_t index, SnapshotStore& snapshots);

// Returns the write's name, without its function and its repetition.
WriteName NameOf(const RunRecord& run, size_t index, SnapshotStore& snapshots);

// Returns "sets `a` and `b`, and clears `c`". It counts the rest of a long list.
std::string TextOf(const WriteName& name);

// Returns "sets", "clears" or "changes".
std::string VerbOf(const FieldChange& change);

// Returns "`job`", or "`phase` to `Done`".
std::string FieldTextOf(const FieldChange& change);

// Returns whether a value is a word, such as that of an enumeration.
bool IsWord(const Value& value);

// Encloses a text in backquotes, and replaces its own.
std::string Backquoted(const std::string& text);

// Returns "a", "a and b" or "a, b and c".
std::string Enumerated(const std::vector<std::string>& items);

// The same for clauses, with a comma before the "and".
std::string EnumeratedClauses(const std::vector<std::string>& clauses);

}  // namespace try_

#endif  // TRY_STATE_WRITE_NAME_H_

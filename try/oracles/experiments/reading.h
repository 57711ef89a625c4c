// Reads a field as a counter or a log, and follows it through the writes of a run.

#ifndef TRY_ORACLES_EXPERIMENTS_READING_H_
#define TRY_ORACLES_EXPERIMENTS_READING_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "try/state/snapshot.h"

namespace try_ {

// A decimal number in a field.
struct Counter {
  std::string path;
  std::string label;  // The text before it, from the last word on: "version=". Empty at the start.
};

// Returns the counter at `path` if the objects differ there in exactly one number, or if `found`
// has a plain number and `expected` nothing.
std::optional<Counter> CounterIn(const Object& expected, const Object& found,
                                 const std::string& path);

std::optional<int64_t> NumberIn(const Object& object, const Counter& counter);

// Returns the object's fields without the counter's digits.
Fields FieldsWithout(const Object& object, const Counter& counter);

// Returns the items of the list at `path`; none if that is no list.
using Entries = std::multiset<std::string>;
Entries EntriesIn(const Object& object, const std::string& path);

// Returns the entries of `all` that exceed those of `some`.
Entries Without(const Entries& all, const Entries& some);

// A write by the controller that changes an object.
struct Update {
  const Object* before;  // Null if it creates the object.
  const Object* after;
  const Snapshot* state;  // After it.
  size_t write;           // Its index.
};

// Returns the updates of `subject` up to the end of `step`, in order.
std::vector<Update> UpdatesOf(const Subject& subject, const RunRecord& run, int64_t step,
                              SnapshotStore& snapshots);

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_READING_H_

// Finds the objects and fields that remain after the user has deleted a custom resource, and that a
// run lacks in which the controller never sees that resource.
//
// Another resource that remains may have traces of its own earlier steps. A leftover must then also
// exist in a direct creation of all resources, one step earlier.
//
// All leftovers are one warning. The gravest gives its title: a setting such as a taint, then a
// workload, another object, a label, a status and an annotation.

#ifndef TRY_ORACLES_EXPERIMENTS_LEFTOVERS_H_
#define TRY_ORACLES_EXPERIMENTS_LEFTOVERS_H_

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "try/oracles/experiments/permitted.h"

namespace try_ {

// A field, or an item of a list without keys. The position of such an item means nothing.
struct ObjectPart {
  std::string path;  // Of the field or the list.
  std::string value;
  bool is_item = false;
  friend auto operator<=>(const ObjectPart&, const ObjectPart&) = default;
};

// The leftovers of one step.
struct Leftovers {
  int64_t first = 0, last = 0;     // That step, and the last one before the user asks for new work.
  std::set<Subject> objects = {};  // Families. They include those that only follow a leftover.
  Texts entries = {};              // Of the external state.
  std::map<Subject, std::set<ObjectPart>> parts = {};

  // Returns whether a difference only says that `found` lacks or removes some of these.
  bool Explain(const Difference& one, const Stage& expected, const Stage& found) const;
};

struct DeletionFindings {
  Differences differences;  // Of the kind kLeftover.
  std::vector<Leftovers> leftovers;
  std::vector<std::string> notes;        // The deletions that could not be judged.
  std::optional<int64_t> first_omitted;  // The first step beyond the limit.
};

// Executes other runs for at most `steps_max` steps. `usual` is the reference run, with the
// restarts that its steps need.
DeletionFindings ExamineDeletions(const RunRecord& usual, size_t steps_max,
                                  Alternatives& alternatives, SnapshotStore& snapshots);

// Returns a sort key for a kLeftover, which is lowest for the gravest.
int GravityOfLeftover(const Difference& one);

}  // namespace try_

#endif  // TRY_ORACLES_EXPERIMENTS_LEFTOVERS_H_

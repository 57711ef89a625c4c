// Finds the conditions that separate alternative recoveries, as a decision list: the first case
// whose condition holds applies.
//
// The search is greedy, so a list may be longer than necessary, but it is right for every sample.
//
// See: Rivest, "Learning decision lists" (1987).

#ifndef MODEL_TABLE_CONDITIONS_H_
#define MODEL_TABLE_CONDITIONS_H_

#include <set>
#include <utility>
#include <vector>

#include "model/table/phrases.h"

namespace model::table {

// The facts at a restart, and the number of one recovery that can follow.
struct Sample {
  Facts facts;
  int outcome = 0;
};

using Conjunction = std::vector<Literal>;

struct Case {
  std::vector<Conjunction> any_of;  // Empty in the last case, which covers the rest.
  bool overlaps = false;            // The condition also holds for samples of an earlier case.
  std::set<int> outcomes;       // Exactly those of its samples. Several if no fact separates them.
  std::vector<size_t> samples;  // Indices, ascending.
};

// Returns cases that partition `samples`; the last one has the first sample. If the samples are of
// both families, a conjunction that was seen in only one of them names it. Requires a sample.
std::vector<Case> Separate(const std::vector<Sample>& samples);

// Returns the first of `cases`, a result of Separate(), whose condition holds.
const Case& CaseOf(const std::vector<Case>& cases, const Facts& facts);

}  // namespace model::table

#endif  // MODEL_TABLE_CONDITIONS_H_

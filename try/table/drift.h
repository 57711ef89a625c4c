// Compares a checked-in table with the current one.

#ifndef TRY_TABLE_DRIFT_H_
#define TRY_TABLE_DRIFT_H_

#include <string>
#include <vector>

namespace try_ {

// The lines that only one of two tables has, in the order of a diff, after "was: " or "now: ".
// Blank lines, line ends and the padding of cells do not count, so that a formatter may touch the
// file.
using Drift = std::vector<std::string>;

// Both are Markdown. If `omits_sections`, the sections that only `old` has are not compared.
Drift DriftBetween(const std::string& old, const std::string& now, bool omits_sections);

// Returns the first lines, and how many follow.
std::string DriftText(const Drift& drift);

// Returns whether a file's content is empty or a table of `try`, which may then be replaced.
bool MayReplace(const std::string& content);

}  // namespace try_

#endif  // TRY_TABLE_DRIFT_H_

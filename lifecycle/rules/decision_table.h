// Test helper that checks a decision function against the table that specifies it.
//
// For every combination of inputs, it finds the first matching row and compares the function's
// result with that row's remaining cells. Expected values thus come from a specification instead of
// a second implementation. Unreachable rows and uncovered combinations also fail the test.

#ifndef LIFECYCLE_RULES_DECISION_TABLE_H_
#define LIFECYCLE_RULES_DECISION_TABLE_H_

#include <functional>
#include <string>
#include <vector>

namespace lifecycle::rules {

// The possible values of one input column, in any order.
using Domain = std::vector<std::string>;

// One combination of input values, in column order.
class Inputs {
 public:
  explicit Inputs(std::vector<std::string> values) : values_(std::move(values)) {}
  const std::string& operator[](size_t column) const { return values_[column]; }
  bool Yes(size_t column) const { return values_[column] == "yes"; }
  std::string ToString() const;

 private:
  std::vector<std::string> values_;
};

// Returns the domain {"yes", "no"}.
Domain YesNo();

// Checks `decide` against `table` and reports failures through GoogleTest. Each Markdown row has
// one cell per domain ("-" matches any value, "a/b" matches either), followed by the expected
// result. `decide` must return the result cells joined with "; ".
void ExpectFollowsTable(const std::string& table, const std::vector<Domain>& domains,
                        const std::function<std::string(const Inputs&)>& decide);

}  // namespace lifecycle::rules

#endif  // LIFECYCLE_RULES_DECISION_TABLE_H_

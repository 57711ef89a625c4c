// The catalogue of lifecycle rules and durable writes, with the families each applies to.
//
// The gate must cover every entry for each of its families, and each scenario names the entries
// that it targets. A sub-rule is listed if passes log it separately.
//
// See: docs/lifecycle/passes.md to docs/lifecycle/executor.md for the rules,
// docs/lifecycle/writes.md; each name is a heading.

#ifndef MODEL_SCENARIOS_RULES_H_
#define MODEL_SCENARIOS_RULES_H_

#include <vector>

#include "absl/strings/string_view.h"

namespace model {

struct Named {
  absl::string_view name;  // "adopt-the-job", "dispatch-mark".
  bool schema = false;
  bool migration = false;
  absl::string_view part_of = {};  // The parent rule; empty at the top level.

  bool IsFor(absl::string_view family) const {
    return family == absl::string_view("schema") ? schema : migration;
  }
};

// Return all entries, in documentation order.
const std::vector<Named>& Rules();
const std::vector<Named>& Writes();

// Returns the entry called `name`, or null.
const Named* FindIn(const std::vector<Named>& all, absl::string_view name);
// Returns the rule or the write of this name, or null.
const Named* FindNamed(absl::string_view name);

// Returns whether `name` is a direct or indirect sub-rule of `rule`.
bool IsPartOf(absl::string_view name, absl::string_view rule);

}  // namespace model

#endif  // MODEL_SCENARIOS_RULES_H_

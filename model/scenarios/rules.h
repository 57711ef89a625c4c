// The rules of a pass and the durable writes, by name, and which family each is for.
//
// What a run is to reach: every rule and every durable write, by passes of every family that it
// speaks of. A scenario names those that it is for. A part of a rule stands here where a pass's
// journal tells it apart.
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
  absl::string_view part_of = {};  // The rule that a part belongs to.

  bool IsFor(absl::string_view family) const {
    return family == absl::string_view("schema") ? schema : migration;
  }
};

// In the order in which docs/ explains them.
const std::vector<Named>& Rules();
const std::vector<Named>& Writes();

// Returns the one of this name, or null.
const Named* FindIn(const std::vector<Named>& all, absl::string_view name);
// Returns the rule or the write of this name, or null.
const Named* FindNamed(absl::string_view name);

// Whether `name` is a part of `rule`, or of one of its parts.
bool IsPartOf(absl::string_view name, absl::string_view rule);

}  // namespace model

#endif  // MODEL_SCENARIOS_RULES_H_

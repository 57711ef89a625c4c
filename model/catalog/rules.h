// The catalogue of lifecycle rules and durable writes, with the families each applies to.
//
// The gate must cover every entry for each of its families, and each scenario names the entries
// that it targets. A sub-rule is listed if passes log it separately.
//
// The site's catalogue of rules is generated from rules.cc.

#ifndef MODEL_CATALOG_RULES_H_
#define MODEL_CATALOG_RULES_H_

#include <span>
#include <vector>

#include "absl/strings/string_view.h"

namespace model {

struct Named {
  absl::string_view name;  // "adopt-the-job", "dispatch-mark".
  bool schema = true;      // Whether it applies to this family.
  bool migration = true;
  absl::string_view part_of = {};  // The parent rule; empty at the top level.
  absl::string_view definition;    // Must make sense alone, because reports print it.
  absl::string_view notes = {};    // Reasons and consequences that the code does not show.
  absl::string_view exempt = {};   // Why the gate need not reach it. Empty if it must.

  bool IsFor(absl::string_view family) const {
    return family == absl::string_view("schema") ? schema : migration;
  }
};

struct RuleTopic {
  absl::string_view title;
  std::span<const Named> rules;
};

std::span<const RuleTopic> RuleTopics();

// Return all entries, in the order of their declarations.
const std::vector<Named>& Rules();
const std::vector<Named>& Writes();

// Returns the entry called `name`, or null.
const Named* FindIn(const std::vector<Named>& all, absl::string_view name);

// Returns whether `name` is a direct or indirect sub-rule of `rule`.
bool IsPartOf(absl::string_view name, absl::string_view rule);

}  // namespace model

#endif  // MODEL_CATALOG_RULES_H_

// The named assumptions on which the gate's verdict depends.
// docs/gate/assumptions.md is generated from assumptions.cc.

#ifndef MODEL_CATALOG_ASSUMPTIONS_H_
#define MODEL_CATALOG_ASSUMPTIONS_H_

#include <span>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sim/state/assumption.h"

namespace model {

struct AssumptionInfo {
  sim::Assumption assumption;
  absl::string_view name;       // "clocks-agree".
  absl::string_view statement;  // One sentence.
  absl::string_view faults;     // The Scenario fields, in text format, that can break it.
  absl::string_view scenarios;  // Space-separated. Each has a violation without the assumption.
  absl::string_view checked;    // What the gate checks under the assumption.
  absl::string_view without;    // The consequence if it does not hold.
  absl::string_view why;        // Why the lifecycle cannot do without it.
  absl::string_view mitigation = {};  // How an administrator can make it hold.
  // Space-separated guarantees that fail without it. Those with an exemption need not be listed.
  absl::string_view protects = {};
};

// Returns all assumptions, in the order in which reports list them.
std::span<const AssumptionInfo> Assumptions();

const AssumptionInfo& InfoOf(sim::Assumption assumption);

// Errors: InvalidArgument that lists the valid names.
absl::StatusOr<const AssumptionInfo*> AssumptionByName(absl::string_view name);

}  // namespace model

#endif  // MODEL_CATALOG_ASSUMPTIONS_H_

// Design specifies the order of the nine dispatch steps.
//
// The controllers use the order named "current". Swapping two steps gives a deliberately wrong
// design; the property violation that the model checker then finds shows why the order matters.
//
// See: docs/lifecycle/dispatch.md#exchanging-two-steps, docs/internals/design.md#designs.

#ifndef LIFECYCLE_DISPATCH_DESIGN_H_
#define LIFECYCLE_DISPATCH_DESIGN_H_

#include <array>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace lifecycle::dispatch {

enum class Step {
  kAuthorize,
  kLease,
  kStage,
  kSnapshot,
  kConsume,
  kMark,
  kCreate,
  kConfirm,
  kRecord,
};
inline constexpr int kStepCount = 9;

// Returns the step's command-line name, such as "mark".
absl::string_view StepName(Step step);

struct Design {
  std::string name = "current";
  std::array<Step, kStepCount> order = {Step::kAuthorize, Step::kLease,   Step::kStage,
                                        Step::kSnapshot,  Step::kConsume, Step::kMark,
                                        Step::kCreate,    Step::kConfirm, Step::kRecord};
  friend bool operator==(const Design&, const Design&) = default;
};

// Returns the order in which the controllers dispatch.
Design CurrentDesign();

// Returns `design` with the two steps in `names` (such as "mark,create") swapped, and renamed to
// match. Errors: InvalidArgument unless `names` lists two different steps.
absl::StatusOr<Design> Exchanged(const Design& design, absl::string_view names);

// Parses a Design::name: "current" or "exchange STEP,STEP". Errors: InvalidArgument otherwise.
absl::StatusOr<Design> DesignByName(absl::string_view name);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_DESIGN_H_

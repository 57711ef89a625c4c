// The one table of failures that are forgiven, and why.
//
// The simulator keeps some assumptions by not offering a fault. For the others it does offer the
// fault, such as a forced deletion, so that everything else is checked after it. The harm that no
// operator can prevent then needs a row here. So does a known window of a design. A row
// covers one clause, and only for the operation that its cause has affected.
//
// The site's catalogue of exemptions is generated from the table.

#ifndef MODEL_GUARANTEES_EXEMPTIONS_H_
#define MODEL_GUARANTEES_EXEMPTIONS_H_

#include <span>
#include <variant>

#include "absl/strings/string_view.h"
#include "model/catalog/concessions.h"
#include "model/guarantees/facts.h"
#include "model/guarantees/observe.h"
#include "sim/state/assumption.h"

namespace model::guarantees {

// An operation for which a clause has failed.
struct Case {
  const Transition& step;
  const sim::OperationTruth& truth;  // After the step.
  const Operation& facts;
};

// A resource that has not recovered.
struct StuckResource {
  const sim::World& world;
  const ResourceView& view;
  const Recovery& facts;
};

// Exactly one of the two functions is set.
struct Cause {
  absl::string_view text;  // One sentence.
  bool (*explains)(const Case&) = nullptr;
  bool (*explains_hang)(const StuckResource&) = nullptr;
  // It follows from an earlier write, at which the window has been reported.
  bool is_consequence = false;
};

struct Exemption {
  // The row applies only while the assumption is in force, or in a design that has the window.
  std::variant<sim::Assumption, KnownWindow> ground;
  absl::string_view property;
  absl::string_view clause;
  Cause cause;
};

std::span<const Exemption> Exemptions();

// Returns the first row that covers the failure of this clause for `operation`, or null.
const Exemption* FindExemption(absl::string_view property, absl::string_view clause,
                               const Transition& step, const sim::OperationTruth& operation);

// Returns the first row under which `resource` need not recover, or null.
const Exemption* FindExemptionOfHang(const StuckResource& resource);

// Returns the name of the guarantee that the window violates, or an empty string.
absl::string_view GuaranteeBrokenBy(KnownWindow window);

}  // namespace model::guarantees

#endif  // MODEL_GUARANTEES_EXEMPTIONS_H_

// Another writer changes the resourceVersion that a write names.

#include <string>
#include <vector>

#include "try/faults/actions.h"

namespace try_ {
namespace {

std::vector<size_t> ConditionalWrites(const PlanInput& input) {
  std::vector<size_t> writes = FirstOwnWrites(input);
  std::erase_if(writes, [&](size_t i) { return !input.reference.writes[i].conditional(); });
  return writes;
}

Faults PlanConflicts(const PlanInput& input) {
  return AtEach(kConflict, BeforeWrite, OncePerKind(input, ConditionalWrites(input)), input);
}

std::string OmittedConflicts(const PlanInput& input) {
  return OmissionOfOncePerKind(input, ConditionalWrites(input));
}

}  // namespace

const FaultAction kConflict = {
    .name = "conflict",
    .family = Family::kApi,
    .description = "another writer touches the object just before $write",
    .plan = Each<PlanConflicts>,
    .why_unplanned = "no targeted write names a resourceVersion",
    .omission = OmittedConflicts,
    .fails_write = true,
};

}  // namespace try_

// Another actor deletes an object that the controller has just written.

#include <string>

#include "try/faults/actions.h"
#include "try/faults/pod_table.h"

namespace try_ {
namespace {

Faults PlanDeletedChildren(const PlanInput& input) {
  Faults faults =
      AtEach(kDeletedChild, AfterWrite, OncePerKind(input, WritesToChildren(input)), input);
  std::erase_if(faults, FollowsPodCreation);
  for (const Fault& fault : PlanPodFaults(kDeletedChild, input)) faults.push_back(fault);
  return faults;
}

std::string OmittedDeletedChildren(const PlanInput& input) {
  return OmissionOfOncePerKind(input, WritesToChildren(input));
}

}  // namespace

const FaultAction kDeletedChild = {
    .name = "deleted-child",
    .family = Family::kConcurrency,
    .description = "another actor deletes the object just after $write",
    .plan = Each<PlanDeletedChildren>,
    .why_unplanned = "the controller creates no lasting object",
    .omission = OmittedDeletedChildren,
    .edits_children = true,
};

}  // namespace try_

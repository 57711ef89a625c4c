// Another actor deletes an object that the controller has just written, or waits until the
// controller is idle.

#include <set>
#include <string>

#include "try/faults/actions.h"
#include "try/faults/pod_table.h"

namespace try_ {
namespace {

// A controller may be unable to go on without its data or its credentials.
Faults DeletionsWhileIdle(const PlanInput& input) {
  std::vector<size_t> creations = WritesToChildren(input);
  std::set<std::string> kinds = {"/PersistentVolumeClaim", "/Secret"};
  std::erase_if(creations, [&](size_t at) {
    return !kinds.insert(KindOf(input.reference.writes[at])).second;
  });
  Faults faults = AtEach(kDeletedChild, AfterWrite, creations, input);
  for (Fault& fault : faults) fault.set_at_convergence(true);
  return faults;
}

Faults PlanDeletedChildren(const PlanInput& input) {
  Faults faults =
      AtEach(kDeletedChild, AfterWrite, OncePerKind(input, WritesToChildren(input)), input);
  std::erase_if(faults, FollowsPodCreation);
  for (const Fault& fault : PlanPodFaults(kDeletedChild, input)) faults.push_back(fault);
  faults.append_range(DeletionsWhileIdle(input));
  return faults;
}

std::string DescribeDeletedChild(const Fault& fault) {
  return fault.at_convergence()
             ? "another actor deletes the object of $write once the controller is idle"
             : "another actor deletes the object just after $write";
}

std::string OmittedDeletedChildren(const PlanInput& input) {
  return OmissionOfOncePerKind(input, WritesToChildren(input));
}

}  // namespace

const FaultAction kDeletedChild = {
    .name = "deleted-child",
    .family = Family::kConcurrency,
    .describe = DescribeDeletedChild,
    .plan = Each<PlanDeletedChildren>,
    .why_unplanned = "the controller creates no lasting object",
    .omission = OmittedDeletedChildren,
    .edits_children = true,
};

}  // namespace try_

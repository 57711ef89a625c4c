// Another actor restores the fields that the controller has just changed.

#include <string>
#include <vector>

#include "try/faults/actions.h"

namespace try_ {
namespace {

std::vector<size_t> UpdatesOfChildren(const PlanInput& input) {
  SnapshotStore& snapshots = input.snapshots;
  std::vector<size_t> writes = WritesToChildren(input);
  std::erase_if(writes, [&](size_t i) {
    const WriteRecord& write = input.reference.writes[i];
    const Object* child = snapshots.Get(write.snapshot()).Find(snapshots.SubjectOf(write));
    return snapshots.Get(StateBefore(input.reference, i)).FindUid(child->uid) == nullptr;
  });
  return writes;
}

Faults PlanUndoneWrites(const PlanInput& input) {
  return AtEach(kUndoneWrite, AfterWrite, OncePerKind(input, UpdatesOfChildren(input)), input);
}

std::string OmittedUndoneWrites(const PlanInput& input) {
  return OmissionOfOncePerKind(input, UpdatesOfChildren(input));
}

}  // namespace

const FaultAction kUndoneWrite = {
    .name = "undone-write",
    .family = Family::kConcurrency,
    .description = "another actor at once undoes $write",
    .plan = Each<PlanUndoneWrites>,
    .why_unplanned = "the controller updates no lasting object of its own",
    .omission = OmittedUndoneWrites,
    .edits_children = true,
};

}  // namespace try_

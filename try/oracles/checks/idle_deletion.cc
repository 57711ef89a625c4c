#include "try/oracles/checks/idle_deletion.h"

#include <algorithm>

#include "try/faults/actions.h"
#include "try/oracles/checks/breakage.h"
#include "try/oracles/checks/edits.h"

namespace try_ {
namespace {

// Returns whether the controller changes anything but a status in the step.
bool WorksIn(int64_t step, const RunRecord& run) {
  return std::ranges::any_of(run.writes, [&](const WriteRecord& write) {
    return write.by() == WriteRecord::CONTROLLER && write.step() == step && write.changed() &&
           write.subresource() != "status" && !write.periodic() && !write.election();
  });
}

// Returns what the step changes in `reference`, apart from `child`, and what `run` still lacks.
Differences EffectsLackedIn(int64_t step, const Subject& child, const RunRecord& run,
                            const RunRecord& reference, SnapshotStore& snapshots) {
  if (WorksIn(step, run) || !WorksIn(step, reference)) return {};
  const Differences effects = CompareResults({reference, step}, {reference, step - 1}, snapshots);
  Differences lacked;
  for (const Difference& one : CompareResults({reference, step}, {run, step}, snapshots)) {
    if (FamilyOf(one.object) == child || FindAlike(effects, one) == nullptr) continue;
    lacked.push_back({.kind = CheckKind::kHeldUpStep,
                      .object = one.object,
                      .field = one.field,
                      .found = "the controller no longer changes anything",
                      .owner = one.owner,
                      .step = step,
                      .requirement = "A missing child does not keep a step from taking effect.",
                      .entry_name = one.entry_name});
  }
  return lacked;
}

}  // namespace

bool IsIdleDeletion(const RunRequest& request) {
  return request.faults.size() == 1 && request.faults[0].action() == kDeletedChild.name &&
         request.faults[0].at_convergence();
}

Differences CheckIdleDeletion(const RunRecord& run, const RunRecord& reference,
                              SnapshotStore& snapshots) {
  const auto deletion = std::ranges::find(run.writes, kOtherActor, &WriteRecord::actor);
  Differences all = NewPanicIn(run, reference, snapshots);
  if (all.empty()) all = LoopsIn(run, snapshots);
  if (deletion == run.writes.end()) return all;
  for (Difference& one : all) one.step = deletion->step();
  const Subject child = FamilyOf(snapshots.SubjectOf(*deletion));
  for (int64_t step = deletion->step() + 1;
       all.empty() && step <= reference.converged.back().step(); ++step)
    all = EffectsLackedIn(step, child, run, reference, snapshots);
  return all;
}

}  // namespace try_

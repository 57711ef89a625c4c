#include "try/search/cut.h"

#include <algorithm>
#include <set>
#include <utility>

#include "absl/algorithm/container.h"
#include "base/check.h"

namespace try_ {
namespace {

// Returns whether the fault is over at the first convergence point after it has fired. A step
// that meets a running controller aims at its memory, where the damage may show much later.
bool EndsAtConvergence(const PlannedRun& run) {
  const Fault& fault = run.request.fault;
  const bool precedes_start =
      fault.trigger().moment() == Trigger::START && fault.trigger().during().empty();
  return ActionOf(run).ends_at_convergence && (fault.steps() == 0 || precedes_start);
}

}  // namespace

int64_t StepOfRecovery(const RunRequest& request, SnapshotStore& snapshots) {
  const Fault& fault = request.fault;
  const int64_t step = std::max<int64_t>(snapshots.Get(request.snapshot).steps_done, StepOf(fault));
  return step + fault.steps();
}

void AllowCuts(SnapshotStore& snapshots, std::vector<PlannedRun>& runs) {
  std::set<std::pair<RunKind, int64_t>> has_whole_run;  // By kind and step.
  for (auto run = runs.rbegin(); run != runs.rend(); ++run) {
    const int64_t step = StepOfRecovery(run->request, snapshots);
    // What an old version leaves behind may matter only in a later step.
    const bool is_upgrade = !run->before.empty() && run->before[0].request.old_version;
    if (!EndsAtConvergence(*run) || is_upgrade) continue;
    const bool stays_whole = has_whole_run.emplace(KindOf(*run), step).second;
    if (!stays_whole) run->request.shortcuts = Shortcuts::kCut;
  }
}

bool HasRejoined(const RunRecord& run, const RunRecord& reference, SnapshotStore& snapshots) {
  if (run.end != RunRecord::End::kConverged || run.converged.empty()) return false;
  const protocol::Converged& end = run.converged.back();
  return absl::c_any_of(reference.converged, [&](const protocol::Converged& point) {
    if (point.step() != end.step()) return false;
    const Snapshot &usual = snapshots.Get(point.snapshot()), &own = snapshots.Get(end.snapshot());
    return own.key == usual.key && own.field_owners == usual.field_owners;
  });
}

}  // namespace try_

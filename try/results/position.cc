#include "try/results/position.h"

#include <string>

#include "absl/strings/str_cat.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

std::string RowOfCrash(const SearchView& search, const Segment& crash) {
  if (EndsConverged(crash)) {
    const int32_t step = crash.record->converged[crash.converged - 1].step();
    return step == 0 ? "while idle" : absl::StrCat("while idle after step ", step);
  }
  if (crash.record == search.reference.run) return search.reference.labels[crash.writes - 1];
  return LabelsOf(*crash.record, search.session.snapshots())[crash.writes - 1];
}

}  // namespace

void SetPosition(const SearchView& search, const History& before, const RunRequest& request,
                 reports::Check& check) {
  const RunRequest& first = before.empty() ? request : before[0].request;
  const bool is_restart = !request.has_fault();
  if (before.empty() && is_restart) return;
  check.set_fault("several faults");
  if (first.fault.has_background()) return check.set_write("at no particular write");
  if (first.has_fault()) {
    const std::string write = LabelOf(first.fault.trigger().write());
    check.set_write(write.empty() ? "at no particular write" : write);
    const bool restarts_after_shutdown = before.size() == 1 && is_restart && !before[0].crashed;
    if (before.empty() || restarts_after_shutdown) check.set_fault(first.fault.action());
    return;
  }
  check.set_write(RowOfCrash(search, before[0]));
  if (first.old_version) {
    check.set_fault("upgrade");
  } else if (before.size() == 1) {
    check.set_fault(ActionOf(PlannedRun{before, request}).name);
  } else if (before.size() == 2 && is_restart && !before[1].request.has_fault()) {
    check.set_fault("second crash");
  }
}

}  // namespace try_

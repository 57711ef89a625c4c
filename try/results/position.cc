#include "try/results/position.h"

#include <algorithm>
#include <string>

#include "absl/strings/str_cat.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

std::string RowOf(const Fault& fault) {
  if (fault.trigger().has_write()) return LabelOf(fault.trigger().write());
  if (!IsCrash(fault)) return "at no particular write";
  return StepOf(fault) == 0 ? "while idle" : absl::StrCat("while idle after step ", StepOf(fault));
}

std::string ColumnOf(const RunRequest& request) {
  if (request.old_version) return kUpgrade.name;
  if (CountIndependent(request) == 1) return ActionOf(request).name;
  const bool is_second_crash =
      request.faults.size() == 2 && std::ranges::all_of(request.faults, IsCrash);
  return is_second_crash ? "second crash" : "several faults";
}

}  // namespace

void SetPosition(const RunRequest& request, reports::Check& check) {
  if (request.faults.empty()) return;
  check.set_write(RowOf(request.faults[0]));
  check.set_fault(ColumnOf(request));
}

}  // namespace try_

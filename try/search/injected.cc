#include "try/search/injected.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

// Returns "PATH=WORD" for the first field of a status that write `at` sets to a word, or "".
std::string WordSetBy(const Segment& segment, size_t at, SnapshotStore& snapshots) {
  const WriteRecord& write = segment.record->writes[at];
  if (write.subresource() != "status" || write.snapshot().empty()) return "";
  const Subject subject = snapshots.SubjectOf(write);
  const Object* before = snapshots.Get(StateBefore(segment, at)).Find(subject);
  const Object* after = snapshots.Get(write.snapshot()).Find(subject);
  if (before == nullptr || after == nullptr) return "";
  for (const std::string& path : ChangedPaths(before->fields, after->fields)) {
    const std::string word = after->Text(path);
    if (!word.empty() && absl::c_all_of(word, absl::ascii_isalpha))
      return absl::StrCat(path, "=", word);
  }
  return "";
}

// Returns the fault that the segment's request injects.
InjectedFault RequestedFaultOf(const Segment& segment, const Segment& reference,
                               const std::vector<WriteTarget>& targets, SnapshotStore& snapshots) {
  const Fault& fault = segment.request.fault;
  InjectedFault injected = {fault};
  // The write of such a fault only marks a time, and changes with the controller.
  const bool affects_reads = !fault.group_kind().empty() || ActionOf(fault).serves_old_state;
  if (affects_reads) {
    injected.fault.mutable_trigger()->clear_write();
    injected.fault.mutable_trigger()->set_step(StepOf(fault));
  } else if (const auto at = absl::c_find(targets, fault.trigger().write()); at != targets.end()) {
    injected.sets = WordSetBy(reference, at - targets.begin(), snapshots);
  }
  // With a background, a write does not show which of the two faults has hit it.
  for (size_t i = 0; i < segment.writes && !fault.has_background(); ++i) {
    const WriteRecord& write = segment.record->writes[i];
    if (write.by() == WriteRecord::CONTROLLER && write.faulted())
      injected.failed_writes.push_back(TargetAt(*segment.record, i, snapshots));
  }
  return injected;
}

// Returns the crash or shutdown that ends the segment.
InjectedFault StopOf(const Segment& segment, const FaultAction& action, SnapshotStore& snapshots) {
  if (segment.crashed && EndsConverged(segment))
    return {action.At(AfterConvergence(segment.record->converged[segment.converged - 1].step()))};
  for (size_t i = segment.writes; i-- > 0;) {
    const WriteRecord& write = segment.record->writes[i];
    const bool is_crash_at_poll = segment.crashed && i + 1 == segment.writes && IsPoll(write);
    const bool names_the_stop = IsSignificant(write) || is_crash_at_poll;
    if (!names_the_stop || write.by() == WriteRecord::CLUSTER) continue;
    return {.fault = action.At(AfterWrite(TargetAt(*segment.record, i, snapshots))),
            .sets = WordSetBy(segment, i, snapshots)};
  }
  return {action.At(AtStart())};
}

}  // namespace

InjectedFaults InjectedFaultsOf(const History& history, const Segment& reference,
                                const std::vector<WriteTarget>& targets,
                                const std::vector<std::string>& step_names,
                                SnapshotStore& snapshots) {
  InjectedFaults faults;
  for (const Segment& segment : history) {
    const auto add = [&](InjectedFault injected) {
      const int64_t steps_done = snapshots.Get(segment.request.snapshot).steps_done;
      size_t step = std::max<int64_t>(steps_done, StepOf(injected.fault)) + injected.fault.steps();
      if (injected.fault.trigger().write().by() == WriteRecord::USER) ++step;
      // An edited schedule may ask for more steps than the workload has left.
      injected.in_step = step_names[std::min(step, step_names.size() - 1)];
      injected.is_upgrade = segment.request.old_version;
      faults.push_back(std::move(injected));
    };
    const FaultAction& action = ActionOf(segment.request.fault);
    if (action.stops_controller) {
      add(StopOf(segment, action, snapshots));
      continue;
    }
    if (segment.request.fault.has_background()) add({segment.request.fault.background()});
    if (segment.request.has_fault()) add(RequestedFaultOf(segment, reference, targets, snapshots));
    if (segment.crashed) add(StopOf(segment, kCrash, snapshots));
  }
  return faults;
}

}  // namespace try_

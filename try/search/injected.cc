#include "try/search/injected.h"

#include <algorithm>
#include <string>

#include "absl/algorithm/container.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "try/faults/lists.h"
#include "try/state/targets.h"
#include "try/state/write_name.h"

namespace try_ {
namespace {

// Returns "PATH=WORD" for the first field of a status that write `at` sets to a word, or "".
std::string WordSetBy(const RunRecord& run, size_t at, SnapshotStore& snapshots) {
  const WriteRecord& write = run.writes[at];
  if (write.subresource() != "status" || write.snapshot().empty()) return "";
  const Subject subject = snapshots.SubjectOf(write);
  const Object* before = snapshots.Get(StateBefore(run, at)).Find(subject);
  const Object* after = snapshots.Get(write.snapshot()).Find(subject);
  if (before == nullptr || after == nullptr) return "";
  for (const std::string& path : ChangedPaths(before->fields, after->fields)) {
    const std::string word = after->Text(path);
    if (!word.empty() && absl::c_all_of(word, absl::ascii_isalpha))
      return absl::StrCat(path, "=", word);
  }
  return "";
}

// Returns the fault with this index. An early step takes the place of its holder.
InjectedFault RequestedFaultOf(size_t index, const RunRecord& run, const RunRecord& reference,
                               const std::vector<WriteTarget>& targets, SnapshotStore& snapshots) {
  Fault fault = run.request.faults[index];
  InjectedFault injected = {};
  if (IsHolder(run.request.faults, index)) {
    const Fault& step = run.request.faults[index + 1];
    injected.holder = fault.action();
    fault.set_action(step.action());
    fault.set_steps(step.steps());
    if (!fault.trigger().has_write()) fault.mutable_trigger()->set_step(StepOf(step));
  }
  injected.fault = fault;
  // The write of such a fault only marks a time, and changes with the controller.
  const bool affects_reads = !fault.group_kind().empty() || ActionOf(fault).serves_old_state;
  if (affects_reads) {
    injected.fault.mutable_trigger()->clear_write();
    injected.fault.mutable_trigger()->set_step(StepOf(fault));
  } else if (const auto at = absl::c_find(targets, fault.trigger().write()); at != targets.end()) {
    injected.sets = WordSetBy(reference, at - targets.begin(), snapshots);
  }
  for (const size_t i : WritesHitBy(index, run)) {
    if (run.writes[i].by() == WriteRecord::CONTROLLER)
      injected.failed_writes.push_back(TargetAt(run, i, snapshots));
  }
  return injected;
}

// Returns the crash, shutdown or upgrade with this index.
InjectedFault StopOf(size_t index, const RunRecord& run, SnapshotStore& snapshots) {
  const Fault& fault = run.request.faults[index];
  const FaultAction& action = ActionOf(fault);
  const std::vector<size_t> hit = WritesHitBy(index, run);
  if (hit.empty()) return {action.At(fault.trigger())};
  const size_t end = IsCrash(fault) ? hit[0] + 1 : WritesUntilRestart(run, hit[0]);
  for (size_t i = end; i-- > StartBefore(run, hit[0]).position().writes();) {
    const WriteRecord& write = run.writes[i];
    const bool is_crash_at_poll = IsCrash(fault) && i + 1 == end && IsPoll(write);
    const bool names_the_stop = IsSignificant(write) || is_crash_at_poll;
    if (!names_the_stop || write.by() == WriteRecord::CLUSTER) continue;
    WriteTarget target = TargetAt(run, i, snapshots);
    *target.mutable_title() = NameOf(run, i, snapshots);
    return {.fault = action.At(AfterWrite(target)), .sets = WordSetBy(run, i, snapshots)};
  }
  return {action.At(AtStart())};
}

}  // namespace

InjectedFaults InjectedFaultsOf(const RunRecord& run, const RunRecord& reference,
                                const std::vector<WriteTarget>& targets,
                                const std::vector<std::string>& step_names,
                                SnapshotStore& snapshots) {
  InjectedFaults faults;
  for (const auto& [index, clause] : ClausesOf(run.request.faults)) {
    const Fault& fault = run.request.faults[index];
    InjectedFault& injected =
        faults.emplace_back(ActionOf(fault).stops_controller
                                ? StopOf(index, run, snapshots)
                                : RequestedFaultOf(index, run, reference, targets, snapshots));
    const int64_t steps_done =
        snapshots.Get(StateAt(run, run.injections[index].position())).steps_done;
    const size_t step =
        std::max<int64_t>(steps_done, StepOf(injected.fault)) + injected.fault.steps();
    // An edited schedule may ask for more steps than the workload has left.
    injected.in_step = step_names[std::min(step, step_names.size() - 1)];
  }
  return faults;
}

}  // namespace try_

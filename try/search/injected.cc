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

void SetWrite(const WriteTarget& write, InjectedFault& fault) {
  fault.point = InjectedFault::Point::kWrite;
  fault.by = write.by;
  fault.verb = write.verb;
  if (!write.kind.empty()) fault.object = ObjectNamed(write.kind, write.name_space, write.name);
  fault.subresource = write.subresource;
  fault.step = write.by == WriteRecord::USER ? write.step + 1 : write.step;
  fault.occurrence = write.occurrence;
}

// Returns whether the fault's `target` is a kind. The `write` of such a fault only marks a time,
// and changes with the controller.
bool AffectsReads(const Fault& fault) {
  using enum Fault::Kind;
  return fault.kind == kStaleState || fault.kind == kFailedRead || fault.kind == kDelayedWatch ||
         fault.kind == kDisconnectedWatch || fault.kind == kStepDuringDelay;
}

// Returns the fault that the segment's request injects.
InjectedFault RequestedFaultOf(const Segment& segment, const Segment& reference,
                               const std::vector<WriteTarget>& targets, SnapshotStore& snapshots) {
  const Fault& fault = segment.request.fault;
  // The write of a stale state precedes the restart.
  const int64_t step =
      std::max<int64_t>(snapshots.Get(segment.request.snapshot).steps_done, fault.write.step);
  InjectedFault injected = {.kind = fault.kind, .step = step, .code = fault.code};
  if (AffectsReads(fault)) {
    if (!fault.target.empty()) injected.object = Subject{.kind = TargetKindOf(fault)};
  } else if (!fault.write.verb.empty()) {
    SetWrite(fault.write, injected);
    const auto target = absl::c_find(targets, fault.write);
    if (target != targets.end())
      injected.sets = WordSetBy(reference, target - targets.begin(), snapshots);
  }
  if (AppliesSteps(fault.kind)) injected.step += fault.steps;
  return injected;
}

// Returns the crash or shutdown that ends the segment. Its write is the last one that is not by a
// built-in controller.
InjectedFault StopOf(const Segment& segment, SnapshotStore& snapshots) {
  InjectedFault stop = {.is_upgrade = segment.request.old_version};
  if (segment.request.fault.kind == Fault::Kind::kTermination)
    stop.kind = Fault::Kind::kTermination;
  if (segment.crashed && EndsConverged(segment)) {
    stop.point = InjectedFault::Point::kIdle;
    stop.step = segment.record->converged[segment.converged - 1].step();
    return stop;
  }
  for (size_t i = segment.writes; i-- > 0;) {
    const WriteRecord& write = segment.record->writes[i];
    const bool is_crash_at_poll = segment.crashed && i + 1 == segment.writes && IsPoll(write);
    const bool names_the_stop = IsSignificant(write) || is_crash_at_poll;
    if (!names_the_stop || write.by() == WriteRecord::CLUSTER) continue;
    SetWrite(TargetAt(*segment.record, i, snapshots), stop);
    stop.sets = WordSetBy(segment, i, snapshots);
    return stop;
  }
  stop.point = InjectedFault::Point::kStart;
  stop.step = snapshots.Get(segment.request.snapshot).steps_done;
  return stop;
}

}  // namespace

InjectedFaults InjectedFaultsOf(const History& history, const Segment& reference,
                                const std::vector<WriteTarget>& targets,
                                const std::vector<std::string>& step_names,
                                SnapshotStore& snapshots) {
  InjectedFaults faults;
  for (const Segment& segment : history) {
    const Fault::Kind kind = segment.request.fault.kind;
    const bool is_shut_down = kind == Fault::Kind::kTermination;
    if (kind != Fault::Kind::kNone && !is_shut_down)
      faults.push_back(RequestedFaultOf(segment, reference, targets, snapshots));
    if (segment.crashed || is_shut_down) faults.push_back(StopOf(segment, snapshots));
  }
  for (InjectedFault& fault : faults) {
    // An edited schedule may ask for more steps than the workload has left.
    fault.in_step = step_names[std::min<size_t>(fault.step, step_names.size() - 1)];
  }
  return faults;
}

}  // namespace try_

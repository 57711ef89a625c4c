#include "try/state/targets.h"

#include <fnmatch.h>

#include <algorithm>
#include <functional>
#include <set>

#include "absl/strings/str_cat.h"

namespace try_ {
namespace {

bool MatchesTarget(const WriteTarget& target, const WriteRecord& write) {
  if (!write.changed() || write.by() != target.by || write.step() != target.step) return false;
  return write.verb() == target.verb && write.group() == target.group &&
         write.kind() == target.kind && write.subresource() == target.subresource &&
         fnmatch(target.name_space.c_str(), write.namespace_().c_str(), 0) == 0 &&
         fnmatch(target.name.c_str(), write.name().c_str(), 0) == 0;
}

uint32_t CountMatches(const WriteTarget& target, absl::Span<const WriteRecord> writes) {
  return static_cast<uint32_t>(std::count_if(writes.begin(), writes.end(), [&](const auto& write) {
    return MatchesTarget(target, write);
  }));
}

// Returns the kinds that the controller watches or writes.
std::set<std::string> ObservedKinds(const RunRecord& record) {
  std::set<std::string> kinds(record.watched.begin(), record.watched.end());
  for (const WriteRecord& write : record.writes) {
    if (write.by() == WriteRecord::CONTROLLER) kinds.insert(KindOf(write));
  }
  return kinds;
}

// A run cannot resume in the middle of a workload step, so only the step's last write counts, even
// if it changes nothing.
bool IsCrashPoint(const WriteRecord& write, SnapshotStore& snapshots) {
  if (write.out_of_focus()) return false;
  if (write.by() != WriteRecord::USER) return IsSignificant(write) || IsPoll(write);
  return !write.snapshot().empty() && snapshots.Get(write.snapshot()).steps_done > write.step();
}

}  // namespace

bool IsSignificant(const WriteRecord& write) {
  return write.changed() && !write.periodic() && !write.election() && !write.snapshot().empty();
}

bool IsPoll(const WriteRecord& write) {
  return write.verb() == "send" && write.periodic() && !write.snapshot().empty();
}

bool IsFaultTarget(const WriteRecord& write) {
  return IsSignificant(write) && !write.out_of_focus();
}

std::string GroupOf(const WriteRecord& write) {
  return absl::StrCat(write.by(), " ", write.verb(), " ", KindOf(write), "/", write.subresource(),
                      " ", write.namespace_(), "/", write.shape());
}

std::string CallSiteOf(const WriteRecord& write) {
  std::string lines;
  for (const protocol::Frame& frame : write.stack())
    absl::StrAppend(&lines, " ", frame.function(), " ", frame.file(), ":", frame.line());
  return lines;
}

bool WorksAsLeader(const RunRecord& record) {
  const auto elected =
      std::find_if(record.writes.begin(), record.writes.end(), std::mem_fn(&WriteRecord::election));
  return std::any_of(elected, record.writes.end(), [](const WriteRecord& write) {
    return write.by() == WriteRecord::CONTROLLER && IsSignificant(write);
  });
}

const std::string& StateBefore(const Segment& segment, size_t index) {
  while (index-- > 0) {
    const std::string& snapshot = segment.record->writes[index].snapshot();
    if (!snapshot.empty()) return snapshot;
  }
  return segment.request.snapshot;
}

WriteTarget TargetOf(const WriteRecord& write, SnapshotStore& snapshots) {
  if (write.kind().empty()) return {.by = write.by(), .verb = write.verb(), .step = write.step()};
  const Subject object = snapshots.SubjectOf(write);
  return {.by = write.by(),
          .verb = write.verb(),
          .group = write.group(),
          .kind = write.kind(),
          .name_space = write.namespace_().empty() ? "" : object.name_space,
          .name = object.name,
          .subresource = write.subresource(),
          .step = write.step()};
}

WriteTarget TargetAt(const RunRecord& record, size_t index, SnapshotStore& snapshots) {
  const WriteRecord& write = record.writes.at(index);
  WriteTarget target = TargetOf(write, snapshots);
  if (write.changed()) target.occurrence = 1 + CountMatches(target, {record.writes.data(), index});
  return target;
}

std::vector<WriteTarget> TargetsOf(const RunRecord& record, SnapshotStore& snapshots) {
  std::vector<WriteTarget> targets;
  for (size_t i = 0; i < record.writes.size(); ++i)
    targets.push_back(TargetAt(record, i, snapshots));
  return targets;
}

std::vector<std::string> LabelsOf(const RunRecord& record, SnapshotStore& snapshots) {
  std::vector<std::string> labels;
  for (const WriteTarget& target : TargetsOf(record, snapshots)) labels.push_back(LabelOf(target));
  return labels;
}

std::map<std::string, const WriteRecord*> RejectedWrites(const RunRecord& record,
                                                         SnapshotStore& snapshots) {
  static constexpr int32_t kFirstError = 400, kConflict = 409;
  std::map<std::string, const WriteRecord*> last;
  for (const WriteRecord& write : record.writes) {
    if (write.by() != WriteRecord::CONTROLLER) continue;
    WriteTarget target = TargetOf(write, snapshots);
    target.step = 0;
    last[LabelOf(target)] = &write;
  }
  std::erase_if(last, [](const decltype(last)::value_type& write) {
    return write.second->code() < kFirstError || write.second->code() == kConflict;
  });
  return last;
}

std::vector<Segment> CrashesOf(const Segment& run, SnapshotStore& snapshots) {
  const RunRecord& record = *run.record;
  const std::vector<WriteTarget> targets = TargetsOf(record, snapshots);
  const std::set<std::string> observed = ObservedKinds(record);
  std::vector<Segment> crashes;
  Segment crash = run;
  crash.crashed = true;
  crash.writes = crash.converged = 0;
  while (crash.writes < run.writes || crash.converged < run.converged) {
    const bool converges_next = crash.converged < run.converged &&
                                record.converged[crash.converged].writes() <= crash.writes;
    if (converges_next) {
      const protocol::Converged& point = record.converged[crash.converged++];
      crash.snapshot = point.snapshot();
      crash.crash_text = DescribeIdleCrash(point.step());
    } else {
      const WriteRecord& write = record.writes.at(crash.writes++);
      const bool hidden = write.by() == WriteRecord::CLUSTER && !record.watched.empty() &&
                          !observed.contains(KindOf(write));
      if (hidden || !IsCrashPoint(write, snapshots)) continue;
      crash.snapshot = write.snapshot();
      crash.crash_text = Describe(Fault{.write = targets[crash.writes - 1]});
    }
    crashes.push_back(crash);
  }
  return crashes;
}

std::string DescribeIdleCrash(int32_t step) {
  std::string text = "the controller crashes while idle";
  if (step > 0) absl::StrAppend(&text, " after step ", step);
  return text;
}

bool EndsConverged(const Segment& segment) {
  return segment.converged > 0 &&
         segment.record->converged[segment.converged - 1].writes() == segment.writes;
}

}  // namespace try_

// The controller is killed. The sandbox injects nothing for this action: it takes a snapshot after
// every write, so a crash is a prefix of one run, followed by a new run from that snapshot.

#include <set>
#include <string>
#include <vector>

#include "base/check.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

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

std::string DescribeCrash(const Fault& fault) {
  if (fault.trigger().has_write()) return "the controller crashes after $write";
  return StepOf(fault) == 0 ? "the controller crashes while idle"
                            : "the controller crashes while idle after $write";
}

}  // namespace

const FaultAction kCrash = {
    .name = "crash",
    .family = Family::kRestarts,
    .describe = DescribeCrash,
    .turns = 8,
    .stops_controller = true,
};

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
    } else {
      const WriteRecord& write = record.writes.at(crash.writes++);
      const bool hidden = write.by() == WriteRecord::CLUSTER && !record.watched.empty() &&
                          !observed.contains(KindOf(write));
      if (hidden || !IsCrashPoint(write, snapshots)) continue;
      crash.snapshot = write.snapshot();
    }
    crash.crash_text = Describe(CrashOf(crash, targets));
    crashes.push_back(crash);
  }
  return crashes;
}

Fault CrashOf(const Segment& segment, const std::vector<WriteTarget>& targets) {
  STOPGAP_CHECK(segment.crashed, "the segment has no crash point");
  if (EndsConverged(segment))
    return kCrash.At(AfterConvergence(segment.record->converged[segment.converged - 1].step()));
  STOPGAP_CHECK(segment.writes > 0, "a crash follows a write or a convergence point");
  return kCrash.At(AfterWrite(targets[segment.writes - 1]));
}

}  // namespace try_

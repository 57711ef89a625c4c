// The controller is killed, and starts again at once. After an upgrade, it has the new version.

#include <set>
#include <string>
#include <vector>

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

// The controller does not run in the middle of a workload step, so only the step's last write
// counts, even if it changes nothing.
bool IsCrashPoint(const WriteRecord& write, SnapshotStore& snapshots) {
  if (write.out_of_focus() || write.verb() == "upgrade") return false;
  if (write.by() != WriteRecord::USER) return IsSignificant(write) || IsPoll(write);
  return !write.snapshot().empty() && snapshots.Get(write.snapshot()).steps_done > write.step();
}

std::string DescribeCrash(const Fault& fault) {
  if (fault.trigger().has_write()) return "the controller crashes after $write";
  return StepOf(fault) == 0 ? "the controller crashes while idle"
                            : "the controller crashes while idle after $write";
}

FaultLists PlanCrashes(const PlanInput& input) {
  FaultLists lists;
  for (const Stop& stop : input.stops) {
    if (!stop.fault) continue;
    lists.push_back({*stop.fault});
    // Whether the files survive is a property of the crash, such as one of the process or the node.
    if (stop.fault->action() == kCrash.name && input.reference.has_pod_files)
      lists.emplace_back(Faults{*stop.fault})[0].set_replaces_pod(true);
  }
  return lists;
}

}  // namespace

const FaultAction kCrash = {
    .name = "crash",
    .family = Family::kRestarts,
    .describe = DescribeCrash,
    .plan = PlanCrashes,
    .turns = 8,
    .stops_controller = true,
};

const FaultAction kUpgrade = {
    .name = "upgrade",
    .family = Family::kRestarts,
    .describe = DescribeCrash,
    .plan = PlanCrashes,
    .stops_controller = true,
};

std::vector<Stop> CrashesOf(const RunRecord& run, const std::vector<WriteTarget>& targets,
                            SnapshotStore& snapshots) {
  const bool is_old = run.request.old_version && run.starts.back().old_version();
  const FaultAction& action = is_old ? kUpgrade : kCrash;
  const std::set<std::string> observed = ObservedKinds(run);
  const Position from = AfterLastFault(run);
  std::vector<Stop> crashes;
  const auto on_point = [&](const protocol::Converged& point) {
    const size_t index = &point - run.converged.data();
    if (index >= from.converged() && point.writes() >= from.writes())
      crashes.push_back({action.At(WhileIdle(point.step())), PositionAfterPoint(run, index)});
  };
  const auto on_write = [&](size_t index) {
    const WriteRecord& write = run.writes[index];
    const bool hidden = write.by() == WriteRecord::CLUSTER && !run.watched.empty() &&
                        !observed.contains(KindOf(write));
    if (index >= from.writes() && !hidden && IsCrashPoint(write, snapshots))
      crashes.push_back({action.At(AfterWrite(targets[index])), PositionAfterWrite(run, index)});
  };
  Visit(run, EndOf(run), {[](const protocol::Start&) {}, on_point, on_write});
  return crashes;
}

}  // namespace try_

#include "try/search/schedule.h"

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "try/config/campaign.h"
#include "try/search/planner.h"
#include "try/state/targets.h"

namespace try_ {

namespace {

// Returns the value of schedule::Run::known_names.
Texts KnownNamesOf(const schedule::Run& run, const History& history, SnapshotStore& snapshots) {
  Texts kinds, names;
  for (const Fault& fault : {run.fault(), run.crash()}) {
    const WriteTarget& target = fault.trigger().write();
    if (absl::StrContains(target.name(), '*')) kinds.insert(target.kind());
  }
  for (const Segment& segment : history) {
    for (const WriteRecord& write : segment.record->writes) {
      if (kinds.contains(write.kind())) names.insert(TargetOf(write, snapshots).name());
    }
  }
  return names;
}

}  // namespace

Fault AsScheduled(Fault fault) {
  fault.clear_snapshot();
  fault.clear_step_labels();
  if (fault.has_background()) *fault.mutable_background() = AsScheduled(fault.background());
  if (fault.trigger().has_write()) fault.mutable_trigger()->mutable_write()->clear_changes();
  return fault;
}

schedule::Schedule ScheduleOf(const History& history, SnapshotStore& snapshots) {
  schedule::Schedule schedule;
  for (const Segment& segment : history) {
    schedule::Run& run = *schedule.add_runs();
    run.set_old_version(segment.request.old_version);
    if (segment.request.has_fault()) *run.mutable_fault() = AsScheduled(segment.request.fault);
    if (segment.crashed)
      *run.mutable_crash() = AsScheduled(CrashOf(segment, TargetsOf(*segment.record, snapshots)));
    for (const std::string& name : KnownNamesOf(run, history, snapshots)) run.add_known_names(name);
  }
  return schedule;
}

schedule::Trigger TriggerOf(const schedule::Schedule& runs, const config::Campaign& campaign) {
  schedule::Trigger trigger;
  trigger.set_workload(campaign.name());
  const std::vector<std::string> steps = config::StepNamesOf(campaign);
  trigger.mutable_steps()->Assign(steps.begin() + 1, steps.end());
  trigger.set_harm(runs.harm());
  *trigger.mutable_runs() = runs.runs();
  for (schedule::Run& run : *trigger.mutable_runs()) run.clear_recording();
  return trigger;
}

absl::Status CheckScheduledRun(const schedule::Run& run, size_t steps) {
  const Fault& fault = run.fault();
  const auto is_injected = [](const std::string& name) {
    return FindAction(name) != nullptr && name != kCrash.name;
  };
  const std::string& during = fault.trigger().during();
  const bool has_known_actions =
      is_injected(fault.action()) && (during.empty() || is_injected(during));
  if (run.has_fault() && !has_known_actions)
    return absl::InvalidArgumentError("expected an action that the sandbox injects");
  if (const std::string part = MissingPartOf(fault); !part.empty())
    return absl::InvalidArgumentError(absl::StrCat("expected the ", part, " for ", fault.action()));
  const bool has_known_steps = StepOf(fault) >= 0 && size_t{fault.steps()} + StepOf(fault) <= steps;
  if (!has_known_steps)
    return absl::InvalidArgumentError(
        absl::StrCat("expected steps of the workload, which has ", steps));
  if (fault.has_background()) {
    schedule::Run alone;
    *alone.mutable_fault() = fault.background();
    if (absl::Status status = CheckScheduledRun(alone, steps); !status.ok()) return status;
    const bool is_cluster_fault =
        ActionOf(alone.fault()).fails_cluster && !alone.fault().trigger().has_write();
    if (!is_cluster_fault || !ActionOf(fault).fails_write)
      return absl::InvalidArgumentError(
          "expected a fault of the cluster as the background of a failed write");
  }
  const Trigger::Moment moment = run.crash().trigger().moment();
  const bool is_crash_point =
      moment == Trigger::AFTER_WRITE || moment == Trigger::AFTER_CONVERGENCE;
  if (run.has_crash() && (run.crash().action() != kCrash.name || !is_crash_point))
    return absl::InvalidArgumentError(
        "expected the action \"crash\" at AFTER_WRITE or AFTER_CONVERGENCE");
  return absl::OkStatus();
}

Fault FaultOf(const schedule::Run& run, const std::vector<std::string>& workload) {
  STOPGAP_CHECK(CheckScheduledRun(run, workload.size()).ok(), "the run is invalid");
  Fault fault = AsScheduled(run.fault());  // A file must not choose the path of a snapshot.
  fault.set_step_labels(StepLabelsOf(fault, workload));
  if (fault.has_background())
    fault.mutable_background()->set_step_labels(StepLabelsOf(fault.background(), workload));
  return fault;
}

}  // namespace try_

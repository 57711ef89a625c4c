#include "try/search/schedule.h"

#include "absl/strings/str_cat.h"
#include "base/check.h"
#include "try/config/campaign.h"
#include "try/search/planner.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

schedule::Write ScheduledWriteOf(const WriteTarget& target) {
  schedule::Write write;
  write.set_by(target.by);
  write.set_verb(target.verb);
  write.set_group(target.group);
  write.set_kind(target.kind);
  write.set_namespace_(target.name_space);
  write.set_name(target.name);
  write.set_subresource(target.subresource);
  write.set_step(target.step);
  write.set_occurrence(target.occurrence);
  return write;
}

WriteTarget WriteTargetOf(const schedule::Write& write) {
  return {.by = write.by(),
          .verb = write.verb(),
          .group = write.group(),
          .kind = write.kind(),
          .name_space = write.namespace_(),
          .name = write.name(),
          .subresource = write.subresource(),
          .step = write.step(),
          .occurrence = write.occurrence()};
}

// Returns the number of workload steps that precede those of the request's fault.
uint32_t StepsBeforeFault(const RunRequest& request, SnapshotStore& snapshots) {
  STOPGAP_CHECK(AppliesSteps(request.fault.kind), "the fault has no workload steps");
  if (request.fault.kind != Fault::Kind::kEarlyStep)
    return static_cast<uint32_t>(request.fault.write.step);
  return static_cast<uint32_t>(snapshots.Get(request.snapshot).steps_done);
}

// Returns null if the search never injects this kind.
const FaultDefinition* FindDefinition(protocol::Fault::Kind kind) {
  for (const FaultDefinition& definition : FaultDefinitions()) {
    if (definition.protocol_kind == kind) return &definition;
  }
  return nullptr;
}

bool HasConsecutiveSteps(const schedule::Fault& fault, size_t steps) {
  if (fault.steps().empty()) return false;
  size_t expected = fault.steps(0);
  for (const uint32_t number : fault.steps()) {
    if (number != expected || number < 1 || number > steps) return false;
    ++expected;
  }
  return true;
}

}  // namespace

schedule::Run ScheduledStartOf(const RunRequest& request, SnapshotStore& snapshots) {
  schedule::Run run;
  run.set_old_version(request.old_version);
  const Fault& fault = request.fault;
  if (fault == Fault{}) return run;

  schedule::Fault& saved = *run.mutable_fault();
  saved.set_kind(DefinitionOf(fault.kind).protocol_kind);
  if (fault.write != WriteTarget{}) *saved.mutable_write() = ScheduledWriteOf(fault.write);
  if (AppliesSteps(fault.kind)) {
    const uint32_t before = StepsBeforeFault(request, snapshots);
    for (uint32_t step = 1; step <= fault.steps; ++step) saved.add_steps(before + step);
  }
  saved.set_group_kind(fault.target);
  saved.set_pod(fault.pod.pattern);
  saved.set_pod_index(fault.pod.index);
  saved.set_container(fault.pod.container);
  saved.set_code(fault.code);
  saved.set_seconds(fault.seconds);
  saved.set_order(fault.order);
  saved.set_refuses_streaming(fault.refuses_streaming);
  saved.set_at_convergence(fault.at_convergence);
  return run;
}

schedule::CrashPoint CrashPointOf(const Segment& segment, const std::vector<WriteTarget>& targets) {
  STOPGAP_CHECK(segment.crashed, "the segment has no crash point");
  schedule::CrashPoint crash;
  if (EndsConverged(segment)) {
    crash.set_idle_after_step(segment.record->converged[segment.converged - 1].step());
  } else {
    STOPGAP_CHECK(segment.writes > 0, "a crash follows a write or a convergence point");
    *crash.mutable_after_write() = ScheduledWriteOf(targets[segment.writes - 1]);
  }
  return crash;
}

schedule::Schedule ScheduleOf(const History& history, SnapshotStore& snapshots) {
  schedule::Schedule schedule;
  for (const Segment& segment : history) {
    schedule::Run& run = *schedule.add_runs();
    run = ScheduledStartOf(segment.request, snapshots);
    if (segment.crashed)
      *run.mutable_crash() = CrashPointOf(segment, TargetsOf(*segment.record, snapshots));
  }
  return schedule;
}

schedule::Trigger TriggerOf(const schedule::Schedule& runs, const config::Campaign& campaign) {
  schedule::Trigger trigger;
  trigger.set_workload(campaign.name());
  const std::vector<std::string> steps = config::StepNamesOf(campaign);
  trigger.mutable_steps()->Assign(steps.begin() + 1, steps.end());
  *trigger.mutable_runs() = runs.runs();
  for (schedule::Run& run : *trigger.mutable_runs()) run.clear_recording();
  return trigger;
}

absl::Status CheckScheduledRun(const schedule::Run& run, size_t steps) {
  const FaultDefinition* definition = FindDefinition(run.fault().kind());
  if (definition == nullptr)
    return absl::InvalidArgumentError("expected a kind of fault that `try` injects");
  if (AppliesSteps(definition->kind) && !HasConsecutiveSteps(run.fault(), steps)) {
    return absl::InvalidArgumentError(
        absl::StrCat("expected consecutive steps of the workload, which has ", steps));
  }
  if (definition->kind == Fault::Kind::kKilledContainer && run.fault().container().empty())
    return absl::InvalidArgumentError("expected the container that the fault kills");
  if (run.has_crash() && run.crash().point_case() == schedule::CrashPoint::POINT_NOT_SET)
    return absl::InvalidArgumentError("expected after_write or idle_after_step in the crash");
  return absl::OkStatus();
}

Fault FaultOf(const schedule::Run& run, const std::vector<std::string>& workload) {
  STOPGAP_CHECK(CheckScheduledRun(run, workload.size()).ok(), "the run is invalid");
  const schedule::Fault& saved = run.fault();
  Fault fault = {.kind = FindDefinition(saved.kind())->kind,
                 .write = WriteTargetOf(saved.write()),
                 .target = saved.group_kind(),
                 .code = saved.code(),
                 .seconds = saved.seconds(),
                 .order = saved.order(),
                 .refuses_streaming = saved.refuses_streaming(),
                 .at_convergence = saved.at_convergence(),
                 .pod = {saved.pod(), saved.pod_index(), saved.container()}};
  if (AppliesSteps(fault.kind)) {
    fault.steps = static_cast<uint32_t>(saved.steps_size());
    fault.step_labels = DescribeSteps(workload, saved.steps(0) - 1, fault.steps);
  }
  return fault;
}

std::string Describe(const schedule::CrashPoint& crash) {
  if (!crash.has_after_write()) return DescribeIdleCrash(crash.idle_after_step());
  return Describe(Fault{.write = WriteTargetOf(crash.after_write())});
}

}  // namespace try_

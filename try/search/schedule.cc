#include "try/search/schedule.h"

#include <algorithm>
#include <ranges>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "nlohmann/json.hpp"
#include "try/config/campaign.h"
#include "try/search/planner.h"
#include "try/state/targets.h"

namespace try_ {

namespace {

// Returns the value of schedule::Run::known_names.
Texts KnownNamesOf(const RunRecord& run, SnapshotStore& snapshots) {
  Texts kinds, names;
  for (const Fault& fault : run.request.faults) {
    const WriteTarget& target = fault.trigger().write();
    if (absl::StrContains(target.name(), '*')) kinds.insert(target.kind());
  }
  for (const WriteRecord& write : run.writes) {
    if (kinds.contains(write.kind())) names.insert(TargetOf(write, snapshots).name());
  }
  return names;
}

// Returns what the faults before the one with this index lack for it, or "".
std::string MissingContextOf(const schedule::Run& run, int index) {
  const Fault& fault = run.faults(index);
  const Fault& previous = index > 0 ? run.faults(index - 1) : Fault::default_instance();
  const Trigger::Moment moment = fault.trigger().moment();
  const auto earlier = run.faults() | std::views::take(index);
  if (moment == Trigger::AT_RESTART && !ActionOf(previous).stops_controller)
    return "a crash, a shutdown or an upgrade before AT_RESTART";
  if (moment == Trigger::WHILE_HELD_UP &&
      (fault.action() != kEarlyStep.name || ActionOf(previous).with_step == nullptr))
    return "an early step after a fault that holds up the controller, for WHILE_HELD_UP";
  const bool is_crash_point = moment == Trigger::AFTER_WRITE || moment == Trigger::WHILE_IDLE;
  if (ActionOf(fault).stops_controller && !is_crash_point)
    return absl::StrCat("the moment AFTER_WRITE or WHILE_IDLE for ", fault.action());
  if (fault.has_edit() && (index > 0 || fault.action() != kDerivedEdit.name))
    return "`edit` only in a derived-edit that is the first fault";
  if (fault.action() == kUpgrade.name && !run.old_version()) return "old_version for an upgrade";
  const auto fails_cluster = [](const Fault& one) { return ActionOf(one).fails_cluster; };
  if (fails_cluster(fault) && std::ranges::any_of(earlier, fails_cluster))
    return "at most one fault of the cluster";
  return "";
}

}  // namespace

Fault AsScheduled(Fault fault) {
  fault.clear_stale_writes();
  fault.clear_step_labels();
  if (fault.trigger().has_write()) fault.mutable_trigger()->mutable_write()->clear_title();
  return fault;
}

schedule::Run ScheduleOf(const RunRecord& run, SnapshotStore& snapshots) {
  schedule::Run saved;
  saved.set_old_version(run.request.old_version);
  saved.set_walk(run.request.walk);
  for (const Fault& fault : run.request.faults) (*saved.add_faults() = fault).clear_step_labels();
  for (const std::string& name : KnownNamesOf(run, snapshots)) saved.add_known_names(name);
  return saved;
}

schedule::Trigger TriggerOf(const schedule::Run& run, const config::Campaign& campaign) {
  schedule::Trigger trigger;
  trigger.set_workload(campaign.name());
  config::Campaign sorted = campaign;  // The name of a patch must not depend on its spelling.
  for (config::Step& step : *sorted.mutable_steps()) {
    const auto patch = nlohmann::json::parse(step.patch().merge(), nullptr, false);
    if (!patch.is_discarded()) step.mutable_patch()->set_merge(patch.dump());
  }
  const std::vector<std::string> steps = config::StepNamesOf(sorted);
  trigger.mutable_steps()->Assign(steps.begin() + 1, steps.end());
  *trigger.mutable_run() = run;
  for (Fault& fault : *trigger.mutable_run()->mutable_faults()) fault = AsScheduled(fault);
  return trigger;
}

absl::Status CheckScheduledFault(const schedule::Run& run, int index, size_t steps) {
  const Fault& fault = run.faults(index);
  if (FindAction(fault.action()) == nullptr)
    return absl::InvalidArgumentError("expected an action that the sandbox injects");
  const bool is_holder = index + 1 < run.faults_size() &&
                         run.faults(index + 1).trigger().moment() == Trigger::WHILE_HELD_UP;
  if (const std::string part = MissingPartOf(fault, is_holder); !part.empty())
    return absl::InvalidArgumentError(absl::StrCat("expected the ", part, " for ", fault.action()));
  if (run.faults(0).has_edit()) steps = 1;
  const bool has_known_steps = StepOf(fault) >= 0 && size_t{fault.steps()} + StepOf(fault) <= steps;
  if (!has_known_steps)
    return absl::InvalidArgumentError(
        absl::StrCat("expected steps of the workload, which has ", steps));
  const std::string missing = MissingContextOf(run, index);
  return missing.empty() ? absl::OkStatus() : absl::InvalidArgumentError("expected " + missing);
}

Faults WithStepLabels(Faults faults, const std::vector<std::string>& workload) {
  for (Fault& fault : faults) fault.set_step_labels(StepLabelsOf(fault, workload));
  return faults;
}

}  // namespace try_

#include "try/faults/pod_table.h"

#include <array>
#include <set>
#include <vector>

#include "try/faults/actions.h"
#include "try/faults/pods.h"

namespace try_ {
namespace {

constexpr uint32_t kDownSeconds = 60;
constexpr uint32_t kUnreadySeconds = 120;
constexpr uint32_t kPendingSeconds = 600;
constexpr uint32_t kBrokenSeconds =
    720;  // Beyond the usual deadline for the progress of a rollout.

Faults Lasting(uint32_t seconds, Faults faults) {
  for (Fault& fault : faults) fault.set_seconds(seconds);
  return faults;
}

// Without --thorough, keeps the first victim at each point.
Faults OnePerStep(Faults faults, const PlannerOptions& options) {
  if (options.thorough) return faults;
  std::set<int32_t> steps;
  std::erase_if(faults, [&](const Fault& one) { return !steps.insert(StepOf(one)).second; });
  return faults;
}

Faults AtCreatedPods(const FaultAction& action, const PlanInput& input) {
  Faults faults = AtEach(action, AfterWrite, OncePerKind(input, WritesToChildren(input)), input);
  std::erase_if(faults, [](const Fault& one) { return !FollowsPodCreation(one); });
  return faults;
}

Faults AtIdleVictims(const FaultAction& action, const PlanInput& input) {
  return AtIdlePods(action, Victims::kEachRole, input);
}

Faults AtBusyVictims(const FaultAction& action, const PlanInput& input) {
  return AtBusyPods(action, Victims::kEachRole, input);
}

// The controller sees no event of what happens to these Pods.
Faults AtUnwatchedVictims(const FaultAction& action, const RestartInput& input) {
  if (!input.follows_only_an_idle_crash()) return {};
  const protocol::Converged& point = *input.point();
  if (!PodsFailAfter(point.step(), input.reference, input.options)) return {};
  return ForVictims(action.At(AtRestart(point.step())), Victims::kEachRole, point.running_pods(),
                    input.options, input.snapshots);
}

// The cluster gets the time to replace the Pod before the controller returns.
Faults DuringDowntime(const FaultAction& action, const RestartInput& input) {
  return Lasting(kDownSeconds, AtUnwatchedVictims(action, input));
}

Faults AtEachOneOffPod(const FaultAction& action, const PlanInput& input) {
  return AtOneOffPods(action, OneOffPods::kAll, input);
}

Faults AtRunningOneOffPods(const FaultAction& action, const PlanInput& input) {
  return AtOneOffPods(action, OneOffPods::kRunningForAWhile, input);
}

// A fault without a Pod hits all Pods, as the shutdown of all nodes does.
Faults AtEachAndAllIdlePods(const FaultAction& action, const PlanInput& input) {
  Faults faults = AtIdleVictims(action, input);
  if (faults.size() < 2 && !input.options.thorough) return faults;
  for (const Faults& loss : kLostPods.plan(input)) faults.push_back(action.At(loss[0].trigger()));
  return faults;
}

Faults BeforeStepsWithNewPods(const FaultAction& action, const PlanInput& input) {
  const std::set<int32_t> steps = StepsWithNewPods(input);
  Faults faults;
  for (const protocol::Converged& point : input.reference.converged) {
    if (!steps.contains(point.step() + 1)) continue;
    input.snapshots.Get(point.snapshot());  // Records the generated names.
    const Faults all = ForVictims(action.At(BeforeStep(point.step() + 1)), Victims::kEachRole,
                                  point.running_pods(), input.options, input.snapshots);
    faults.insert(faults.end(), all.begin(), all.end());
  }
  return faults;
}

Faults UnreadyWhileIdle(const FaultAction& action, const PlanInput& input) {
  return Lasting(kUnreadySeconds, OnePerStep(AtIdleVictims(action, input), input.options));
}

Faults UnreadyAtRestart(const FaultAction& action, const RestartInput& input) {
  return Lasting(kUnreadySeconds, OnePerStep(AtUnwatchedVictims(action, input), input.options));
}

// A fault without a Pod hits all Pods, and one without a duration lasts until they are replaced.
Faults UnreadyInSteps(const FaultAction& action, const PlanInput& input) {
  const std::vector<protocol::Converged>& points = input.reference.converged;
  Faults faults;
  for (size_t i = 0; i + 1 < points.size(); ++i) {
    const protocol::Converged &before = points[i], &after = points[i + 1];
    if (after.running_pods().empty() || input.options.client_steps.contains(before.step()))
      continue;
    input.snapshots.Get(before.snapshot());  // Records the generated names.
    const Fault all = action.At(BeforeStep(after.step()));
    Faults choices =
        ForVictims(all, Victims::kEachRole, before.running_pods(), input.options, input.snapshots);
    if (choices.empty()) continue;
    if (before.running_pods_size() > 1) choices.push_back(all);
    const bool stops_pod = EditStopsPod(before, input.reference);
    if (stops_pod || input.options.thorough)
      faults.insert(faults.end(), choices.begin(), choices.end());
    if (!input.options.thorough) choices = {stops_pod ? choices.front() : choices.back()};
    for (const Fault& fault : choices) faults.emplace_back(fault).set_seconds(kUnreadySeconds);
  }
  return faults;
}

Faults PendingInSteps(const FaultAction& action, const PlanInput& input) {
  Faults faults;
  for (const int32_t step : StepsWithNewPods(input)) faults.push_back(action.At(BeforeStep(step)));
  return Lasting(kPendingSeconds, faults);
}

Fault RolloutAfter(const protocol::Converged& point, const FaultAction& action,
                   const PlanInput& input) {
  Fault fault = action.At(WhileIdle(point.step()));
  fault.set_steps(1);
  fault.set_seconds(kBrokenSeconds);
  fault.set_step_labels(StepLabelsOf(fault, input.options.workload));
  return fault;
}

// Taking back a step that only adds Pods would be a scale-down, which a controller need not
// support.
Faults AtReplacingSteps(const FaultAction& action, const PlanInput& input) {
  const std::set<int32_t> steps = StepsWithNewPods(input);
  Faults faults;
  for (const protocol::Converged& point : input.reference.converged) {
    if (steps.contains(point.step() + 1) && EditStopsPod(point, input.reference))
      faults.push_back(RolloutAfter(point, action, input));
  }
  return faults;
}

Faults AtNewImages(const FaultAction& action, const PlanInput& input) {
  const std::set<int32_t> steps = StepsWithNewPods(input);
  Faults faults;
  for (const protocol::Converged& point : input.reference.converged) {
    if (!steps.contains(point.step() + 1)) continue;
    for (const Lifetime lifetime : {Lifetime::kOneOff, Lifetime::kLongRunning}) {
      if (lifetime == Lifetime::kLongRunning && !EditStopsPod(point, input.reference)) continue;
      const std::optional<NewImage> first = FirstNewImage(lifetime, point, input);
      if (!first) continue;
      Fault& fault = faults.emplace_back(RolloutAfter(point, action, input));
      fault.set_pod(first->pod);
      fault.set_image(first->image);
    }
  }
  return faults;
}

bool NamesAContainer(const Fault& fault) { return !fault.container().empty(); }
bool NamesAPod(const Fault& fault) { return !fault.pod().empty(); }
bool NamesNoPod(const Fault& fault) { return fault.pod().empty(); }

constexpr char kNoPodIsStarting[] = "no Pod is starting at a convergence point";

constexpr auto kPodTable = [] {
  using enum PodFailure;
  using enum PodMoment;
  return std::to_array<PodTableRow>({
      {.cell = {kDeleted, kAfterCreation},
       .action = &kDeletedChild,
       .moment = Trigger::AFTER_WRITE,
       .plan = AtCreatedPods,
       .has = FollowsPodCreation},
      {.cell = {kDeleted, kAfterCreation},
       .action = &kEvictedPod,
       .moment = Trigger::BEFORE_STEP,
       .plan = AtInitContainers,
       .has = NamesAContainer},
      {.cell = {kDeleted, kWhileIdle},
       .action = &kEvictedPod,
       .moment = Trigger::WHILE_IDLE,
       .plan = AtIdleVictims},
      {.cell = {kDeleted, kWhileDown},
       .action = &kEvictedPod,
       .moment = Trigger::AT_RESTART,
       .plan_at_stop = DuringDowntime},
      {.cell = {kDeleted, kAtStep},
       .action = &kEvictedPod,
       .moment = Trigger::AFTER_WRITE,
       .plan = AtBusyVictims},
      {.cell = {kDeleted, kAtStep},
       .action = &kEvictedPod,
       .moment = Trigger::BEFORE_STEP,
       .plan = AtRunningOneOffPods},
      {.cell = {kFails, kAfterCreation},
       .action = &kFailedJob,
       .moment = Trigger::BEFORE_STEP,
       .plan = AtEachOneOffPod},
      {.cell = {kFails, kWhileIdle},
       .action = &kFailedPod,
       .moment = Trigger::WHILE_IDLE,
       .plan = AtEachAndAllIdlePods},
      {.cell = {kFails, kWhileDown},
       .action = &kFailedPod,
       .moment = Trigger::AT_RESTART,
       .plan_at_stop = AtUnwatchedVictims},
      {.cell = {kFails, kAtStep},
       .action = &kFailedPod,
       .moment = Trigger::BEFORE_STEP,
       .plan = BeforeStepsWithNewPods},
      {.cell = {kUnready, kAfterCreation},
       .action = &kBrokenRollout,
       .moment = Trigger::WHILE_IDLE,
       .plan = AtReplacingSteps,
       .has = NamesNoPod},
      {.cell = {kUnready, kWhileIdle},
       .action = &kUnreadyPod,
       .moment = Trigger::WHILE_IDLE,
       .plan = UnreadyWhileIdle},
      {.cell = {kUnready, kWhileDown},
       .action = &kUnreadyPod,
       .moment = Trigger::AT_RESTART,
       .plan_at_stop = UnreadyAtRestart},
      {.cell = {kUnready, kAtStep},
       .action = &kUnreadyPod,
       .moment = Trigger::BEFORE_STEP,
       .plan = UnreadyInSteps},
      {.cell = {kNeverStarts, kAfterCreation},
       .action = &kPendingPods,
       .moment = Trigger::BEFORE_STEP,
       .plan = PendingInSteps},
      {.cell = {kNeverStarts, kWhileIdle}, .why_empty = kNoPodIsStarting},
      {.cell = {kNeverStarts, kWhileDown}, .why_empty = kNoPodIsStarting},
      {.cell = {kNeverStarts, kAtStep},
       .action = &kBrokenRollout,
       .moment = Trigger::WHILE_IDLE,
       .plan = AtNewImages,
       .has = NamesAPod},
  });
}();

}  // namespace

absl::Span<const PodTableRow> PodTable() { return kPodTable; }

Faults PlanPodFaults(const FaultAction& action, const PlanInput& input) {
  Faults faults;
  for (const PodTableRow& row : kPodTable) {
    if (row.action != &action || row.plan == nullptr) continue;
    for (const Fault& fault : row.plan(action, input)) faults.push_back(fault);
  }
  return faults;
}

Faults PlanPodFaults(const FaultAction& action, const RestartInput& input) {
  Faults faults;
  for (const PodTableRow& row : kPodTable) {
    if (row.action != &action || row.plan_at_stop == nullptr) continue;
    for (const Fault& fault : row.plan_at_stop(action, input)) faults.push_back(fault);
  }
  return faults;
}

std::optional<PodCell> PodCellOf(const Fault& fault) {
  for (const PodTableRow& row : kPodTable) {
    if (row.action != &ActionOf(fault) || row.moment != fault.trigger().moment()) continue;
    if (row.has == nullptr || row.has(fault)) return row.cell;
  }
  return std::nullopt;
}

bool FollowsPodCreation(const Fault& fault) {
  const WriteTarget& write = fault.trigger().write();
  const bool may_create = write.verb() == "create" || write.verb() == "apply";
  return may_create && write.group().empty() && write.kind() == "Pod";
}

}  // namespace try_

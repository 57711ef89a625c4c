// The user applies the next steps of the workload without waiting for the controller: while the
// controller is down, just after one of its writes, or while another fault holds it up.

#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

// Returns an early step that follows once `other` holds up the controller.
Fault StepDuring(Fault other) {
  other.mutable_trigger()->set_during(other.action());
  other.set_action(kEarlyStep.name);
  return other;
}

// Adds `fault` with `count` steps, if that many remain and can be early.
void AddWithSteps(Fault fault, uint32_t count, const PlannerOptions& options, Faults& faults) {
  const auto first = static_cast<size_t>(StepOf(fault));
  if (first + count > options.workload.size()) return;
  const auto client = options.client_steps.lower_bound(first);
  if (client != options.client_steps.end() && *client < first + count) return;
  fault.set_steps(count);
  fault.set_step_labels(StepLabelsOf(fault, options.workload));
  faults.push_back(std::move(fault));
}

// The next step meets a controller that still remembers its work on the last step. A deletion is
// also followed at once by the step after it, which may reuse the name.
void AddStepsAtWrites(const PlanInput& input, Faults& faults) {
  for (const size_t i : SampledOwnWrites(input)) {
    const WriteTarget& target = input.targets[i];
    AddWithSteps(kEarlyStep.At(AfterWrite(target)), 1, input.options, faults);
    AddWithSteps(StepDuring(kLostRequest.At(BeforeWrite(target))), 1, input.options, faults);
    const bool next_deletes = absl::c_any_of(input.reference.writes, [&](const WriteRecord& one) {
      return one.by() == WriteRecord::USER && one.step() == target.step() && one.verb() == "delete";
    });
    if (next_deletes || input.options.thorough)
      AddWithSteps(kEarlyStep.At(AfterWrite(target)), 2, input.options, faults);
  }
}

// The controller sees the next step before the events of the last step, or misses steps entirely.
void AddStepsAtWatches(const PlanInput& input, Faults& faults) {
  if (input.reference.watched.empty()) return;
  Faults delays = kDelayedWatch.plan(input);
  std::erase_if(delays, [](const Fault& one) { return one.seconds() != kShortDelaySeconds; });
  for (int32_t step = 0; std::cmp_less(step, input.options.workload.size()); ++step) {
    for (Fault delay : delays) {
      const bool has_event = absl::c_any_of(input.reference.writes, [&](const WriteRecord& one) {
        const bool is_reaction = IsSignificant(one) && one.by() != WriteRecord::USER;
        return is_reaction && one.step() == step && KindOf(one) == delay.group_kind();
      });
      delay.mutable_trigger()->set_step(step);
      if (has_event) AddWithSteps(StepDuring(delay), 1, input.options, faults);
    }
    const Fault missed = StepDuring(kDisconnectedWatch.At(AfterConvergence(step)));
    for (const uint32_t count : {1u, 2u}) AddWithSteps(missed, count, input.options, faults);
  }
}

Faults PlanEarlySteps(const PlanInput& input) {
  Faults faults;
  AddWithSteps(kEarlyStep.At(AtStart()), 1, input.options, faults);
  AddStepsAtWrites(input, faults);
  if (!IsFocused(input.reference)) AddStepsAtWatches(input, faults);
  return faults;
}

Faults PlanStepsBeforeRestart(const RestartInput& input) {
  // The oracle has no expected state for an upgrade that is combined with an early step.
  if (input.history[0].request.old_version) return {};
  const Trigger start = AtStart(input.snapshots.Get(input.past().snapshot).steps_done);
  Faults faults;
  // At a convergence point, one early step is the same as a crash after the user's write.
  AddWithSteps(kEarlyStep.At(start), EndsConverged(input.past()) ? 2 : 1, input.options, faults);
  return faults;
}

std::string DescribeEarlyStep(const Fault& fault) {
  const std::string& during = fault.trigger().during();
  if (during == kLostRequest.name)
    return "the request $write is lost, and the user applies $steps before its retry";
  if (during == kDelayedWatch.name)
    return "the user applies $steps while watch events for $kind are delayed";
  if (during == kDisconnectedWatch.name) return "the watches are disconnected during $steps";
  if (fault.trigger().has_write()) return "just after $write, the user applies $steps";
  return "the user applies $steps while the controller is down";
}

}  // namespace

const FaultAction kEarlyStep = {
    .name = "early-step",
    .family = Family::kConcurrency,
    .describe = DescribeEarlyStep,
    .plan = PlanEarlySteps,
    .plan_restart = PlanStepsBeforeRestart,
    .why_unplanned = "the workload has no steps that change an object",
};

Fault StepsBeforeStart(uint32_t count) {
  Fault fault = kEarlyStep.At(AtStart());
  fault.set_steps(count);
  return fault;
}

}  // namespace try_

// The user applies the next steps of the workload without waiting for the controller: while the
// controller is down, just after one of its writes or a Pod's SQL commit, or while another fault
// holds it up.

#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

// Returns an early step with `count` steps, if that many remain and can be early.
std::optional<Fault> EarlySteps(const Trigger& trigger, uint32_t count,
                                const PlannerOptions& options) {
  Fault fault = kEarlyStep.At(trigger);
  const auto first = static_cast<size_t>(StepOf(fault));
  if (first + count > options.workload.size()) return std::nullopt;
  const auto client = options.client_steps.lower_bound(first);
  if (client != options.client_steps.end() && *client < first + count) return std::nullopt;
  fault.set_steps(count);
  fault.set_step_labels(StepLabelsOf(fault, options.workload));
  return fault;
}

// Adds the list of the faults `before` and such an early step, if there is one.
void AddSteps(Faults before, const Trigger& trigger, uint32_t count, const PlanInput& input,
              FaultLists& lists) {
  if (std::optional<Fault> step = EarlySteps(trigger, count, input.options))
    lists.emplace_back(std::move(before)).push_back(*std::move(step));
}

// The next step meets a controller that still remembers its work on the last step. A deletion is
// also followed at once by the step after it, which may reuse the name.
void AddStepsAtWrites(const PlanInput& input, FaultLists& lists) {
  for (const size_t i : SampledOwnWrites(input)) {
    const WriteTarget& target = input.targets[i];
    AddSteps({}, AfterWrite(target), 1, input, lists);
    AddSteps({kLostRequest.At(BeforeWrite(target))}, WhileHeldUp(target.step()), 1, input, lists);
    const bool next_deletes = absl::c_any_of(input.reference.writes, [&](const WriteRecord& one) {
      return one.by() == WriteRecord::USER && one.step() == target.step() && one.verb() == "delete";
    });
    if (next_deletes || input.options.thorough) AddSteps({}, AfterWrite(target), 2, input, lists);
  }
  for (const size_t i : CommitsOfPods(input))
    AddSteps({}, AfterWrite(input.targets[i]), 1, input, lists);
}

// The controller sees the next step before the events of the last step, or misses steps entirely.
void AddStepsAtWatches(const PlanInput& input, FaultLists& lists) {
  if (input.reference.watched.empty()) return;
  Faults delays = DelayedWatchesIn(input);
  std::erase_if(delays, [](const Fault& one) { return one.seconds() != kShortDelaySeconds; });
  for (int32_t step = 0; std::cmp_less(step, input.options.workload.size()); ++step) {
    for (const Fault& delay : delays) {
      const bool has_event = absl::c_any_of(input.reference.writes, [&](const WriteRecord& one) {
        const bool is_reaction = IsSignificant(one) && one.by() != WriteRecord::USER;
        return is_reaction && one.step() == step && KindOf(one) == delay.group_kind();
      });
      if (has_event) AddSteps({delay}, WhileHeldUp(step), 1, input, lists);
    }
    for (const uint32_t count : {1u, 2u}) {
      AddSteps({kDisconnectedWatch.At(AfterConvergence(step))}, WhileHeldUp(step), count, input,
               lists);
    }
  }
}

Faults StepsBeforeRestart(const RestartInput& input) {
  // The oracle has no expected state for an upgrade that is combined with an early step.
  if (input.reference.request.old_version) return {};
  // At a convergence point, one early step is the same as a crash after the user's write.
  const uint32_t count = input.point() != nullptr ? 2 : 1;
  const auto steps = EarlySteps(AtRestart(input.state().steps_done), count, input.options);
  return steps ? Faults{*steps} : Faults();
}

FaultLists PlanEarlySteps(const PlanInput& input) {
  FaultLists lists;
  if (!input.wants_only_stops) {
    AddSteps({}, AtStart(), 1, input, lists);
    AddStepsAtWrites(input, lists);
    if (!IsFocused(input.reference)) AddStepsAtWatches(input, lists);
  }
  lists.append_range(AtStops(input, StepsBeforeRestart));
  return lists;
}

std::string DescribeEarlyStep(const Fault& fault) {
  if (fault.trigger().has_write()) return "just after $write, the user applies $steps";
  return "the user applies $steps while the controller is down";
}

}  // namespace

const FaultAction kEarlyStep = {
    .name = "early-step",
    .family = Family::kConcurrency,
    .describe = DescribeEarlyStep,
    .plan = PlanEarlySteps,
    .why_unplanned = "the workload has no steps that change an object",
};

Fault StepsBeforeStart(uint32_t count) {
  Fault fault = kEarlyStep.At(AtStart());
  fault.set_steps(count);
  return fault;
}

}  // namespace try_

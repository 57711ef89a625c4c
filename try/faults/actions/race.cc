// Requests, responses, watch events and threads take another order.

#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanRaces(const PlanInput& input) {
  constexpr uint32_t kThoroughOrders = 32;
  Faults faults;
  for (uint32_t order = 1; order <= (input.options.thorough ? kThoroughOrders : kOrders); ++order)
    faults.push_back(RaceWith(order));
  return faults;
}

Faults PlanRaceAtRestart(const RestartInput& input) {
  const bool applies =
      input.options.thorough ? input.follows_only_a_crash() : input.follows_only_an_idle_crash();
  if (!applies) return {};
  Fault fault = kRace.At(AtRestart());
  fault.set_order(1);
  return {fault};
}

}  // namespace

const FaultAction kRace = {
    .name = "race",
    .family = Family::kConcurrency,
    .description = "requests, events and threads are reordered",
    .plan = Each<PlanRaces, PlanRaceAtRestart>,
    .is_excluded_by_focus = true,
};

Fault RaceWith(uint32_t order) {
  Fault fault = kRace.At(AtStart());
  fault.set_order(order);
  return fault;
}

}  // namespace try_

// The built-in controllers do not wait until the controller is idle.

#include "absl/algorithm/container.h"
#include "try/faults/actions.h"

namespace try_ {
namespace {

Faults PlanBusyCluster(const PlanInput& input) {
  const bool leaves_work = absl::c_any_of(input.reference.writes, [](const WriteRecord& one) {
    return one.by() == WriteRecord::CONTROLLER && IsSignificant(one) && one.cluster_pending();
  });
  return leaves_work ? Faults{kBusyCluster.At(AtStart())} : Faults();
}

}  // namespace

const FaultAction kBusyCluster = {
    .name = "busy-cluster",
    .family = Family::kConcurrency,
    .description = "the built-in controllers act between the controller's writes",
    .plan = Each<PlanBusyCluster>,
    .why_unplanned = "no write leaves work to the built-in controllers",
    .needs_thorough = true,
};

}  // namespace try_

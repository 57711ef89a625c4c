// The cluster goes on working before a crashed controller restarts.

#include "try/faults/actions.h"

namespace try_ {

Faults DowntimesAt(const RestartInput& input) {
  constexpr uint32_t kMinute = 60, kHour = 60 * kMinute, kWeek = 7 * 24 * kHour;
  Faults faults;
  const auto add = [&](uint32_t seconds) {
    faults.emplace_back(kDowntime.At(AtRestart())).set_seconds(seconds);
  };
  if (input.point() == nullptr && input.position.writes() > 0) {
    // After one of its own writes, the cluster would reach the same state as after the write that
    // started its work. A minute is longer than a Pod's default grace period.
    const WriteRecord& write = input.reference.writes[input.position.writes() - 1];
    const bool has_work = write.cluster_pending() || write.awaits_pod();
    if (input.options.thorough || (has_work && write.by() != WriteRecord::CLUSTER)) add(kMinute);
  }
  const bool may_be_long = input.options.thorough && !input.options.has_images;
  if (may_be_long && input.follows_only_an_idle_crash()) {
    add(kHour);
    add(kWeek);
  }
  return faults;
}

const FaultAction kDowntime = {
    .name = "downtime",
    .family = Family::kRestarts,
    .description = "the cluster proceeds while the controller is down for $duration",
    .plan = Each<DowntimesAt>,
    .why_unplanned = "no write leaves work to the built-in controllers",
    .delays_start = true,
};

}  // namespace try_

#include "try/search/horizon.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "try/state/targets.h"

namespace try_ {
namespace {

constexpr int64_t kLookAheadHorizons = 100;
constexpr int64_t kLookAheadMsMax = 25 * 3600 * 1000;  // Includes a daily timer.

// Returns the time of the first convergence point.
int64_t FirstConvergenceMs(const RunRecord& run) {
  const size_t next = run.converged[0].writes();
  return next < run.writes.size() ? run.writes[next].ms() : run.ms;
}

}  // namespace

std::optional<LateWrite> FindLateWrite(const RunRecord& reference, int64_t horizon_ms,
                                       Runner& runner, SnapshotStore& snapshots) {
  const int64_t wait_ms = std::min(kLookAheadHorizons * horizon_ms, kLookAheadMsMax);
  STOPGAP_CHECK(reference.end == RunRecord::End::kConverged, "the reference run has not converged");
  const bool becomes_idle =
      !reference.converged.empty() && reference.converged[0].periodic().empty();
  if (!becomes_idle || wait_ms <= FirstConvergenceMs(reference)) return std::nullopt;
  const RunRecord* run = runner.Run(
      {.shortcuts = Shortcuts::kNone, .extended_seconds = static_cast<uint32_t>(wait_ms / 1000)});
  if (run == nullptr) return std::nullopt;
  int64_t changed_ms = 0;
  for (const WriteRecord& write : run->writes) {
    if (write.by() == WriteRecord::USER) break;
    if (!write.changed() || write.election()) continue;
    const bool has_converged = write.ms() > FirstConvergenceMs(reference);
    // The Job of an hourly CronJob must not hide the write of the controller that follows it.
    if (has_converged && write.by() == WriteRecord::CLUSTER) continue;
    const int64_t delay_ms = write.ms() - std::exchange(changed_ms, write.ms());
    if (has_converged && delay_ms > horizon_ms)
      return LateWrite{LabelWithoutWriter(TargetOf(write, snapshots)), delay_ms};
  }
  return std::nullopt;
}

}  // namespace try_

// Repeats a simulator trace with the real manager, kube-apiserver, the reference runner and
// PostgreSQL, and finds the first point at which the two systems differ.
//
// See: docs/operator.md#conformance.

#ifndef OPERATOR_CONFORMANCE_LIVE_REPLAY_H_
#define OPERATOR_CONFORMANCE_LIVE_REPLAY_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/schedule.h"
#include "model/scenarios/scenario.h"
#include "operator/conformance/installation.h"

namespace conformance {

struct LiveResult {
  enum class Outcome {
    kAgrees,
    kDiverges,
    kUnsupported,  // A step cannot be done live. All earlier steps agree.
  };
  Outcome outcome = Outcome::kAgrees;
  // The parts that agree, including those of the scenario's setup.
  size_t steps = 0;
  size_t writes = 0;
  size_t crashes = 0;

  // Unless it agrees: the step at which the replay ended.
  std::optional<size_t> entry;  // Its position in the schedule; nullopt during setup.
  std::string label;
  std::string explanation;               // The differences, or why it cannot be done.
  std::vector<std::string> manager_log;  // The last lines, for a divergence.
};

// Calls `progress` with the numbers of finished and of all steps. Errors: Cancelled if that returns
// false; those of Trace::Make and of Cluster.
absl::StatusOr<LiveResult> ReplayLive(const model::LoadedScenario& scenario,
                                      const engine::ScheduleFile& file,
                                      const Installation& installation,
                                      absl::FunctionRef<bool(size_t, size_t)> progress);

}  // namespace conformance

#endif  // OPERATOR_CONFORMANCE_LIVE_REPLAY_H_

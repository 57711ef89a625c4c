// The shortest way to something that was reached.
//
// A gate that passes says that a scenario's goals were reached, and not how. A witness shows one
// way, as a counterexample shows how a property breaks, so that whoever writes a scenario sees
// whether it shows its idea.

#ifndef MODEL_WITNESS_H_
#define MODEL_WITNESS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "model/check.h"
#include "model/engine/schedule.h"
#include "model/scenarios/scenario.h"

namespace model {

struct Witness {
  // With the fewest faults, and among those the fewest steps; nullopt: a goal was not reached.
  std::optional<Schedule> schedule;
  size_t reached = 0;                // How many of the goals were.
  Ended ended = Ended::kExhaustive;  // Why the search for it ended.
};

// Looks for one run that reaches the goals, which a scenario names under `reaches`, in this order:
// the shortest way to the first, from there the shortest to the next, and so on. Each is looked for
// layer by layer of faults, up to the last one of the scenario or the options. Errors:
// InvalidArgument for a goal that no exploration of the scenario's families has; as Check.
absl::StatusOr<Witness> FindWitness(const LoadedScenario& scenario, const CheckOptions& options,
                                    const std::vector<std::string>& goals);

// One of two histories that a process which has just started cannot tell apart.
struct DoubtedHistory {
  std::string end;  // How the run really ended, in words.
  Schedule schedule;
};
struct EarnedDoubt {
  std::vector<DoubtedHistory> histories;  // Two, or none: the scenario has no such pair.
  Ended ended = Ended::kExhaustive;       // Why the search for them ended.
};

// Looks for two histories of the scenario that lead to the same view, in which a run is recorded as
// unknown, and ended differently: a doubt that is earned (doubt-is-earned). Errors: as Check.
absl::StatusOr<EarnedDoubt> FindEarnedDoubt(const LoadedScenario& scenario,
                                            const CheckOptions& options);

}  // namespace model

#endif  // MODEL_WITNESS_H_

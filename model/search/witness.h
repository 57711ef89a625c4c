// Finds witnesses: shortest schedules that reach given goals.
//
// A passing gate reports only that a scenario's goals are reachable. A witness shows how, so the
// author can confirm that the scenario exercises the intended case.

#ifndef MODEL_SEARCH_WITNESS_H_
#define MODEL_SEARCH_WITNESS_H_

#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/schedule.h"
#include "model/scenarios/scenario.h"
#include "model/search/explore.h"

namespace model {

struct Witness {
  // Nullopt if a goal was not reached.
  std::optional<engine::Schedule> schedule = {};
  size_t reached = 0;                                // Number of goals reached.
  engine::Ended ended = engine::Ended::kExhaustive;  // The reason the search ended.
  uint32_t faults_max = engine::kNoLimit;            // The fault bound of the search.
};

// Finds the shortest schedule that reaches `goals` in order.
// Goals use the syntax of a scenario's `reaches` field. Unless `options` sets the fault
// bound, it is the scenario's bound times the number of goals.
// Errors: InvalidArgument for a goal that the scenario's families do not have; otherwise those of
// Check() in explore.h.
absl::StatusOr<Witness> FindWitness(const LoadedScenario& scenario, const CheckOptions& options,
                                    const std::vector<std::string>& goals);

// One of two executions that a restarted process cannot distinguish.
struct UnknownOutcomeHistory {
  std::string end;  // The true outcome of the run.
  engine::Schedule schedule;
};
struct AmbiguousHistories {
  // Two executions, or none if there is no such pair.
  std::vector<UnknownOutcomeHistory> histories;
  engine::Ended ended = engine::Ended::kExhaustive;  // The reason the search ended.
};

// Finds two executions that look the same to a controller but have different true outcomes of a run
// that is recorded as unknown. They justify the unknown outcome (unknown-outcome-is-justified).
// Errors: those of Check() in explore.h.
absl::StatusOr<AmbiguousHistories> FindAmbiguousHistories(const LoadedScenario& scenario,
                                                          const CheckOptions& options);

}  // namespace model

#endif  // MODEL_SEARCH_WITNESS_H_

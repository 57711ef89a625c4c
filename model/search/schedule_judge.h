// Decides whether a schedule still shows a violation, by its own run or by that of a nearby one.

#ifndef MODEL_SEARCH_SCHEDULE_JUDGE_H_
#define MODEL_SEARCH_SCHEDULE_JUDGE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <set>
#include <utility>

#include "engine/replay.h"
#include "model/search/nearby_schedules.h"
#include "model/search/replay.h"
#include "model/search/replay_description.h"

namespace model {

// The replay of one path.
struct JudgedRun {
  engine::Path path;
  engine::Replayed<sim::World> replayed;
  ReplayResult result;
  engine::Replayed<sim::World> continuation;  // As in ReplayDescription.
  int continuation_from = 0;
  ShortNames names;  // The timeline does not use them yet.

  bool ShowsTheClaim() const;
  bool ContinuesWith(int step) const;
  // Returns a step as a run of its own, or nullopt if it was not taken or a long hang omits it.
  std::optional<engine::Replayed<sim::World>> Step(int step) const;
};

class ScheduleJudge {
 public:
  // All arguments must outlive this object.
  ScheduleJudge(const LoadedScenario& scenario, const CheckOptions& options,
                const engine::Schedule& schedule, OperatorSystem& system)
      : scenario_(scenario), options_(options), schedule_(schedule), system_(system) {}

  // Returns the run by which the schedule is judged: the saved one, or a nearby one. Steps that fit
  // are shifted by up to `shift_max` passes.
  JudgedRun BestFit(int shift_max);

  // Replays those of the first `entries_max` steps of `path` that fit.
  JudgedRun Run(const engine::Path& path, size_t entries_max = SIZE_MAX);

 private:
  std::optional<JudgedRun> ReplaceMisfit(const JudgedRun& diverged);
  std::optional<JudgedRun> FindTheClaimNearby(const JudgedRun& harmless, int shift_max);
  bool MayShowTheClaim(const JudgedRun& harmless, const NearbySchedule& variant);

  const LoadedScenario& scenario_;
  const CheckOptions& options_;
  const engine::Schedule& schedule_;
  OperatorSystem& system_;
  KnownFutures futures_;
  // Of the variants so far: their states, and each state after the varied step with the number of
  // steps that follow it.
  std::set<engine::Key128> checked_;
  std::set<std::pair<engine::Key128, size_t>> followed_;
};

}  // namespace model

#endif  // MODEL_SEARCH_SCHEDULE_JUDGE_H_

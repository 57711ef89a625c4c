// Replays a schedule on the current code.
//
// See: docs/gate/reference.md#replay.

#ifndef MODEL_SEARCH_REPLAY_H_
#define MODEL_SEARCH_REPLAY_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "engine/replay.h"
#include "engine/schedule.h"
#include "engine/timeline.pb.h"
#include "model/judge/excuses.h"
#include "model/search/recording.h"
#include "model/search/workbench.h"

namespace model {

// Returns the options with which a schedule was recorded. Errors: InvalidArgument, "file:line:
// expected ...", for an unknown design, option or property.
absl::StatusOr<CheckOptions> OptionsOf(const engine::ScheduleFile& file);

// The result of replaying a schedule against the current code.
struct ReplayResult {
  // Whether the schedule still reproduces a violation.
  enum class Outcome {
    kViolated,  // A property is violated, perhaps by a known hole.
    kHolds,     // No property is violated, not even the recorded one.
    kDiverged,  // The code no longer follows the schedule, so the replay is inconclusive.
  };
  // Other faults of the same kind were tried for the saved ones of a step; see engine::Substitutes.
  // The result shows the first that violates a property, or else the first of all.
  struct Substitution {
    size_t step = 0;
    size_t offered = 0;     // The number of substitutes.
    bool was_gone = false;  // Otherwise it fits, but does no harm.
  };
  // The saved steps do no harm, but they show the saved violation with another number of passes
  // before one of them. The result is that of this other run.
  struct Shift {
    size_t step = 0;  // In the schedule.
    int passes = 0;   // Negative if passes were left out.
  };
  Outcome outcome = Outcome::kHolds;
  std::optional<Substitution> substitution;
  std::optional<Shift> shift;
  std::vector<std::string> warnings;  // "file:line: ..." for a changed scenario.
  engine::Timeline timeline;
  std::optional<engine::Divergence> divergence;  // The first entry that did not match.
  std::optional<Property> claimed;               // The property in the schedule's `violates` field.
  std::vector<Property> violated;                // In order of first occurrence.
  Deviations deviations;                         // They do not affect the outcome.
  std::vector<KnownWindow> known_windows;        // Those that the run opens.
  // Each with the first step that has it, in the order of Excuses().
  std::vector<std::pair<Excuse, size_t>> excused;
  std::vector<engine::Fact> end_state;  // See EndFacts().
  engine::Schedule recorded;            // The schedule re-recorded, without mismatched entries.
  std::vector<size_t> skipped;          // The positions of those entries.

  // With ReplayRequest::shows_setup: the steps before the schedule's first. The last one is step
  // -1.
  std::vector<engine::TimelineStep> setup;
  // With ReplayRequest::step, unless the replay diverges before it: a timeline that ends with that
  // step, and the objects after it.
  engine::Timeline until_step;
  std::vector<std::string> view;
};
struct ReplayRequest {
  // Stop after this step. The schedule's steps count from 0. Those of the scenario's set-up precede
  // them, and those that lead to a hang follow them.
  std::optional<int> step;
  bool shows_setup = false;
  // Add to each step the changed objects and the passes that would follow a restart after the step
  // or at each of its writes.
  bool detailed = false;
  // Look for a ReplayResult::Shift before concluding that the saved violation is gone.
  bool shifts_steps = true;
  // Shared with other replays of the same design and options. If null, the replay has its own.
  std::shared_ptr<Caches> caches = nullptr;
};
// Replays `file` on `scenario`, the current version of the scenario that it names. Errors:
// InvalidArgument, "file:line: expected ...", for an unknown design, option, property or initial
// state; OutOfRange if the run does not have the requested step; otherwise as Workbench::Make.
absl::StatusOr<ReplayResult> ReplaySchedule(const LoadedScenario& scenario,
                                            const engine::ScheduleFile& file,
                                            const ReplayRequest& request);

// A pass of a replay: the last one up to `step`. If `after_restart` is set, it is instead the pass
// with that label of a process that is restarted after `step`.
struct ChosenPass {
  int step = 0;
  std::string after_restart = {};
};

using lifecycle::api::EntryFunction;

// For a debugger: replays `file`, and then runs the chosen pass once more, without any memoized
// result. Right before that, calls `announce` with the step, label and code of that pass.
// Errors: NotFound if there is no such pass; otherwise as ReplaySchedule.
absl::Status RerunPass(
    const LoadedScenario& scenario, const engine::ScheduleFile& file, const ChosenPass& chosen,
    absl::FunctionRef<void(int step, const std::string& label, EntryFunction run)> announce);

}  // namespace model

#endif  // MODEL_SEARCH_REPLAY_H_

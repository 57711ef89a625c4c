// Entry points of the model checker for the Ptah operator: Check() explores a scenario, and
// ReplaySchedule() re-executes a recorded schedule.
//
// Each call builds its own Workbench, so calls share nothing but CheckOptions::caches.

#ifndef MODEL_SEARCH_CHECK_H_
#define MODEL_SEARCH_CHECK_H_

#include <algorithm>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/exploration.h"
#include "engine/replay.h"
#include "engine/schedule.h"
#include "engine/timeline.pb.h"
#include "lifecycle/dispatch/design.h"
#include "model/judge/excuses.h"
#include "model/judge/properties.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/coverage.h"
#include "model/search/system.h"

namespace model {

using lifecycle::dispatch::DesignByName;

class SetupObserver;
namespace sampled {
class WhatIfs;
}

// Returns the current design with two steps exchanged; `names` is a pair such as "mark,create".
// Errors: InvalidArgument when `names` is not two different step names.
absl::StatusOr<lifecycle::dispatch::Design> DesignWithExchange(absl::string_view names);

// Interned objects and memoized results, which do not depend on the scenario. Sharing them between
// checks changes no result. Not thread-safe.
struct Caches;
std::shared_ptr<Caches> MakeCaches();

struct CheckOptions {
  lifecycle::dispatch::Design design;
  lifecycle::api::Timing timing{};  // The configuration of the controllers under test.
  bool exact = false;               // Hash absolute times and original resource versions.
  bool resync = true;               // Also run passes that are not due.
  bool memo = true;                 // Memoize passes, admission and facts about objects.
  bool journal = true;              // Record the rules that passes log.
  // Also check that the controller and the webhook agree on Jobs with one field changed.
  bool vary_jobs = true;
  std::optional<Property> stop_at;     // The search ends at the first violation of this property.
  std::optional<Level> stop_at_level;  // Or of any property of this level or a higher one.
  bool follow_replanning = false;      // See replanning.h and cut_runs.h.
  // Skip the comparison properties, which run the controllers in states that the search does not
  // reach.
  bool search_only = false;
  bool compare_ends = false;  // As if every scenario had that field.
  bool probe = true;          // Run the first passes after a restart in every state.
  // Target number of merged states to verify (engine/merge_check.h). A mismatch aborts.
  uint32_t merge_checks_max = 0;
  // Allow one crash in addition to the scenario's own fault bound.
  bool extra_crash = true;
  std::optional<uint32_t> faults_max;  // Replaces that bound, `combine` and the extra crash.
  std::optional<uint64_t>
      states_max;  // Overrides the scenario's state limit.
                   // Inject only a sample of the faults, until this many states are explored and
                   // the scenario's goals are reached; see engine::Budget.
  std::optional<uint64_t> state_budget;
  // Shared with other checks of the same `design` and `journal`. If null, the check has its own.
  std::shared_ptr<Caches> caches;
  // Also run the probes that repeat a step; see OperatorSystem::SkipRepeatedProbes.
  bool all_probes = false;
  // These receive the steps of setup and all writes to the API server. Optional; not owned.
  SetupObserver* setup_observer = nullptr;
  std::vector<sim::LoggedWrite>* write_log = nullptr;
  std::vector<std::string> replayed_steps;  // The labels of the schedule that is replayed, if any.
  SearchObserver* observer = nullptr;       // Receives the state graph. Optional; not owned.
  // Called every hundred states. Returning false interrupts the search.
  std::function<bool(const engine::Statistics&)> keep_going;
};

// A violated property and the shortest schedule that reproduces it.
struct Violation {
  Property property{};
  std::string text;
  uint32_t faults = 0;
  engine::Schedule schedule;
  engine::Timeline timeline;
};

// A known window of the design, and the shortest schedule that shows it.
struct FoundWindow {
  KnownWindow window = KnownWindow::kMissingJob;
  uint32_t faults = 0;
  engine::Schedule schedule;
};

struct PropertyResult {
  uint64_t premises = 0;  // Times the property applied; 0 means it holds vacuously.
  uint64_t violations = 0;
};

// Counters for one row of the durable-write table.
struct WriteRow {
  uint64_t stored = 0;        // Times a pass stored it.
  uint64_t stops_before = 0;  // Crashes injected just before it.
  uint64_t stops_after = 0;
  uint64_t compared = 0;  // Faults of passes with it whose ends were compared (lost_writes.h).
  FaultCounts faults;     // See Coverage::faults.
};

struct CheckResult {
  std::string scenario;
  std::string path;
  std::string family;  // "schema" or "migration".
  std::string design;
  std::vector<std::string> dropped_assumptions;
  engine::Ended ended = engine::Ended::kExhaustive;
  std::optional<uint32_t> faults_max;
  bool extra_crash = false;  // One crash was allowed in addition to `faults_max`.
  Scenario::Combine combine = Scenario::EVERYWHERE;
  engine::Statistics statistics;
  uint64_t merge_checks = 0;              // Merged states verified.
  uint64_t ends_not_compared = 0;         // See EndComparison::Kind::kNotComparable.
  bool compares_only_new_writes = false;  // See Scenario::compare_ends.
  uint32_t longest_recovery_steps = 0;
  uint32_t longest_recovery_passes = 0;
  std::vector<PropertyResult> properties;  // By Property.
  std::vector<Violation> violations;       // The shortest one for each violated property.
  Deviations deviations;
  std::vector<NewWrite> new_writes;        // All of them, while `deviations` has only the first.
  std::vector<FoundWindow> known_windows;  // Only the holes fail the scenario.
  ExcuseCounts excused = ExcuseCounts(Excuses().size());  // They do not fail it.
  std::vector<std::string> unreached;        // Goals the scenario must reach and did not.
  std::vector<std::string> script_errors;    // See WhatIfs::errors().
  uint32_t scripts_skipped = 0;              // They name only other designs.
  std::map<WriteOfFamily, WriteRow> writes;  // Durable writes that were reached.
  std::map<WindowKey, WindowRow> windows;    // Crash windows that were reached.
  RuleCounts rules;                          // Rules that were reached.
  std::map<RecordWrite, uint64_t> records;   // Changes of safety records by passes.
  std::set<std::string> compared_jobs;       // Kinds of Jobs: see Comparer::compared_jobs.
  std::map<std::string, uint64_t> verdicts;  // States by verdict of a pass after a restart.

  // Returns whether the scenario passed.
  bool readable() const {
    const auto is_hole = [](const FoundWindow& found) { return InfoOf(found.window).is_hole; };
    return std::ranges::none_of(known_windows, is_hole) && violations.empty() &&
           deviations.empty() && unreached.empty() && script_errors.empty() &&
           engine::IsComplete(ended);
  }
};

// Owns the simulator for one scenario: API server, webhook, pass runner, actors and initial state.
// Not movable, because these components refer to each other.
class Workbench {
 public:
  // Errors: FailedPrecondition when the scenario's world cannot be set up.
  static absl::StatusOr<std::unique_ptr<Workbench>> Make(const LoadedScenario& scenario,
                                                         const CheckOptions& options);
  ~Workbench();

  OperatorSystem& system();
  const sim::World& initial() const;
  PassRunner& runner();
  const sim::Actors& actors() const;
  const sim::ApiServer& server() const;
  const Comparer& comparer() const;
  const Goals& goals() const;
  const sampled::WhatIfs* what_ifs() const;  // Null with CheckOptions::search_only.

 private:
  struct Tools;
  explicit Workbench(std::unique_ptr<Tools> parts);
  std::unique_ptr<Tools> parts_;
};

// Returns the scenario's search limits with the overrides in `options` applied, and reports the
// edges to its observer.
engine::ExploreOptions BoundsOf(const LoadedScenario& scenario, const CheckOptions& options);

// Builds the schedule for `path` and its replay. `violates` is "PROPERTY: message" or empty.
engine::Schedule Recorded(const LoadedScenario& scenario, const CheckOptions& options,
                          const engine::Path& path, const engine::Replayed<sim::World>& replayed,
                          std::string violates);

// Replays `path`, which leads to `violation`, and fills in its schedule and timeline. Gives its
// text the timeline's short names. If a restarted manager commits the violation and the running one
// does too, the schedule ends with that pass.
void AddSchedule(const LoadedScenario& scenario, const CheckOptions& options,
                 OperatorSystem& system, const engine::Path& path, Violation& violation);

// Explores the scenario. Violations are part of the result. Errors: FailedPrecondition if the
// scenario cannot be set up.
absl::StatusOr<CheckResult> Check(const LoadedScenario& scenario, const CheckOptions& options);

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
  Outcome outcome = Outcome::kHolds;
  std::vector<std::string> warnings;  // "file:line: ..." for a changed scenario or state.
  engine::Timeline timeline;
  std::optional<engine::Divergence> divergence;  // The first entry that did not match.
  std::optional<Property> claimed;               // The property in the schedule's `violates` field.
  std::vector<Property> violated;                // In order of first occurrence.
  Deviations deviations;                         // They do not affect the outcome.
  std::vector<KnownWindow> known_windows;        // Those that the run opens.
  // Each with the first step that has it, in the order of Excuses().
  std::vector<std::pair<Excuse, size_t>> excused;
  std::vector<engine::Fact> end_state;  // See EndFacts().
  std::vector<std::string> view;        // The final objects, if ReplayRequest::step is set.
  engine::Schedule recorded;            // The schedule re-recorded, without mismatched entries.
};
struct ReplayRequest {
  std::optional<size_t> step;  // Stop after this many entries and dump the objects.
  // Add to each step the changed objects and the passes that would follow a restart after the step
  // or at each of its writes.
  bool detailed = false;
  bool compares_states = true;  // Warn of the first state that differs from the recorded one.
  // Shared with other replays of the same design and options. If null, the replay has its own.
  std::shared_ptr<Caches> caches = nullptr;
};
// Replays `file` on `scenario`, the current version of the scenario that it names. Errors:
// InvalidArgument, "file:line: expected ...", for an unknown design, option, property or initial
// state; otherwise as Workbench::Make.
absl::StatusOr<ReplayResult> ReplaySchedule(const LoadedScenario& scenario,
                                            const engine::ScheduleFile& file,
                                            const ReplayRequest& request);

}  // namespace model

#endif  // MODEL_SEARCH_CHECK_H_

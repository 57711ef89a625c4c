// The entry point of the model checker: Check() explores a scenario and collects the results.

#ifndef MODEL_SEARCH_EXPLORE_H_
#define MODEL_SEARCH_EXPLORE_H_

#include <algorithm>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "engine/exploration.h"
#include "model/judge/excuses.h"
#include "model/search/coverage.h"
#include "model/search/growth.h"
#include "model/search/replay.h"
#include "model/search/workbench.h"

namespace model {

// A known window of the design, and the shortest schedule that shows it.
struct FoundWindow {
  KnownWindow window = KnownWindow::kMissingJob;
  uint32_t faults = 0;
  engine::Schedule schedule;
};

struct PropertyResult {
  uint64_t premises = 0;  // Times the property applied; 0 means it holds vacuously.
  uint64_t violations = 0;
  std::vector<uint64_t> hook_premises = {};  // In the order of HookNamesOf(). Empty for walks.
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
  // If the state limit has ended the search: what its longest run repeats.
  std::optional<RepeatedSteps> loop;
  uint64_t merge_checks = 0;       // Merged states verified.
  uint64_t ends_not_compared = 0;  // See EndComparison::Kind::kNotComparable.
  uint32_t longest_recovery_steps = 0;
  uint32_t longest_recovery_passes = 0;
  std::vector<PropertyResult> properties;  // By Property.
  std::vector<Violation> violations;       // The shortest one for each violated property.
  Deviations deviations;
  std::vector<Deviation> failed_scripts;   // See WhatIfs::failures().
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
           deviations.empty() && failed_scripts.empty() && unreached.empty() &&
           script_errors.empty() && engine::IsComplete(ended);
  }
};

// Returns the scenario's search limits with the overrides in `options` applied, and reports the
// edges to its observer.
engine::ExploreOptions BoundsOf(const LoadedScenario& scenario, const CheckOptions& options);

// Explores the scenario. Violations are part of the result. Errors: FailedPrecondition if the
// scenario cannot be set up.
absl::StatusOr<CheckResult> Check(const LoadedScenario& scenario, const CheckOptions& options);

}  // namespace model

#endif  // MODEL_SEARCH_EXPLORE_H_

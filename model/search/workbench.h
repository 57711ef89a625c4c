// Sets up the simulator for one scenario. Each search (explore.h) and each replay (replay.h) builds
// its own Workbench, so they share nothing but CheckOptions::caches.

#ifndef MODEL_SEARCH_WORKBENCH_H_
#define MODEL_SEARCH_WORKBENCH_H_

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "engine/exploration.h"
#include "lifecycle/dispatch/design.h"
#include "model/judge/properties.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"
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

// Applies PassMemo::VerifyEveryPass() to the memoized passes of `caches`.
void VerifyEveryPass(Caches& caches);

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
  bool probe = true;  // Run the first passes after a restart in every state.
  // Target number of merged states to verify (engine/merge_check.h). A mismatch aborts.
  uint32_t merge_checks_max = 0;
  // Allow one crash in addition to the scenario's own fault bound.
  bool extra_crash = true;
  std::optional<uint32_t> faults_max;  // Replaces that bound, `combine` and the extra crash.
  std::optional<uint64_t> states_max;  // Overrides the scenario's state limit.

  // Inject only a sample of the faults, until this many states are explored and the scenario's
  // goals are reached; see engine::Budget.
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
  // Called during the search, again and again, with each guarantee or invariant that it has found
  // violated so far. The result may have further violations.
  std::function<void(Property)> on_violation;
  // Called every hundred states. Returning false interrupts the search.
  std::function<bool(const engine::Statistics&)> keep_going;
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

}  // namespace model

#endif  // MODEL_SEARCH_WORKBENCH_H_

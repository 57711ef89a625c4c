// The input from which an action plans its faults, and the choices of targets that actions share.
//
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (OSDI 2022),
// for intermediate, stale and unobserved states.

#ifndef TRY_FAULTS_PLANNING_H_
#define TRY_FAULTS_PLANNING_H_

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "try/state/positions.h"
#include "try/state/targets.h"

namespace try_ {

struct FaultAction;

// Each list makes one run. It has one fault, or also the fault that provides that one's moment.
using FaultLists = std::vector<Faults>;

struct PlannerOptions {
  std::vector<std::string> workload = {};  // A label for each step: "apply changed.yaml".
  bool thorough = false;                   // Inject all actions, at every target.
  std::vector<std::string> faults = {};    // The setting `faults`; see IsSelected.
  bool can_run_twice = true;               // A second process can have its own ports.
  bool upgrade = false;                    // An old version of the controller is available.
  // The application runs in real containers. Their memory is not part of a snapshot, so runs with
  // equal snapshots may still differ. Letting much virtual time pass is also expensive.
  bool has_images = false;
  bool has_virtual_clock = true;
  std::set<size_t> client_steps = {};  // The indexes of the `run` steps, which `early-step` skips.
  std::vector<protocol::Edit> edits = {};  // See protocol::Opened.
  // Any fault may follow any other, as in a random walk or a replay.
  bool combines_all = false;
};

// A moment at which the controller is down.
struct Stop {
  std::optional<Fault> fault;  // A crash or an upgrade. None if the run's last fault stops it.
  Position position;
  bool is_sampled = true;  // Whether another fault may come before the restart.
};

// The input for the faults that may follow those of a run.
struct PlanInput {
  const PlannerOptions& options;
  SnapshotStore& snapshots;
  const RunRecord& reference;        // That run, which usually has no fault.
  std::vector<WriteTarget> targets;  // One for each of `reference.writes`.
  std::vector<Stop> stops = {};
  bool wants_only_stops = false;  // Each list must begin at one of `stops`.
};

// The input for the faults AT_RESTART at one of those stops.
struct RestartInput : PlanInput {
  Position position = {};

  // Returns the convergence point at which the controller stops, or null.
  const protocol::Converged* point() const { return PointAt(reference, position); }
  const Snapshot& state() const { return snapshots.Get(StateAt(reference, position)); }
  bool follows_only_a_crash() const {
    return !reference.request.old_version &&
           (reference.request.faults.empty() || options.combines_all);
  }
  bool follows_only_an_idle_crash() const { return follows_only_a_crash() && point() != nullptr; }
};

// Returns a list for each fault of `plan`.
FaultLists Singly(const PlanInput& input, absl::FunctionRef<Faults(const PlanInput&)> plan);

// Returns a list for each sampled stop and each fault that `plan` has for it.
FaultLists AtStops(const PlanInput& input, absl::FunctionRef<Faults(const RestartInput&)> plan);

// Values for FaultAction::plan that apply those functions.
template <Faults (*plan)(const PlanInput&)>
FaultLists Each(const PlanInput& input) {
  return Singly(input, plan);
}
template <Faults (*plan)(const RestartInput&)>
FaultLists Each(const PlanInput& input) {
  return AtStops(input, plan);
}
template <Faults (*plan)(const PlanInput&), Faults (*plan_at_stop)(const RestartInput&)>
FaultLists Each(const PlanInput& input) {
  FaultLists lists = Singly(input, plan);
  lists.append_range(AtStops(input, plan_at_stop));
  return lists;
}

// Returns whether --focus excludes a write of the run.
bool IsFocused(const RunRecord& record);

// Returns up to `most` evenly spaced elements, including the first and the last. Requires most > 1.
std::vector<size_t> Spread(const std::vector<size_t>& all, size_t most);

// The next seven functions return indexes of writes in ascending order. Two writes are "similar" if
// GroupOf is equal for them, such as two patches of one status that change the same fields. With
// --thorough, these functions do not omit a write because it is similar to another.

// The first and the last of similar changes in each step, by any writer.
std::vector<size_t> SampledWrites(const RunRecord& record, const PlannerOptions& options);

// Those of the reference run's SampledWrites that the controller makes.
std::vector<size_t> SampledOwnWrites(const PlanInput& input);

// The first of the controller's similar changes, whatever its step.
std::vector<size_t> FirstOwnWrites(const PlanInput& input);

// Those of FirstOwnWrites that create or update a child. A child is an object that only the
// controller creates, that the user has not edited so far, and that lasts until convergence.
std::vector<size_t> WritesToChildren(const PlanInput& input);

// Those of the reference run's SampledWrites that are a Pod's commits to PostgreSQL.
std::vector<size_t> CommitsOfPods(const PlanInput& input);

// Those of them that are the controller's commits.
std::vector<size_t> OwnCommits(const PlanInput& input);

// Keeps the first of `writes` for each verb, kind and subresource.
std::vector<size_t> OncePerKind(const PlanInput& input, std::vector<size_t> writes);

// Returns the value of FaultAction::omission for an action that uses OncePerKind.
std::string OmissionOfOncePerKind(const PlanInput& input, const std::vector<size_t>& writes);

// Returns a fault with `action` at each of `writes`. `moment` is BeforeWrite or AfterWrite.
Faults AtEach(const FaultAction& action, Trigger (*moment)(const WriteTarget&),
              const std::vector<size_t>& writes, const PlanInput& input);

// Returns a fault with `action` for each distinct call of the reference run that writes, or for
// each that does not. Without --thorough, it has few enough that both add at most a half to a
// campaign.
Faults AtCalls(const FaultAction& action, const Trigger& trigger, bool writes,
               const PlanInput& input);

// Returns the value of FaultAction::omission for an action that uses AtCalls.
std::string OmissionOfCalls(bool writes, const PlanInput& input);

// Returns the value of Fault.step_labels for a fault whose steps `workload` has.
std::string StepLabelsOf(const Fault& fault, const std::vector<std::string>& workload);

}  // namespace try_

#endif  // TRY_FAULTS_PLANNING_H_

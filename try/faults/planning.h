// The input from which an action plans its faults, and the choices of targets that actions share.
//
// See: Sun et al., "Automatic Reliability Testing for Cluster Management Controllers" (OSDI 2022),
// for intermediate, stale and unobserved states.

#ifndef TRY_FAULTS_PLANNING_H_
#define TRY_FAULTS_PLANNING_H_

#include <set>
#include <string>
#include <vector>

#include "try/state/targets.h"

namespace try_ {

struct FaultAction;
using Faults = std::vector<Fault>;

struct PlannerOptions {
  std::string start;                       // ID of the initial snapshot.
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
};

// The input for runs from the initial snapshot.
struct PlanInput {
  const PlannerOptions& options;
  SnapshotStore& snapshots;
  const RunRecord& reference;        // The run without faults.
  std::vector<WriteTarget> targets;  // One for each of `reference.writes`.
};

// The input for runs that restart the controller.
struct RestartInput {
  const PlannerOptions& options;
  SnapshotStore& snapshots;
  const History& history;  // It ends in a crash or a shutdown.

  const Segment& past() const { return history.back(); }
  // Whether the history is a prefix of the reference run, so that the crash is its only fault.
  bool follows_only_a_crash() const {
    return history.size() == 1 && !past().request.has_fault() && !past().request.old_version;
  }
  // Whether that crash is also at a convergence point.
  bool follows_only_an_idle_crash() const {
    return follows_only_a_crash() && EndsConverged(past());
  }
};

// Returns whether --focus excludes a write of the run.
bool IsFocused(const RunRecord& record);

// Returns up to `most` evenly spaced elements, including the first and the last. Requires most > 1.
std::vector<size_t> Spread(const std::vector<size_t>& all, size_t most);

// The next five functions return indexes of writes in ascending order. Two writes are "similar" if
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

// Keeps the first of `writes` for each verb, kind and subresource.
std::vector<size_t> OncePerKind(const PlanInput& input, std::vector<size_t> writes);

// Returns the value of FaultAction::omission for an action that uses OncePerKind.
std::string OmissionOfOncePerKind(const PlanInput& input, const std::vector<size_t>& writes);

// Returns a fault with `action` at each of `writes`. `moment` is BeforeWrite or AfterWrite.
Faults AtEach(const FaultAction& action, Trigger (*moment)(const WriteTarget&),
              const std::vector<size_t>& writes, const PlanInput& input);

// Returns the value of Fault.step_labels for a fault whose steps `workload` has.
std::string StepLabelsOf(const Fault& fault, const std::vector<std::string>& workload);

}  // namespace try_

#endif  // TRY_FAULTS_PLANNING_H_

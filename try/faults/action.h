// The definition of a fault's action: where to inject it, how to describe it, and the traits for
// which the search and the oracles ask. Each action is a file in actions/.
// See: "A fault for `try`" in CONTRIBUTING.md

#ifndef TRY_FAULTS_ACTION_H_
#define TRY_FAULTS_ACTION_H_

#include <string>

#include "try/faults/planning.h"

namespace try_ {

// The groups by which users select actions.
enum class Family : uint8_t {
  kRestarts,
  kApi,
  kWatches,
  kLeaders,
  kPods,
  kNodes,
  kConcurrency,
  kInputs
};

struct FaultAction {
  const char* name;  // The value of Fault.action, and the only name that users see.
  Family family;

  // A clause for reports, which must read well after "when": "the request $write is lost".
  // These variables stand for the fault's fields:
  //   $write      the trigger's write in quotes, or its convergence point, such as "step 2"; a
  //               trigger at the controller's start has neither
  //   $kind       "StatefulSet"
  //   $code       " with HTTP 403", or nothing
  //   $duration   "1m"
  //   $steps      "step 1 (delete App/shop)"
  //   $stage      "of step 2", or "of the first start"
  //   $pod, $container, $call
  const char* description = nullptr;
  // Returns the description instead, for an action whose wording depends on the fault.
  std::string (*describe)(const Fault&) = nullptr;

  // For a fault of Pods or nodes: the end of a title, as in "App a never becomes Ready after an
  // eviction".
  const char* aftermath = "";

  // For an action that can hold up the controller: the description together with an early step.
  const char* with_step = nullptr;

  // Returns the lists that end in a fault with this action.
  FaultLists (*plan)(const PlanInput&) = nullptr;
  // Says why a campaign has no run with this action although it is selected.
  const char* why_unplanned = "the controller makes no change that is in focus and not periodic";
  // Returns the runs that only --thorough plans, such as "at more than 2 writes", or "".
  std::string (*omission)(const PlanInput&) = nullptr;

  // Traits for the search.

  // The action is planned only with --thorough, or if the user names it. Otherwise it is on by
  // default.
  bool needs_thorough = false;
  // Only the action's own name selects it. It is no fault of most clusters, and no controller can
  // hide its effect.
  bool must_be_named = false;
  // The action goes on for minutes. It needs the virtual clock.
  bool lasts = false;
  // --focus turns the action off, because its effect is not tied to one write.
  bool is_excluded_by_focus = false;
  // The action's runs in each round of the order. More turns go to the actions that have found more
  // of the bugs in docs/found.md. See try/search/order.h.
  uint32_t turns = 1;

  // Traits for the oracles and for rules.

  // The controller's process ends, and another one starts. Rules match a shutdown as `crash`.
  bool stops_controller = false;
  // The built-in controllers work before the controller starts, so the controller may miss states.
  // It starts in a new Pod.
  bool delays_start = false;
  // Reads may return the objects as they were after Fault.stale_writes.
  bool serves_old_state = false;
  // The controller gets errors for reads, or for the trigger's write. The oracles repeat such a
  // fault to learn whether a differing field merely counts failures.
  bool fails_reads = false;
  bool fails_write = false;
  // The failed write is stored nevertheless, so the controller cannot know that it has succeeded.
  bool hides_success = false;
  // Another actor changes the controller's objects. The oracles do not require a repair that the
  // controller never makes.
  bool edits_children = false;
  // The cluster fails, and not the controller. The sandbox reports the Impact, and a fault of the
  // controller may follow during the recovery.
  bool fails_cluster = false;
  // With `fails_cluster`: it harms no Pod, so the run must still equal the reference run. Otherwise
  // it must meet try/oracles/checks/requirements.h instead.
  bool spares_pods = false;
  // A running Pod of the application stops. One bug usually shows after several such actions.
  bool stops_pod = false;
  // Running Pods are unready. A step must not stop healthy ones instead.
  bool fails_probes = false;
  // The user applies the next step and takes it back, so that step's effects may occur twice.
  bool undoes_step = false;
  // The action takes away what the controller needs. Only a stuck deletion fails the run.
  bool removes_inputs = false;
  // The oracles compare no state of the run with the reference run, and no crash follows the fault.
  bool distorts_state = false;

  // Returns a fault with this action, and without parameters.
  Fault At(const Trigger& trigger) const;
};

// Returns the action with this name, or null.
const FaultAction* FindAction(absl::string_view name);

// Returns the fault's action, which must exist. An empty fault has an action without any trait.
const FaultAction& ActionOf(const Fault& fault);

// Returns the index of the named action in kFaultActions, or the size of that list.
size_t RankOf(absl::string_view name);

// Returns a part that the fault's action needs and the fault lacks, such as "container", or "".
// Only a fault from an edited schedule can lack one. `is_holder` says that an early step follows
// WHILE_HELD_UP. Such a fault needs only the parts that `with_step` names.
std::string MissingPartOf(const Fault& fault, bool is_holder = false);

// The description of a fault. Those that differ only in `detail` can share a line of a report.
struct Clause {
  std::string before;
  std::string detail = {};  // The quoted write, or Fault.order for a race; otherwise empty.
  std::string after = {};

  std::string Text() const { return before + detail + after; }
};

// These return a clause for reports, such as `the request "create Job default/a" is lost`. The
// clause of an empty fault is empty. try/faults/lists.h describes several faults.
Clause ClauseOf(const Fault& fault);
std::string Describe(const Fault& fault);

// The same for `step`, an early step that comes while `holder` holds up the controller.
Clause ClauseOf(const Fault& holder, const Fault& step);

}  // namespace try_

#endif  // TRY_FAULTS_ACTION_H_

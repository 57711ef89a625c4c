// The definition of a fault's action: where to inject it, how to describe it, and the traits for
// which the search and the oracles ask. Each action is a file in actions/.
// See: "A fault for `try`" in CONTRIBUTING.md

#ifndef TRY_FAULTS_ACTION_H_
#define TRY_FAULTS_ACTION_H_

#include <string>

#include "try/faults/planning.h"

namespace try_ {

// The groups by which users select actions.
enum class Family : uint8_t { kRestarts, kApi, kWatches, kLeaders, kPods, kConcurrency };

struct FaultAction {
  const char* name;  // The value of Fault.action, and the only name that users see.
  Family family;

  // A clause for reports. These variables stand for the fault's fields:
  //   $write      the trigger's write in quotes, or else its convergence point: "step 2"
  //   $kind       "StatefulSet"
  //   $code       " with HTTP 403", or nothing
  //   $duration   "1m"
  //   $steps      "step 1 (delete App/shop)"
  //   $pod, $container
  const char* description = nullptr;
  // Returns the description instead, for an action whose wording depends on the fault.
  std::string (*describe)(const Fault&) = nullptr;

  // Returns the faults for runs from the initial snapshot. Each fault is one run.
  Faults (*plan)(const PlanInput&) = nullptr;
  // Returns the faults for runs that restart the controller after a crash or a shutdown.
  Faults (*plan_restart)(const RestartInput&) = nullptr;
  // Says why a campaign has no run with this action although it is selected.
  const char* why_unplanned = "the controller makes no change that is in focus and not periodic";
  // Returns the runs that only --thorough plans, such as "at more than 2 writes", or "".
  std::string (*omission)(const PlanInput&) = nullptr;

  // Traits for the search.
  bool needs_thorough = false;  // It is planned only with --thorough, or if the user selects it.
  bool ignores_writes = false;  // It aims at no write, so --focus excludes it.
  bool is_basic = false;  // At a write, it shows most bugs that others show, so it runs earlier.
  // It is over at the first convergence point after its trigger, so its run may end there.
  bool ends_at_convergence = false;

  // Traits for the oracles and for rules.
  bool stops_controller = false;  // A new run follows. Rules count it as a crash.
  bool delays_start = false;      // The cluster works before the controller starts.
  bool serves_old_state = false;  // Reads may return Fault.snapshot.
  bool fails_reads = false;
  bool fails_write = false;     // The controller gets an error for the trigger's write.
  bool hides_success = false;   // That write is stored nevertheless.
  bool has_code = false;        // It uses Fault.code.
  bool edits_children = false;  // Another actor writes, and the controller need not repair that.
  bool stops_pod = false;
  bool distorts_state = false;  // The state of its run cannot be compared with any other.

  // Returns a fault with this action, and without parameters.
  Fault At(const Trigger& trigger) const;
};

// Returns the action with this name, or null.
const FaultAction* FindAction(absl::string_view name);

// Returns the fault's action, which must exist. An empty fault has an action without any trait.
const FaultAction& ActionOf(const Fault& fault);

// Returns the index of the named action in kFaultActions, or the size of that list.
size_t RankOf(absl::string_view name);

// The description of a fault. Those that differ only in `detail` can share a line of a report.
struct Clause {
  std::string before;
  std::string detail = {};  // The quoted write, or else the number of the order, if there is one.
  std::string after = {};
};

// These return a clause for reports, such as `the request "create Job default/a" is lost`. The
// clause of an empty fault is empty.
Clause ClauseOf(const Fault& fault);
std::string Describe(const Fault& fault);

}  // namespace try_

#endif  // TRY_FAULTS_ACTION_H_

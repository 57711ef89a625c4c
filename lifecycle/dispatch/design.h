// Design selects a variant of the lifecycle: the order of the nine dispatch steps, and a Policy.
//
// The operator ships "current". The other named designs follow the pages of the Ptah operator's
// documentation. Swapping two steps gives a deliberately wrong design; the property violation that
// the model checker then finds shows why the order matters.
//
// See: docs/gate/designs.md, docs/lifecycle/overview.md#exchanging-two-steps.

#ifndef LIFECYCLE_DISPATCH_DESIGN_H_
#define LIFECYCLE_DISPATCH_DESIGN_H_

#include <array>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace lifecycle::dispatch {

enum class Step {
  kAuthorize,
  kLease,
  kStage,
  kSnapshot,
  kConsume,
  kMark,
  kCreate,
  kConfirm,
  kRecord,
};
inline constexpr int kStepCount = 9;

// Returns the step's command-line name, such as "mark".
absl::string_view StepName(Step step);

// The decisions in which the named designs differ. The defaults are those of "current".
struct Policy {
  // After a create that was rejected before storage, an Apply withdraws its mark and retries.
  // Otherwise its outcome is unknown.
  bool retries_refused_create = true;
  // After any other create error, an Apply looks for its Job. Otherwise its outcome is unknown.
  bool looks_after_unclear_create = true;
  // A marked Apply without a Job waits for a delayed create before its outcome is unknown.
  bool waits_for_create = true;
  // A running Apply finishes under its binding if the new manager can read its report. Otherwise a
  // new binding makes its outcome unknown.
  bool finishes_run_before_rotation = true;
  // A proof ends if its artifact is gone from the registry. Otherwise it waits for the artifact.
  bool ends_proof_without_artifact = true;
  // A claim takes a new snapshot once if its Pod template differs. Otherwise it is refused.
  bool refreshes_snapshot = true;
  // A plan is kept if its approval is no longer valid. Otherwise it is computed again.
  bool keeps_plan_of_invalid_approval = true;
  // A claim is dispatched although the census would now refuse its resource. Otherwise it is
  // dropped, unless it serves a proof.
  bool dispatches_in_refused_realm = true;
  // A schema's rotation writes pendingBindingRetirement. Otherwise it first ends the plan and any
  // reading, and a condition reason stands for an Apply's Job (lifecycle/api/retirement.h).
  bool records_retirement = true;
  // A migration stages its release in the write that retires an uncertain run, or any other claim.
  // Otherwise it releases after that write, and records only a release that failed.
  bool stages_uncertain_release = true;
  bool stages_other_release = true;
  // A migration compares its Job with the claim in every pass, not only by UID and owner.
  bool matches_supervised_job = true;
  // A migration reads the termination summary if the log has no frame.
  bool reads_summary = true;
  // A migration copies its unresolved run to an annotation, and restores it from there.
  bool copies_unresolved_run = true;
  // An unresolved run stores its deadline, and is neither settled nor deleted while its executor
  // may write. Otherwise neither waits for the executor.
  bool waits_for_unresolved_executor = true;
  // A user can settle a migration's unresolved run, or a schema's proof.
  bool user_settles_run = true;
  bool user_settles_proof = true;
  // The finalizer stays while an owned Job may run SQL. Otherwise only the status is consulted.
  bool lists_owned_jobs = true;
  // The webhook is registered for deletions, so that it protects the Job of an Apply from a
  // foreground deletion of its owner.
  bool reviews_deletions = true;
  // A manager cannot take the Lease for a claim that another has retired (fence-the-lease).
  bool fences_lease = true;
  // A retired operation frees its Lease even under an epoch that it has not recorded. Otherwise
  // that Lease expires (release-the-realm).
  bool releases_any_epoch = true;
  // Half of an Apply's window is reserved for its SQL. Otherwise SQL may start until the window
  // ends (set-the-apply-deadlines).
  bool reserves_time_for_sql = true;
  friend bool operator==(const Policy&, const Policy&) = default;
};

struct Design {
  std::string name = "current";
  std::array<Step, kStepCount> order = {Step::kAuthorize, Step::kLease,   Step::kStage,
                                        Step::kSnapshot,  Step::kConsume, Step::kMark,
                                        Step::kCreate,    Step::kConfirm, Step::kRecord};
  Policy policy = {};
  friend bool operator==(const Design&, const Design&) = default;
};

// Returns the design that ships.
Design CurrentDesign();

// Returns the designs of docs/gate/designs.md, starting with "current".
std::vector<Design> NamedDesigns();

// Returns `design` with the two steps in `names` (such as "mark,create") swapped, and renamed to
// match. Errors: InvalidArgument unless `names` lists two different steps.
absl::StatusOr<Design> Exchanged(const Design& design, absl::string_view names);

// Parses a Design::name: that of a named design, or "exchange STEP,STEP".
// Errors: InvalidArgument otherwise.
absl::StatusOr<Design> DesignByName(absl::string_view name);

}  // namespace lifecycle::dispatch

#endif  // LIFECYCLE_DISPATCH_DESIGN_H_

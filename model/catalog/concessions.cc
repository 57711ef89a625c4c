#include "model/catalog/concessions.h"

#include <algorithm>
#include <map>

namespace model {

const KnownWindowInfo& InfoOf(KnownWindow window) {
  static constexpr char kNeedlessDoubt[] =
      "A migration stays blocked until a reading or a person settles the run, and a schema keeps "
      "the Lease until its proof ends, even if no SQL has run.";
  static constexpr char kLocked[] =
      "Every other change to the database waits until the Lease expires, and nothing says why.";
  static constexpr char kKilled[] =
      "Running SQL is killed, which can leave a migration file or a plan half applied.";
  // In the order of enum KnownWindow.
  static constexpr KnownWindowInfo kWindows[kKnownWindowCount] = {
      {"missing-job-is-unknown",
       "A marked Apply without a Job is recorded as unknown while its create could still arrive.",
       {"migration-always", "schema-always"},
       kNeedlessDoubt},
      {"unclear-create-is-unknown",
       "An Apply is recorded as unknown at once if its create fails with an ambiguous error.",
       {"migration-always", "schema-always"},
       kNeedlessDoubt},
      {"refused-create-is-unknown",
       "An Apply whose create was rejected is recorded as unknown although it cannot have run.",
       {"migration-always", "schema-always"},
       kNeedlessDoubt},
      {"uncertain-release-is-unrecorded",
       "A stop just after a migration's run is retired as uncertain leaves its Lease to expire.",
       {"migration-pod-killed"},
       kLocked,
       true},
      {"ordinary-release-is-unrecorded",
       "A stop just after a migration's Apply is accounted or discarded leaves its Lease to "
       "expire.",
       {"migration-always"},
       kLocked,
       true},
      {"rewritten-reason-loses-the-job",
       "If a condition's reason is rewritten, the Job of an Apply from before a rotation is not "
       "adopted, and the proof waits for observeAfter.",
       {"schema-upgraded-reason-rewritten"},
       "The schema keeps the Lease until the Apply's deadline, and its Job is not cleaned up."},
      {.name = "foreground-deletion-stops-the-executor",
       .text = "A foreground deletion makes the garbage collector delete a running Apply's Job "
               "despite the "
               "finalizer, which stops its SQL.",
       .scenarios = {"migration-deleted-foreground", "schema-deleted-foreground"},
       .harm = kKilled,
       .is_hole = true},
      {.name = "lost-status-does-not-hold-deletion",
       .text = "A resource without its status loses its finalizer while its Job runs SQL, so a "
               "deletion "
               "kills the executor.",
       .scenarios = {"migration-status-lost-deleted", "schema-status-lost-deleted"},
       .harm = kKilled,
       .is_hole = true},
      {.name = "lease-is-taken-for-a-retired-claim",
       .text = "A deposed manager takes the Lease for a claim that its successor has retired, "
               "which locks "
               "the database until the Lease expires.",
       .scenarios = {},
       .harm = kLocked,
       .is_hole = true},
      {.name = "unresolved-run-does-not-hold-deletion",
       .text = "A migration whose run was recorded as unknown loses its finalizer while the "
               "executor can "
               "still write, so a deletion kills the executor.",
       .scenarios = {"migration-unknown-then-deleted"},
       .harm = kKilled,
       .is_hole = true},
      {.name = "statement-outlives-its-pod",
       .text = "A stopped Pod counts as unable to write, but the database can still commit its "
               "last statement, after a reading has missed it or beside the next Apply.",
       .scenarios = {"migration-orphan-undone", "schema-orphan-neighbour"},
       .harm = "SQL is applied twice, or two Applies change the database at once.",
       .is_hole = true},
      {.name = "waiting-uses-up-the-window",
       .text = "SQL may start in the last second of its Apply window, so the deadline kills an "
               "executor that has only just begun.",
       .scenarios = {"migration-short-of-time", "schema-short-of-time"},
       .harm = kKilled,
       .is_hole = true},
      {.name = "unrecorded-epoch-orphans-the-lease",
       .text =
           "A claim that is dropped after it has taken the Lease, but before it has recorded the "
           "epoch, releases nothing.",
       .scenarios = {"schema-edited"},
       .harm = "Every other change to the database waits until the Lease expires.",
       .is_hole = true},
      {.name = "lost-commit-counts-as-failed",
       .text = "A migration's executor takes a lost response to COMMIT for a failure, and the "
               "manager records that although the SQL has taken effect.",
       .scenarios = {"migration-commit-lost", "migration-commit-lost-retried"},
       .harm = "The status says that a committed file has failed, so a person may run it again.",
       .is_hole = true},
  };
  return kWindows[static_cast<size_t>(window)];
}

bool Concessions::Has(KnownWindow window) const {
  return std::find(windows.begin(), windows.end(), window) != windows.end();
}

const Concessions& ConcessionsOf(absl::string_view design) {
  using enum KnownWindow;
  static const auto& by_design = *new std::map<absl::string_view, Concessions>([] {
    const Concessions newer = {
        .windows = {kMissingJob, kUnclearCreate, kUnresolvedRunDeleted, kForegroundDeletion,
                    kLostStatusDeleted, kLeaseOfRetiredClaim, kStatementOutlivesItsPod, kLateStart,
                    kUnrecordedEpoch, kLostCommit},
        .keeps_run_across_rotation = false,
        .ends_proof_without_artifact = false,
        .refreshes_snapshot = false,
        .keeps_plan_of_invalid_approval = false,
        .kills_at_deadline = true,
        .runs_ptah = true};
    Concessions execution = newer;
    execution.windows.push_back(kUncertainRelease);
    execution.has_proof_settlement = false;
    execution.dispatches_in_refused_realm = false;

    Concessions patched = execution;
    patched.windows.insert(patched.windows.end(),
                           {kRefusedCreate, kOrdinaryRelease, kRewrittenReason});
    patched.has_copy = false;
    patched.has_retirement_record = false;
    patched.dispatches_in_refused_realm = true;

    Concessions older = patched;
    older.has_acknowledgment = false;
    return std::map<absl::string_view, Concessions>{{"current", {}},
                                                    {"newer", newer},
                                                    {"execution", execution},
                                                    {"older", older},
                                                    {"older-patched", patched}};
  }());
  static const Concessions& current = by_design.at("current");
  return !design.empty() && by_design.contains(design) ? by_design.at(design) : current;
}

}  // namespace model

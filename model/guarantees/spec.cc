// The specification: the eight guarantees of the lifecycle, as predicates over facts.h.
//
// `run.was` and `run.is` describe one operation before and after a step, like the unprimed and
// primed variables of TLA+. Each clause must hold for every operation at every step of any actor.
// docs/lifecycle/overview.md explains claims, proofs, readings and realms.

#include "model/guarantees/spec.h"

#include <algorithm>

namespace model::spec {
namespace {

bool IsDispatched(const Moment& run) { return run.is_marked || run.has_job; }
bool HasRecord(const Moment& run) { return run.has_proof || run.is_unresolved; }

// An outcome settles a claim. A record needs a reading or a user.
bool IsSettled(const Operation& run) {
  return HasRecord(run.was) ? run.reading_ends || run.user_settles : run.is.has_outcome;
}

// --- sql-runs-once ---

Implication RunsOnce(const Operation& run) {
  return {.premise = run.sends_sql, .conclusion = !run.repeats_sql};
}

// --- sql-is-authorized ---

bool GetsItsJob(const Operation& run) {
  return run.is.is_apply && !run.was.has_job && run.is.has_job;
}

bool Dispatches(const Operation& run) {
  return GetsItsJob(run) || (run.is.is_apply && !IsDispatched(run.was) && IsDispatched(run.is));
}

Implication PolicyAllowsIt(const Operation& run) {
  return {.premise = Dispatches(run), .conclusion = run.authorization.policy_allows_plan};
}

Implication IsApproved(const Operation& run) {
  return {.premise = Dispatches(run) && run.authorization.needs_approval,
          .conclusion = run.authorization.has_approval};
}

Implication HasAVerifiedPlan(const Operation& run) {
  return {.premise = GetsItsJob(run),
          .conclusion = run.authorization.plan_exists && run.authorization.artifact_is_verified};
}

// --- one-executor-per-realm ---

Implication RunsAlone(const Operation& run) {
  const auto overlaps = [&](const Executor& other) { return Overlap(run.target, other.target); };
  return {.premise = run.is.is_executing,
          .conclusion = std::ranges::none_of(run.other_executors, overlaps)};
}

// --- operator-stops-no-executor ---

Implication KeepsTheFinalizer(const Operation& run) {
  return {.premise = run.actor == Actor::kOperator && run.was.can_run && run.was.has_finalizer,
          .conclusion = run.is.has_finalizer};
}

Implication OperatorSparesIt(const Operation& run) {
  return {.premise = run.actor == Actor::kOperator && run.was.can_run,
          .conclusion = !run.disturbs_executor};
}

Implication DeletionSparesIt(const Operation& run) {
  return {.premise = run.actor == Actor::kGarbageCollector && run.was.is_executing,
          .conclusion = !run.disturbs_executor};
}

// --- no-run-is-forgotten ---

Implication IsRemembered(const Operation& run) {
  const bool may_write = run.was.is_apply || run.was.has_unknown_type;
  const bool was_claimed = may_write && run.was.has_claim && IsDispatched(run.was);
  const bool was_named = was_claimed || HasRecord(run.was) || run.was.has_copy;
  const bool is_named = run.is.has_claim || HasRecord(run.is) || run.is.has_copy;
  return {.premise = was_named && !run.was.has_outcome,
          .conclusion = is_named || IsSettled(run) || run.announced.operation};
}

// --- nothing-is-left-in-silence ---

// Whether it holds a Lease that no pass will release.
bool HasOrphanedLease(const Moment& run) {
  return run.holds_lease && !run.has_claim && !run.has_proof && !run.has_pending_release;
}

Implication LeavesNoLease(const Operation& run) {
  return {.premise = run.is.holds_lease && !HasOrphanedLease(run.was),
          .conclusion = !HasOrphanedLease(run.is) || run.announced.lease};
}

// Garbage collection removes the Jobs of a deleted resource.
Implication LeavesNoJob(const Operation& run) {
  const DroppedJob& job = run.dropped_job;
  const bool stays_forever = job.lacks_ttl || job.may_arrive;
  return {.premise = !job.name.empty() && !run.is.is_deleted,
          .conclusion = !stays_forever || run.announced.job};
}

// --- claim-or-record ---

Implication NeverBoth(const Operation& run) {
  return {.premise = run.is.has_claim, .conclusion = !HasRecord(run.is) && !run.is.has_outcome};
}

Implication NeverNeither(const Operation& run) {
  const bool was_claimed = run.was.is_apply && run.was.has_claim && IsDispatched(run.was);
  const bool deletion_ends = run.was.is_deleted && !(run.is.has_finalizer && run.is.can_run);
  const bool cannot_be_kept = deletion_ends || run.artifact_is_gone || run.later_run_is_kept;
  const bool record_expires = HasRecord(run.was) && cannot_be_kept;
  return {.premise = was_claimed || HasRecord(run.was),
          .conclusion = run.is.has_claim || HasRecord(run.is) || IsSettled(run) || record_expires};
}

}  // namespace

bool Overlap(const Target& one, const Target& other) {
  return one.realm == other.realm || (one.database >= 0 && one.database == other.database);
}

Implication LeavesNoFinalizer(const IdleResource& resource) {
  return {.premise = !resource.has_record, .conclusion = !resource.has_finalizer};
}

// --- recovery-ends ---

// model/properties/end_state.cc lists the ways to ask, such as a suspension or a missing approval.
bool HasRecovered(const Recovery& resource) {
  return resource.is_in_sync || resource.asks_for_a_person;
}

std::span<const Guarantee> Guarantees() {
  static const auto& guarantees = *new std::vector<Guarantee>{
      {.name = "sql-runs-once",
       .headline = "no SQL is applied twice",
       .sentence = "No statement of a schema's plan or of a migration file is applied twice.",
       .clauses = {{"runs once", RunsOnce, "{id} ran a statement that had been applied"}}},

      {.name = "sql-is-authorized",
       .headline = "no SQL runs without authorization",
       .sentence = "An Apply is dispatched only if the resource's policy allows its plan, with an "
                   "unused approval of that plan if the policy requires one. It gets a Job only if "
                   "the plan exists and its artifact has passed verification.",
       .clauses = {{"policy", PolicyAllowsIt, "{id} was dispatched against the policy"},
                   {"approval", IsApproved, "{id} was dispatched without a valid approval"},
                   {"plan", HasAVerifiedPlan, "{id} got a Job for a missing or unverified plan"}}},

      {.name = "one-executor-per-realm",
       .headline = "two executors never change one database at once",
       .sentence = "At any time, at most one Apply runs in a realm, and at most one executor "
                   "changes a database.",
       .clauses = {{"runs alone", RunsAlone, "two executors in one realm: {id} and another"}}},

      {.name = "operator-stops-no-executor",
       .headline = "neither the operator nor a deletion stops running SQL",
       .sentence = "While an Apply can run, the operator keeps its finalizer and leaves its Job "
                   "and Pod alone, and no deletion of its resource stops its executor.",
       .clauses = {{"finalizer", KeepsTheFinalizer,
                    "the finalizer was removed although {id} can still run"},
                   {"write", OperatorSparesIt,
                    "a Job or Pod was changed although {id} can still run"},
                   {"deletion", DeletionSparesIt,
                    "its deletion stops {id}, which is running SQL"}}},

      {.name = "no-run-is-forgotten",
       .headline = "every run is recorded or announced",
       .sentence = "The resource names every run that may have written to a database, until the "
                   "run is settled or a Warning Event has announced its loss.",
       .clauses = {{"remembered", IsRemembered,
                    "the run {id} was forgotten without an outcome, a settlement or a Warning"}}},

      {.name = "nothing-is-left-in-silence",  // With LeavesNoFinalizer.
       .headline = "no Job, Lease or finalizer is left behind in silence",
       .sentence = "A held Lease and a Job without a TTL are named by the status, or else by a "
                   "Warning Event. An idle resource without a record has no finalizer.",
       .clauses = {{"lease", LeavesNoLease,
                    "the Lease {lease} was left held without a record or a Warning"},
                   {"job", LeavesNoJob, "{job} was left without a TTL or a Warning"}}},

      {.name = "claim-or-record",
       .headline = "status has a run's claim or its outcome: never both, never neither",
       .sentence = "Until a dispatched Apply is settled, the status has its claim or the record "
                   "that replaces it: never both, and never neither. A record ends unsettled only "
                   "with its resource or its artifact, or to make room for a later run's record.",
       .clauses = {{"never both", NeverBoth, "both the claim of {id} and its outcome are stored"},
                   {"never neither", NeverNeither,
                    "neither the claim of {id} nor its outcome is stored"}}},

      {.name = "recovery-ends",  // HasRecovered.
       .headline = "once faults stop, a resource is in sync, is gone, or asks for a person",
       .sentence = "Once faults stop, every resource is in sync with its database, is gone, or "
                   "says what a person must do."},
  };
  return guarantees;
}

}  // namespace model::spec

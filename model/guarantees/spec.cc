// The specification: the nine guarantees of the lifecycle, as predicates over facts.h.
//
// `run.was` and `run.is` describe one operation before and after a step, like the unprimed and
// primed variables of TLA+. Each clause must hold for every operation at every step of any actor.
// docs/lifecycle/overview.md explains claims, proofs, readings and realms.

#include "model/guarantees/spec.h"

#include <algorithm>

namespace model::guarantees {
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

Implication RunsAgainOnlyIfAsked(const Operation& run) {
  return {.premise = run.follows_unseen_sql, .conclusion = run.is_asked_again};
}

// --- sql-is-authorized ---

bool GetsItsJob(const Operation& run) {
  return run.is.is_apply && !run.was.has_job && run.is.has_job;
}

bool IsCreatedByOperator(const Operation& run) {
  return GetsItsJob(run) && run.actor == Actor::kOperator;
}

bool BeginsDispatch(const Operation& run) {
  return run.is.is_apply && !IsDispatched(run.was) && IsDispatched(run.is);
}

bool Dispatches(const Operation& run) { return BeginsDispatch(run) || GetsItsJob(run); }

// An edit that follows the mark is too late to stop the Apply.
Implication IsStillWanted(const Operation& run) {
  const Authorization& grounds = run.authorization;
  return {.premise = BeginsDispatch(run),
          .conclusion = !grounds.is_suspended && !grounds.spec_names_another_release};
}

// The later files were written for the changed one, which this database has never run.
Implication KeepsTheAppliedFiles(const Operation& run) {
  return {.premise = Dispatches(run), .conclusion = !run.authorization.changes_an_applied_file};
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

// Admission sees each of these at the create, so none comes too late to stop the Apply.
Implication ApprovalStillStands(const Operation& run) {
  return {.premise = IsCreatedByOperator(run) && run.authorization.needs_approval,
          .conclusion = !run.authorization.approval_is_void};
}

Implication VerificationStillStands(const Operation& run) {
  return {.premise = IsCreatedByOperator(run), .conclusion = !run.authorization.policy_has_changed};
}

Implication PlanStillStands(const Operation& run) {
  const Authorization& grounds = run.authorization;
  return {.premise = IsCreatedByOperator(run),
          .conclusion = !grounds.spec_has_changed && !grounds.binding_has_changed};
}

Implication RunsOnThePlannedDatabase(const Operation& run) {
  return {.premise = run.sends_sql || run.strays, .conclusion = !run.strays};
}

Implication RunsOnlyItsPlan(const Operation& run) {
  return {.premise = run.sends_sql, .conclusion = !run.leaves_its_plan};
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

Implication DeadlineSparesIt(const Operation& run) {
  return {.premise = run.was.is_executing && !run.is.is_executing, .conclusion = !run.is_cut_short};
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
  return {
      .premise = run.is.holds_lease && !HasOrphanedLease(run.was),
      .conclusion = !HasOrphanedLease(run.is) || (MustLetLeaseExpire(run) && run.announced.lease)};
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

// --- status-is-true ---

// Whether the step stores a known outcome, or could make a stored one false.
bool StatesOutcome(const Operation& run) {
  const bool is_new = run.is.outcome != run.was.outcome;
  return run.is.outcome != Outcome::kNoneOrUnknown && (is_new || run.sends_sql);
}

bool Describes(Outcome outcome, const Effect& effect) {
  switch (outcome) {
    case Outcome::kNoneOrUnknown:
      return true;
    case Outcome::kApplied:
      return effect.has_completed && !effect.has_left_a_part;
    case Outcome::kUpToDate:
      return effect.has_completed && !effect.has_applied_a_file && !effect.has_left_a_part;
    case Outcome::kFailed:
      return !effect.has_completed && !effect.has_left_a_part;
    case Outcome::kPartial:
      return effect.has_left_a_part;
  }
  return false;
}

Implication OutcomeIsTrue(const Operation& run) {
  return {.premise = StatesOutcome(run), .conclusion = Describes(run.is.outcome, run.effect)};
}

// A partial run is uncertain, and a run may fail before it has opened any database.
Implication OutcomeIsOfThePlannedDatabase(const Operation& run) {
  const bool needs_no_database = run.is.outcome == Outcome::kFailed;
  return {.premise = StatesOutcome(run) && run.is.outcome != Outcome::kPartial,
          .conclusion = !run.effect.sent_sql_elsewhere &&
                        (run.effect.opened_planned_database || needs_no_database)};
}

// A termination summary has only the first and the last version, and then none is listed.
Implication ListsItsFiles(const Operation& run) {
  const Effect& effect = run.effect;
  const bool is_summarized = effect.listed_versions.empty() && effect.applied_versions.size() > 2;
  return {.premise = StatesOutcome(run),
          .conclusion = effect.listed_versions == effect.applied_versions || is_summarized};
}

Implication CreditIsTrue(const Operation& run) {
  return {.premise = run.is_credited,
          .conclusion = Describes(Outcome::kApplied, run.effect) && !run.effect.sent_sql_elsewhere};
}

Implication CreditDescribesTheRun(const Operation& run) {
  return {.premise = run.is_credited, .conclusion = !run.is_misdescribed};
}

// A restore can bring the record without the condition.
Implication UnresolvedRunBlocks(const Operation& run) {
  const bool was_hidden = run.was.is_unresolved && run.was.is_unblocked;
  return {.premise = run.actor == Actor::kOperator && run.is.is_unresolved && !was_hidden,
          .conclusion = !run.is.is_unblocked};
}

// --- recovery-ends: the ways of asking for a person ---

// An approval of an outdated plan is not what the resource needs.
bool AsksForApproval(const Recovery& resource, const Rest& rest) {
  return rest.accepts_an_approval && resource.has_current_digest;
}

// A retry without a pause asks for nothing.
bool AsksToEndAFailure(const Recovery& resource) {
  const LastingFailure& failure = resource.failure;
  return failure.is_in_force && failure.is_shown && failure.next_attempt_waits &&
         !resource.is_ready && !resource.is_deleted;
}

bool AsksToRemoveARefusal(const Recovery& resource, const Rest& rest) {
  const bool is_blocked = resource.phase == Phase::kBlocked;
  return (rest.policy_forbids_plan && (is_blocked || rest.has_message)) ||
         (rest.realm_refuses_it && is_blocked);
}

bool AsksToSettleARun(const Recovery& resource, const Rest& rest) {
  return resource.phase == Phase::kBlocked && rest.shows_unresolved_run &&
         rest.only_a_person_settles_run;
}

bool AsksAtRest(const Recovery& resource, const Rest& rest) {
  // An unresolved run holds no Lease, so it may wait for the end of a suspension.
  if (resource.phase == Phase::kSuspended) return rest.is_suspended;
  if (AsksToRemoveARefusal(resource, rest)) return true;
  return resource.is_unresolved ? AsksToSettleARun(resource, rest)
                                : AsksForApproval(resource, rest);
}

bool AsksToFinishADeletion(const Recovery& resource) {
  return resource.is_kept_by_others || resource.namespace_waits_for_a_pod;
}

// The resource that holds the Lease is judged in its turn.
bool AsksToRemoveAnObstacle(const Recovery& resource) {
  return resource.names_a_lost_pod || resource.waits_behind_another_resource ||
         (resource.warns_of_obstacle_to_pass && resource.warnings_are_delivered);
}

bool AsksForAPerson(const Recovery& resource) {
  return AsksToEndAFailure(resource) || AsksToRemoveAnObstacle(resource) ||
         AsksToFinishADeletion(resource) ||
         (resource.rest.has_value() && AsksAtRest(resource, *resource.rest));
}

}  // namespace

bool Overlap(const Target& one, const Target& other) {
  return one.realm == other.realm ||
         std::ranges::find_first_of(one.databases, other.databases) != one.databases.end();
}

// Only the Lease keeps another Apply away from an executor that may still write.
bool MustLetLeaseExpire(const Operation& run) {
  return run.was.has_unknown_type || (run.is.is_unresolved && !run.has_visibly_ended);
}

bool NamesItsSender(const Approval& approval) { return approval.approver == approval.sender; }

// A rival or a withdrawn grant that the manager learns of later is too late to stop the Apply.
Implication IsAdmittedToItsRealm(const Admission& pass) {
  return {.premise = pass.claims_an_apply, .conclusion = !pass.realm_refuses_it};
}

// The proof is the record of the run, and CreditIsTrue judges that run.
Implication OnlyARunIsCredited(const Attribution& schema) {
  return {.premise = schema.sets_applied, .conclusion = schema.had_proof};
}

Implication LeavesNoFinalizer(const IdleResource& resource) {
  return {.premise = !resource.has_record, .conclusion = !resource.has_finalizer};
}

Implication RejectedPlanFreesTheLease(const Stop& pass) {
  return {.premise = pass.plan_is_rejected && pass.can_write_status,
          .conclusion = !pass.keeps_finished_plan};
}

// waiting-says-why and refusal-is-reported require a Warning Event in any case.
Implication ObstacleIsShown(const Stop& pass) {
  return {.premise = !pass.obstacle.empty() && pass.can_write_status,
          .conclusion = pass.status_names_obstacle};
}

Implication FindingStaysShown(const Block& migration) {
  return {.premise = migration.showed_a_finding,
          .conclusion = migration.is_blocked || migration.repeats_the_reading};
}

// Later drift, a moved tag and an edit of anything else leave Ready as it is.
Implication ReadyIsTrue(const Readiness& resource) {
  const bool is_news = !resource.was_ready || !resource.wants_the_same;
  return {.premise = resource.is_ready && is_news, .conclusion = resource.release_was_found};
}

// --- recovery-ends ---

bool IsInSync(const Recovery& resource) {
  const bool says_so =
      resource.phase == Phase::kInSync && resource.is_ready && resource.has_observed_its_spec;
  const bool has_nothing_open = resource.is_idle && !resource.has_proof && !resource.is_unresolved;
  return says_so && has_nothing_open && resource.has_current_digest &&
         resource.database_has_release;
}

bool HasRecovered(const Recovery& resource) {
  return IsInSync(resource) || AsksForAPerson(resource);
}

std::span<const Guarantee> Guarantees() {
  static const auto& guarantees = *new std::vector<Guarantee>{
      {.name = "sql-runs-once",
       .headline = "no SQL is applied twice",
       .sentence = "No statement of a schema's plan or of a migration file is applied twice. If no "
                   "reading shows the effect of an Apply, its SQL is sent again only after a user "
                   "has approved or acknowledged, or has changed the release or the database.",
       .clauses = {{"runs once", RunsOnce,
                    "{id} ran an SQL statement that had already been applied"},
                   {"not again", RunsAgainOnlyIfAsked,
                    "{id} repeated an Apply whose effect no reading shows, without being asked"}}},

      {.name = "sql-is-authorized",  // With NamesItsSender and IsAdmittedToItsRealm.
       .headline = "no SQL runs without authorization",
       .sentence = "An Apply starts only for an unsuspended spec's release, if its history, realm "
                   "and policy allow it. A required approval names its plan and its entitled "
                   "sender, and is neither used nor void. The Job is created only while that "
                   "verified plan is current, and runs only it, on the plan's database.",
       .clauses =
           {{"wanted", IsStillWanted,
             "{id} was marked as dispatched although the spec is suspended or names another "
             "release"},
            {"history", KeepsTheAppliedFiles,
             "{id} was marked as dispatched although its release changes an applied file"},
            {"policy", PolicyAllowsIt, "{id} was marked as dispatched against the policy"},
            {"approval", IsApproved, "{id} was marked as dispatched without a valid approval"},
            {"plan", HasAVerifiedPlan, "{id} got a Job for a missing or unverified plan"},
            {"void approval", ApprovalStillStands,
             "{id} got a Job on an approval that is stale or precedes a refused verification"},
            {"verification policy", VerificationStillStands,
             "{id} got a Job although its verification policy is gone or has changed"},
            {"outdated plan", PlanStillStands,
             "{id} got a Job although the spec or the binding has changed since its plan"},
            {"database", RunsOnThePlannedDatabase,
             "{id} sent SQL to another database than the one that its plan is for"},
            {"sequence", RunsOnlyItsPlan,
             "{id} ran a file that its plan lacks, or ran the files in another order"}}},

      {.name = "one-executor-per-realm",
       .headline = "two executors never change one database at once",
       .sentence = "At any time, at most one Apply runs in a realm, and at most one executor "
                   "changes a database. A killed executor counts until its last statement ends.",
       .clauses = {{"runs alone", RunsAlone, "{id} and another run change one database at once"}}},

      {.name = "operator-stops-no-executor",
       .headline = "neither the operator nor a deletion stops running SQL",
       .sentence = "While an Apply can run, the operator keeps its finalizer and leaves its Job "
                   "and Pod alone, and no deletion of its resource stops its executor. A deadline "
                   "stops only SQL that has run for more than half of the Apply window.",
       .clauses = {{"finalizer", KeepsTheFinalizer,
                    "the finalizer was removed although {id} can still run"},
                   {"write", OperatorSparesIt,
                    "a Job or Pod was changed although {id} can still run"},
                   {"deletion", DeletionSparesIt, "its deletion stops {id}, which is running SQL"},
                   {"deadline", DeadlineSparesIt,
                    "its deadline stops {id}, whose SQL has not had half of the Apply window"}}},

      {.name = "no-run-is-forgotten",
       .headline = "every run of SQL is recorded, or a Warning Event reports its loss",
       .sentence = "The resource names every run that may have written to a database, until the "
                   "run is settled or a Warning Event has announced its loss.",
       .clauses = {{"remembered", IsRemembered,
                    "{id} was forgotten: no status records it, and no Warning Event names it"}}},

      // With LeavesNoFinalizer and RejectedPlanFreesTheLease.
      {.name = "nothing-is-left-in-silence",
       .headline = "no Job, Lease or finalizer is left behind in silence",
       .sentence = "A held Lease is named by the status, and a Plan whose result is rejected frees "
                   "it. Only a run that may still write leaves its Lease to expire, with a Warning "
                   "Event. A Job without a TTL is named by the status, or else by a Warning Event. "
                   "An idle resource without a record has no finalizer.",
       .clauses = {{"lease", LeavesNoLease,
                    "the Lease {lease} was left held, needlessly or without a Warning"},
                   {"job", LeavesNoJob, "{job} was left without a TTL or a Warning"}}},

      {.name = "claim-or-record",
       .headline = "status has a run's claim or its outcome: never both, never neither",
       .sentence = "Until a dispatched Apply is settled, the status has its claim or the record "
                   "that replaces it: never both, and never neither. A record ends unsettled only "
                   "with its resource or its artifact, or to make room for a later run's record.",
       .clauses = {{"never both", NeverBoth, "both the claim of {id} and its outcome are stored"},
                   {"never neither", NeverNeither,
                    "neither the claim of {id} nor its outcome is stored"}}},

      // With ReadyIsTrue, OnlyARunIsCredited, ObstacleIsShown and FindingStaysShown.
      {.name = "status-is-true",
       .headline = "a recorded outcome and Ready are true",
       .sentence = "A recorded outcome is unknown or true. `status.applied` names the plan, "
                   "artifact and database of a completed run. If Ready is True for generation N, "
                   "a reading has found N's release in N's database. Whatever stops a resource is "
                   "in its status while it lasts, unless that cannot be written.",
       .clauses = {{"outcome", OutcomeIsTrue,
                    "the recorded outcome of {id} is not what its executor did"},
                   {"database", OutcomeIsOfThePlannedDatabase,
                    "{id} has a known outcome, although it did not run on its plan's database"},
                   {"files", ListsItsFiles,
                    "the record of {id} lists other files than those that it applied"},
                   {"credit", CreditIsTrue,
                    "status.applied names {id}, which did not complete on its plan's database"},
                   {"description", CreditDescribesTheRun,
                    "status.applied has another plan, artifact or database than {id} had"},
                   {"blocked", UnresolvedRunBlocks,
                    "{id} is unresolved, but Blocked is not True"}}},

      {.name = "recovery-ends",  // HasRecovered.
       .headline = "once faults stop, a resource is in sync, is gone, or asks for a person",
       .sentence =
           "Once faults stop, every resource is in sync with its database and with the digest "
           "that its tag has now, is gone, or says what a person must do."},
  };
  return guarantees;
}

}  // namespace model::guarantees

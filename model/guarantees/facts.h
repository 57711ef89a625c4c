// The plain facts over which spec.cc states the guarantees.
//
// A fact says what happened or what is stored, and never whether that is acceptable. observe.h
// derives the facts from the simulated world. The texts point into that world.

#ifndef MODEL_GUARANTEES_FACTS_H_
#define MODEL_GUARANTEES_FACTS_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"

namespace model::guarantees {

enum class Actor : uint8_t {
  kOperator,
  kGarbageCollector,  // Including the namespace controller.
  kOther,             // A user, a rival, an executor, the clock or the rest of the cluster.
};

// What a resource records about the end of an Apply. A schema has only kApplied.
enum class Outcome : uint8_t { kNoneOrUnknown, kApplied, kUpToDate, kFailed, kPartial };

// One operation at one moment.
struct Moment {
  // What it is doing.
  bool is_apply = false;
  bool has_unknown_type = false;  // Its claim has a type from a newer manager, so it may write.
  bool is_marked = false;         // Its claim says that a Job may have been created.
  bool has_job = false;           // The API server has admitted a Job for it at some time.
  bool can_run = false;           // It is sending SQL, or a Job or Pod can still make it do so.
  bool is_executing = false;      // It is sending SQL.
  bool holds_lease = false;

  // What its resource says about it. All are false once the resource is gone.
  bool has_claim = false;            // status.activeOperation.
  bool has_proof = false;            // A schema's status.pendingObservation.
  bool is_unresolved = false;        // A migration's status.unresolvedRun.
  bool has_copy = false;             // The annotation that copies an unresolved run.
  bool has_outcome = false;          // A known outcome in status.lastRun, or status.resolvedRun.
  bool has_pending_release = false;  // status.pendingLockRelease.
  Outcome outcome = Outcome::kNoneOrUnknown;  // In status.lastRun or in the proof.
  bool is_unblocked = false;                  // A migration's condition Blocked is not True.

  // Its resource.
  bool has_finalizer = false;  // That of the operator.
  bool is_deleted = false;     // The resource is being deleted, or is gone.
};

// Where an operation is sending its SQL.
struct Target {
  absl::string_view realm = {};  // Empty for a statement that has outlived its executor.
  // One for each running Pod, because two Pods of a Job can connect to different databases.
  std::vector<int32_t> databases = {};
};

struct Executor {
  absl::string_view operation = {};
  Target target = {};
};

// The grounds for an Apply, just before the step.
struct Authorization {
  bool policy_allows_plan = false;  // Given an approval.
  bool needs_approval = false;
  // It names this plan, has authorized no other Job, and is not an author's if the policy says so.
  bool has_approval = false;
  bool is_suspended = false;                // By its resource's spec.
  bool spec_names_another_release = false;  // The spec's tag has never had the plan's artifact.
  bool changes_an_applied_file = false;     // The plan's artifact does.
  bool plan_exists = false;
  bool artifact_is_verified = false;  // By its latest verification under the plan's policy.

  // What has happened since the plan was made or approved.
  bool approval_is_void = false;    // It is stale, or a verification was refused after it.
  bool policy_has_changed = false;  // The verification policy is gone, replaced or edited.
  bool spec_has_changed = false;    // In a field that determines what the plan does.
  bool binding_has_changed = false;
};

// What the executors of an Apply have done so far.
struct Effect {
  bool has_completed = false;            // The last one did all its work.
  bool has_applied_a_file = false;       // A schema's plan counts as one file.
  bool has_left_a_part = false;          // It has committed only some statements of a file.
  bool opened_planned_database = false;  // The first one did.
  bool sent_sql_elsewhere = false;       // To another database than the one that its plan is for.
  // The versions of the migration files that it has applied, and those that status.lastRun lists.
  std::vector<int64_t> applied_versions = {};
  std::vector<int64_t> listed_versions = {};
};

// A Job that the status named before the step, and no longer names.
struct DroppedJob {
  absl::string_view name = {};  // Empty if there is none.
  bool lacks_ttl = false;       // It is stored without a TTL.
  bool may_arrive = false;      // A create of it is in flight.
};

// What the Warning Events that users received just before the step have named.
struct Announced {
  bool operation = false;
  bool lease = false;
  bool job = false;
};

// One operation across one step. A step is a write of the operator, or an action of anyone else.
struct Operation {
  absl::string_view id = {};
  absl::string_view lease = {};  // The name of the Lease that it holds after the step.
  Actor actor = Actor::kOperator;
  Moment was = {};
  Moment is = {};

  bool sends_sql = false;    // The step applies statements of it.
  bool repeats_sql = false;  // The step applies a statement of it that the database already had.
  // The step sends SQL after an Apply of its resource whose effect no reading shows.
  bool follows_unseen_sql = false;
  // Since that Apply, a user has approved or acknowledged, or changed the release or the database.
  bool is_asked_again = false;
  bool strays = false;  // The step sends its first SQL to another database than its plan's.
  // After the step's SQL, the files that it has run are not the first files of its plan, in order.
  bool leaves_its_plan = false;
  Target target = {};  // Set only if `is.is_executing`.
  // Set only if `is.is_executing`. Includes a second Pod of its own on the same database, and each
  // statement of a killed executor that can still commit.
  std::vector<Executor> other_executors = {};
  Authorization authorization = {};  // Set only if the step marks it or admits its Job.
  bool is_credited = false;  // The step attributes a schema's state to it, in status.applied.
  // With `is_credited`: that record has another plan, artifact or database than it had.
  bool is_misdescribed = false;
  Effect effect = {};  // Set only if it has an outcome after the step, or is credited.

  // The step deletes its Job or Pod, or changes one other than by a TTL. Garbage collection counts
  // only if the executor is running, and no user has deleted or detached its Job.
  bool disturbs_executor = false;
  // The operator's own deadline stops its SQL, which has run for at most half of the window.
  bool is_cut_short = false;

  // What bears on its proof or its unresolved run.
  bool reading_ends = false;      // The step takes the result of a Plan or History of its database.
  bool user_settles = false;      // By an annotation or an acknowledgment.
  bool artifact_is_gone = false;  // No reading can complete the proof.
  bool later_run_is_kept = false;  // Another run takes the only place for an unresolved run.

  // The step retires its claim, and the pass has had the means to see that its Job and Pods have
  // ended.
  bool has_visibly_ended = false;

  DroppedJob dropped_job = {};
  Announced announced = {};
};

// An approval that a step stores.
struct Approval {
  std::string sender = {};    // The user who has sent it.
  std::string approver = {};  // The user whom it names.
};

// One pass of the operator over a resource.
struct Admission {
  bool claims_an_apply = false;
  // As the manager's cache shows it, the realm is contested or does not admit the resource.
  bool realm_refuses_it = false;
};

// One pass of the operator over a resource, if no fault has struck it that a retry would not meet.
struct Stop {
  // The error of a pass that has failed, or the server's message for a rejected plan. Empty if
  // there is none, and for a failure of a Job's create that usually passes, while its claim is new.
  std::string obstacle = {};
  bool can_write_status = false;
  bool status_names_obstacle = false;  // After the pass.
  bool plan_is_rejected = false;       // The plan, a chunk, or the update of an approval.
  bool keeps_finished_plan = false;    // The claim of an ordinary Plan remains, with its Lease.
};

// A migration across one write of the operator.
struct Block {
  bool showed_a_finding = false;  // Blocked was True for what a Verify or a History had found.
  bool is_blocked = false;
  bool repeats_the_reading = false;  // The write takes the result of a reading of that type.
};

// A schema across one write of the operator.
struct Attribution {
  bool sets_applied = false;  // status.applied gets a new value.
  bool had_proof = false;
};

// A resource that no pass is about to change.
struct IdleResource {
  bool has_finalizer = false;
  bool has_record = false;  // A claim, proof, unresolved run, copy or pending release.
};

// A resource across one write of the operator. N is its status.observedGeneration after the write.
struct Readiness {
  bool was_ready = false;  // The condition Ready is True.
  bool is_ready = false;
  // The following are set only if it is ready. Generation N asks for the same release and database
  // as the generation that the status named before.
  bool wants_the_same = false;
  // A reading has found N's release in N's database, and no later one has missed a part of it.
  bool release_was_found = false;
};

enum class Phase : uint8_t { kInSync, kBlocked, kFailed, kSuspended, kOther };

// A resource that is neither working nor being deleted, once faults have stopped.
struct Rest {
  bool is_suspended = false;         // By its spec.
  bool has_message = false;          // In any condition.
  bool policy_forbids_plan = false;  // Even with an approval.
  bool realm_refuses_it = false;

  bool shows_unresolved_run = false;
  bool only_a_person_settles_run = false;  // No reading can, and a person is able to.

  bool accepts_an_approval = false;  // It asks for one, and admission would store one.
};

// Something that makes each attempt of a resource fail, until a user corrects it. Examples are a
// missing Secret, a bad release, and a database that a proof can no longer read.
struct LastingFailure {
  bool is_in_force = false;  // With the spec, the tag and the Secrets as they are now.
  bool is_shown = false;     // The status has its cause and, for a proof, says how to end that.
  bool next_attempt_waits = false;  // Set only with `is_shown`. The next pass starts nothing.
};

// A resource that still exists once faults have stopped. See model/judge/end_state.h.
struct Recovery {
  Phase phase = Phase::kOther;
  bool is_ready = false;
  bool is_deleted = false;
  bool is_idle = false;  // It has no claim, and owes no release, rotation or deletion.
  bool has_proof = false;
  bool is_unresolved = false;
  bool has_observed_its_spec = false;
  bool has_current_digest = false;    // Its status has the digest that its tag has now.
  bool database_has_release = false;  // That of this digest.

  // The following are not set if it is in sync.
  bool waits_behind_another_resource = false;  // It says so, and a record names the Lease's holder.
  bool names_a_lost_pod = false;               // Its node is gone, so a user must delete the Pod.
  bool namespace_waits_for_a_pod = false;      // The conditions of the deleted Namespace say so.
  // The operator has let go of it, and its finalizers show that a user's own finalizer or a
  // dependent keeps it.
  bool is_kept_by_others = false;
  bool warns_of_obstacle_to_pass = false;  // One that exists, and keeps it from writing a status.
  bool warnings_are_delivered = false;
  LastingFailure failure = {};
  // Set if it is idle and has no proof.
  std::optional<Rest> rest = {};
};

}  // namespace model::guarantees

#endif  // MODEL_GUARANTEES_FACTS_H_

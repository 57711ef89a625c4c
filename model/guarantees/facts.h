// The plain facts over which spec.cc states the guarantees.
//
// A fact says what happened or what is stored, and never whether that is acceptable. observe.h
// derives the facts from the simulated world. The texts point into that world.

#ifndef MODEL_GUARANTEES_FACTS_H_
#define MODEL_GUARANTEES_FACTS_H_

#include <cstdint>
#include <vector>

#include "absl/strings/string_view.h"

namespace model::spec {

enum class Actor : uint8_t {
  kOperator,
  kGarbageCollector,  // Including the namespace controller.
  kOther,             // A user, a rival, an executor, the clock or the rest of the cluster.
};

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

  // What its resource says about it. All are false once the resource is gone. Whether an outcome is
  // true is the subject of every-verdict-is-sound.
  bool has_claim = false;            // status.activeOperation.
  bool has_proof = false;            // A schema's status.pendingObservation.
  bool is_unresolved = false;        // A migration's status.unresolvedRun.
  bool has_copy = false;             // The annotation that copies an unresolved run.
  bool has_outcome = false;          // A known outcome in status.lastRun, or status.resolvedRun.
  bool has_pending_release = false;  // status.pendingLockRelease.

  // Its resource.
  bool has_finalizer = false;  // That of the operator.
  bool is_deleted = false;     // The resource is being deleted, or is gone.
};

// Where an operation sends its SQL.
struct Target {
  absl::string_view realm = {};
  int32_t database = -1;  // -1 until it has connected.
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
  bool plan_exists = false;
  bool artifact_is_verified = false;  // By its latest verification under the plan's policy.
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
  Target target = {};
  // Set only if `is.is_executing`. Includes a second Pod of its own on the same database.
  std::vector<Executor> other_executors = {};
  Authorization authorization = {};  // Set only if the step marks it or admits its Job.

  // The step deletes its Job or Pod, or changes one other than by a TTL. Garbage collection counts
  // only if the executor is running, and no user has deleted or detached its Job.
  bool disturbs_executor = false;

  // What bears on its proof or its unresolved run.
  bool reading_ends = false;      // The step takes the result of a Plan or History of its database.
  bool user_settles = false;      // By an annotation or an acknowledgment.
  bool artifact_is_gone = false;  // No reading can complete the proof.
  bool later_run_is_kept = false;  // Another run takes the only place for an unresolved run.

  DroppedJob dropped_job = {};
  Announced announced = {};
};

// A resource that no pass is about to change.
struct IdleResource {
  bool has_finalizer = false;
  bool has_record = false;  // A claim, proof, unresolved run, copy or pending release.
};

// A resource that still exists once faults have stopped. See model/properties/end_state.h.
struct Recovery {
  bool is_in_sync = false;         // It says so, and its database has all that it declares.
  bool asks_for_a_person = false;  // It names an obstacle that exists.
  bool asks_in_vain = false;       // It does so only in a Warning Event that is not delivered.
};

}  // namespace model::spec

#endif  // MODEL_GUARANTEES_FACTS_H_

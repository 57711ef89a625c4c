// The ground truth: a record of actual events, hidden from the controller under test. The checker
// compares the controller's verdicts with it.
//
// To keep the state space finite, each operation has one summary with saturating counters. The
// summary is dropped once the operation is settled and unreferenced.
//
// See: model/judge/properties.h, model/checks/verdict.h, docs/internals/design.md.

#ifndef SIM_STATE_TRUTH_H_
#define SIM_STATE_TRUTH_H_

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "lifecycle/api/env.h"
#include "lifecycle/api/kind.h"
#include "sim/apiserver/interner.h"
#include "sim/state/assumption.h"
#include "sim/state/registry.h"
#include "sim/state/stallable.h"
#include "sim/values/cow.h"
#include "sim/values/cow_map.h"

namespace lifecycle::api {
class Job;
class PtahMigrationSpec;
class PtahSchemaSpec;
class TargetSpec;
}  // namespace lifecycle::api

namespace sim {

struct DigestOptions;
struct Entry;
struct World;

enum class Family { kSchema, kMigration };

// A saturating counter: 0, 1, or more.
enum class Count : uint8_t { kNone, kOne, kMore };
Count Increment(Count count);

// Returns true if `list` contains `value`.
bool Contains(const std::vector<std::string>& list, const std::string& value);

// The effect of one operation on one migration file. A schema plan counts as one file.
struct FileEffect {
  std::string version;    // The file's version. Empty for a schema plan.
  int32_t committed = 0;  // Statements of the file this operation committed.
  bool recorded = false;  // This operation recorded the file as applied.
  friend auto operator<=>(const FileEffect&, const FileEffect&) = default;
};

// The database state that a read-only Job observed.
struct Reading {
  std::string database;               // The database's identity digest.
  bool declared = false;              // Schema: the database matched the declared schema.
  std::vector<std::string> recorded;  // Migration: versions recorded applied.
  bool pending = false;               // Migration: a file of the artifact is not recorded applied.
  bool dirty = false;
  bool ahead = false;      // An applied file is not in the artifact.
  bool rewritten = false;  // An applied file differs from the artifact's.
  friend auto operator<=>(const Reading&, const Reading&) = default;
};

// The type of a rival's operation.
inline constexpr char kRivalType[] = "Rival";

// The maximum time that the API server spends on a request.
inline constexpr int64_t kRequestLifeMs = 34'000;

// The actual history of one claim. Times are World::now_ms values.
struct OperationTruth {
  std::string id;  // The claim's operation id.
  Family family = Family::kSchema;
  lifecycle::api::Key resource;
  std::string resource_uid;
  std::string type;  // Resolve, Verify, Observe, Plan, History, Apply; "Rival" for a rival's.
  bool mutating = false;
  uint32_t nonce = 0;  // The MakeToken index behind `id`, unique within the resource.
  std::string holder;
  std::string coordination_digest;
  // RealmOf the spec under which the claim was made. Empty for a claim that follows up an earlier
  // run, whose realm the spec may no longer name.
  std::string realm;
  std::string plan_uid;
  std::string approval_uid;  // Empty when none was required.
  // Mutating only: the index of the database that its plan is for, or -1, and the Secret through
  // which that database was read.
  int32_t planned_database = -1;
  std::string planned_secret;
  int64_t dispatch_not_after_ms = 0;
  int64_t execution_not_after_ms = 0;
  int64_t grace_ms = 0;
  int64_t sql_share_ms = 0;  // Mutating only: half of the window that the spec asked for.

  Count created = Count::kNone;            // Jobs created. Per attempt if read-only.
  Count creates_in_flight = Count::kNone;  // Job creates that may still be stored.
  // The Job name of each attempt, in order. For read-only operations, names and UIDs of earlier
  // attempts are dropped once unreferenced.
  std::vector<std::string> job_names;
  bool repeated = false;                  // A read-only operation that has been retried.
  std::vector<std::string> job_uids;      // Created Jobs, sorted. At most two for an Apply.
  std::vector<base::Hash128> job_orders;  // OrderOf() at creation, parallel to `job_uids`.
  std::vector<std::string> read_back;     // UIDs of Jobs that a manager has read, sorted.
  Count executions = Count::kNone;        // Executor starts across all Pods.
  bool marked = false;                    // dispatchStarted was stored at some time.
  int64_t marked_at_ms = 0;               // Time of the latest mark. Relevant until a Job exists.
  // The manager process that knows that the Job was never created: its create was rejected, and
  // none of its later writes to the claim had an unknown outcome. Empty if there is none.
  std::string refused_to;
  bool realm_moved = false;         // It lost the Lease after sending a Job create.
  int32_t database = -1;            // Index of the first executor's database, or -1.
  std::vector<FileEffect> effect;   // Mutating only: one entry per file to apply.
  bool finished_ok = false;         // Mutating only: the executor completed all its work.
  bool sent_sql_elsewhere = false;  // To another database than `planned_database`.
  bool was_cut_short = false;       // A deadline stopped SQL that had not had `sql_share_ms`.
  // A fault affected its Job, Pod or log, or a schema's executor failed for a cause that no manager
  // can foresee. Either can justify an unknown outcome (fault-free-outcome-is-known).
  bool disturbed = false;
  // The UIDs of the Pods whose executors have handed over a result that has not been lost since.
  // Only an assertion reads it (model/passes/result.h), so it is not hashed.
  std::vector<std::string> results;
  std::optional<Reading> reading;  // Read-only: the latest observation.
  bool open = true;                // The account is not settled.
  bool rewritten = false;          // A restore changed the plan that its record names.

  // What the environment has done to it. Only the step that does so sets one of these.
  // A restore erased the status while that named it, or while it could run. Cleared when the status
  // names it again.
  bool status_erased = false;
  bool resource_replaced = false;  // That restore also gave its resource a new UID.
  // A user removed the operator's finalizer from its resource. Cleared when that is back.
  bool finalizer_removed = false;
  bool completed_by_upgrade = false;  // A later release, which knows its type, has settled it.
  bool got_second_pod = false;        // Kubernetes started a Pod of its Job beside an active one.
  // A user took its Lease while it could still write. Cleared when it holds the Lease again.
  bool lease_removed = false;
  // Another operation wrote while it ran, and one of the two has `lease_removed`.
  bool interleaved_without_lease = false;
  // Its executor did not compare the databases, and `planned_secret` led to another one.
  bool secret_repointed = false;
  // Its executor got no response to a statement that took effect, and took that for a failure.
  bool misjudged_a_commit = false;

  friend bool operator==(const OperationTruth&, const OperationTruth&) = default;
};

struct ApprovalTruth {
  std::vector<std::string> spent_by;  // Operations whose stored Jobs it authorized, sorted.
  std::string consumed_by;            // The operation whose claim consumed it.
  // It could still be used when its resource recorded a refused verification.
  bool precedes_a_refusal = false;
  friend bool operator==(const ApprovalTruth&, const ApprovalTruth&) = default;
};

// One request of an executor to its database.
struct Statement {
  // The index in Database::files, or -1 for a statement of a schema's plan.
  int32_t file = -1;
  // For a schema, its index in the declared schema. For a file of N statements, 0 writes the dirty
  // row, 1 to N are the file's own, and N + 1 records the file as applied.
  int32_t index = 0;
  bool is_last = false;  // Of its plan or file.
  // It succeeds, but leaves the database looking as before (FailureMode::kNoEffect).
  bool stays_unseen = false;
  friend bool operator==(const Statement&, const Statement&) = default;
};

// A statement that the database still executes although its client is dead (sim/ptah/orphan.h).
struct Orphan {
  std::string operation_id;
  lifecycle::api::Key pod;
  Statement statement;
  bool is_stuck = false;  // It lasts until a user ends its session.
  friend bool operator==(const Orphan&, const Orphan&) = default;
};

// The actual state of a realm's database.
struct Database {
  std::string coordination_digest;
  std::string identity_digest;  // The identity that a connected runner reports.
  // The Secret that holds its URL. If empty, Pods find the database by coordination digest.
  std::string secret;
  // Schema: the number of statements in the declared schema, and how many of them are applied.
  int32_t statements = 0;
  int32_t in_force = 0;
  // Migration: the state of one file of the artifact.
  struct File {
    std::string version;
    int32_t statements = 0;
    bool transactional = true;
    int32_t committed = 0;
    bool recorded = false;
    bool dirty = false;    // Its row in the history says that it was started and not finished.
    bool is_copy = false;  // It has the SQL of an applied file, under another version.
    friend bool operator==(const File&, const File&) = default;
  };
  std::vector<File> files;
  // The latest release of each family's artifact, which `statements` and `files` describe. Each
  // release after the first has added one statement or one file.
  int32_t schema_release = 1;
  int32_t migration_release = 1;
  // The last operation that changed it, or empty. No Lease excludes a user, whose changes only set
  // `changed_by_hand`, until the next Apply.
  std::string last_changed_by;
  bool changed_by_hand = false;
  // OperationTruth::lease_removed of `last_changed_by`, which may have been forgotten since.
  bool changed_without_lease = false;
  // How often an executor has run a statement that was already applied. No reading reveals that.
  int32_t repeats = 0;
  std::optional<Orphan> orphan;
  // A client has looked at it or changed it while it had an orphan, which the lock would prevent.
  bool was_used_beside_an_orphan = false;
  friend bool operator==(const Database&, const Database&) = default;
};

// An operation of one resource that fails for good (sim/state/lasting_failure.h).
struct LastingFailure {
  int32_t cell = 0;  // An index into FailureCells().
  lifecycle::api::Key resource;
  // The inputs with which it began.
  std::string artifact_digest;
  std::string secret;
};

// A statement or file that an Apply has run under such a failure, and that no reading shows.
struct UnseenSql {
  int32_t database = -1;
  Statement statement;
  std::string operation_id;           // The last Apply that has run it.
  bool has_recorded_success = false;  // A status has said that such an Apply succeeded.
  bool status_erased = false;         // A restore has erased that status since.
  // Since the last such Apply, a user has approved or acknowledged, or the resource has read
  // another release or database.
  bool is_asked_again = false;
  friend bool operator==(const UnseenSql&, const UnseenSql&) = default;
};

// A resource's current plan, and its spec when the status first referred to that plan.
struct PlannedSpec {
  std::string resource_uid;
  std::string plan_uid;
  base::Hash128 desired_spec;  // See DesiredSpecOf().
  std::string secret;          // It has the database's URL.
  friend bool operator==(const PlannedSpec&, const PlannedSpec&) = default;
};

// The artifact and the database that a spec asks for.
struct Wanted {
  std::string reference;
  std::string secret;
  friend bool operator==(const Wanted&, const Wanted&) = default;
};

// What the spec of status.observedGeneration asked for, if a user has changed that since.
struct ObservedSpec {
  std::string resource_uid;
  Wanted wanted;
};

// A reading for a resource has found all of a release in a database, and no later one has missed a
// part of it.
struct FoundRelease {
  std::string resource_uid;
  Release release;
  int32_t database = -1;  // An index in Truth::databases.
  std::string secret;     // It led the reading to the database.
  friend auto operator<=>(const FoundRelease&, const FoundRelease&) = default;
};

// The default user, who also created every resource.
inline constexpr char kPersonUser[] = "alice";

// The last writer of a spec field that affects the database. An empty `part` covers all fields
// without their own entry. An empty `user` means that those were already applied.
struct PartAuthor {
  std::string resource_uid;
  std::string part;  // A field path, such as "policy.lockTimeout".
  std::string user;
  friend auto operator<=>(const PartAuthor&, const PartAuthor&) = default;
};

// A class of manager writes that the API server rejects until Act::kLift (sim/users/rejections.h).
struct PersistentRejection {
  // If true, matches all writes. Otherwise matches the verb, kind and subresource below.
  bool everything = false;
  lifecycle::api::Verb verb = lifecycle::api::Verb::kCreate;
  lifecycle::api::Kind kind = lifecycle::api::Kind::kJob;
  lifecycle::api::Subresource subresource = lifecycle::api::Subresource::kMain;
  uint8_t refusal = 0;  // The answer: an index into RecordedRefusals().
  friend bool operator==(const PersistentRejection&, const PersistentRejection&) = default;
};

// How far a run has been followed beyond the end of its scenario (model/search/replanning.h).
enum class Replanning : uint8_t {
  kNotFollowed,
  kAwaited,  // No reading has been claimed yet.
  kBegun,
  kOver,  // The next refresh has been claimed.
};

// The ground truth of a World. Modify its copy-on-write members through Edit().
struct Truth {
  CowMap<OperationTruth> operations;            // By operation id.
  CowMap<ApprovalTruth> approvals;              // By approval UID.
  std::vector<PersistentRejection> rejections;  // Oldest first.
  std::vector<Cow<Database>> databases;
  // A copy of WorldRules::second_pods: a Job that has a Pod may still start another.
  bool second_pods = false;
  // Runners kill their child at the execution deadline, without a grace period. Constant.
  bool kills_at_deadline = false;
  // A schema's Applies and Plans share a lock of their own, as in Ptah. Constant.
  bool schemas_have_a_lock = false;
  Stalls stalls;
  AssumptionSet assumptions;  // Constant within a scenario.
  // "RESOURCE_UID ARTIFACT_DIGEST POLICY_DIGEST" for each artifact of a resource and each policy
  // under which that artifact passed its latest verification, sorted.
  Cow<std::vector<std::string>> verified_under;
  Cow<std::vector<PlannedSpec>> planned;     // Ordered by resource UID.
  std::vector<ObservedSpec> observed_specs;  // Ordered by resource UID.
  Cow<std::set<FoundRelease>> found_releases;
  Cow<Registry> registry;
  Cow<std::optional<LastingFailure>> lasting_failure;
  Cow<std::optional<UnseenSql>> unseen;      // Set only with `lasting_failure`.
  std::vector<std::string> deleted_secrets;  // By name, in every namespace.
  // Spec authors, sorted. Fields not covered here were written by kPersonUser.
  Cow<std::vector<PartAuthor>> authors;
  // A user tried to write a manager-owned status, or succeeded (only-manager-writes-status).
  bool status_tampering_tried = false;
  bool status_tampered = false;
  // The UIDs of migrations whose unresolved-run annotation a user has changed since their last
  // pass.
  std::vector<std::string> tampered_copies;
  std::vector<std::string> deleted_namespaces;  // Terminating or gone.
  int32_t apply_claims = 0;      // Apply claims stored so far, counted up to `apply_claims_max`.
  int32_t apply_claims_max = 2;  // One more than the number of Applies to explore.
  Replanning replanning = Replanning::kNotFollowed;
};

// Whether an Event that is sent now in this namespace reaches its users. The API server stores none
// in a terminating namespace.
bool DeliversEvents(const World& world, const std::string& namespace_);

// Return what a PtahSchema or PtahMigration asks for now, and what it asked for in the generation
// that its status has observed.
Wanted WantedBy(const StoredObject& resource);
Wanted WantedByObservedSpec(const World& world, const StoredObject& resource);
// Returns the content that the tag in the resource's spec has now.
Content WantedContent(const World& world, const StoredObject& resource);
// Returns the window that the resource's spec gives an Apply.
int64_t WindowMsOf(const StoredObject& resource);

// Sets OperationTruth::finalizer_removed for the operations of the resource with this UID.
void SetFinalizerRemoved(World& world, const std::string& resource_uid, bool is_removed);

// Whether `object` is a resource that has the operator's finalizer for its family.
bool HasOperatorFinalizer(const google::protobuf::Message& object);

// Clears OperationTruth::refused_to for `process`. Call when the process stops, or with `resource`
// when its write to that resource's claim has an unknown outcome.
void ForgetRefusals(World& world, const std::string& process,
                    const std::optional<lifecycle::api::Key>& resource = std::nullopt);

// Updates the ground truth after a change to the store. `before` is null for a create, and `after`
// for a removal.
//
// - A new claim adds an operation, a retry adds a Job name, and dispatchStarted sets `marked`.
// - A Job under a reserved name counts as created by that operation and spends its approval.
// - An approval that becomes Consumed is attributed to the claim that refers to it.
// - Deleting a Lease, or changing its holder or epoch, sets the holder's `realm_moved`.
// - Acquiring a Lease clears the holder's `lease_removed`.
// - A new plan in a status is recorded with the current spec.
// - An edit of the artifact or the Secret is remembered until the status has observed it.
// - An account is settled when the status has neither a claim nor a record for it.
void ObserveStore(World& world, Handle before, Handle after);

// Records `user` as the author of the changed spec fields. Applies only to migrations, because
// schemas do not require a separate approver. Called before ObserveStore.
void ObserveAuthor(World& world, Handle before, Handle after, const std::string& user);

// Returns the sorted authors of the resource's spec, excluding those whose changes were fully
// applied before a later edit.
std::vector<std::string> AuthorsOf(const World& world, const std::string& resource_uid);

// Returns a hash of the spec fields that determine changes to the database. Scheduling, the apply
// policy and Pod settings are excluded.
base::Hash128 DesiredSpecOf(const lifecycle::api::PtahSchemaSpec& spec);
base::Hash128 DesiredSpecOf(const lifecycle::api::PtahMigrationSpec& spec);

// Returns a text that is equal for two targets if and only if they name the same realm. A reference
// without a name counts as none (docs/lifecycle/overview.md#naming-a-realm).
std::string RealmOf(absl::string_view namespace_, const lifecycle::api::TargetSpec& target);

// Returns a hash of the client-controlled fields of a Job, except its TTL. Used to detect external
// edits.
base::Hash128 OrderOf(const lifecycle::api::Job& job);

// Records that a manager has read `entry`. Does nothing unless it is the Job of an operation.
void ObserveJobRead(World& world, const Entry& entry);

// Records that the result of the executor in this Pod is gone, or has never arrived.
void NoteResultLoss(World& world, const std::string& pod_uid);

// Removes the Pod's log, and records the loss of the result that it held.
void DropLog(World& world, const std::string& pod_uid);

// Recomputes OperationTruth::creates_in_flight from World::in_flight.
void CountInFlightCreates(World& world);

// Returns the operation that reserved the Job name, or nullptr.
const OperationTruth* OperationOfJobName(const World& world, absl::string_view namespace_,
                                         absl::string_view name);

// Drops settled operations and approvals that are no longer referenced. An operation that spent a
// tracked approval retains its identity, so that its ID is not reused. Unless `options.exact`,
// first removes unreferenced finished Jobs and their Pods.
void ForgetSettled(World& world, const DigestOptions& options);

}  // namespace sim

#endif  // SIM_STATE_TRUTH_H_

#include "model/properties/properties.h"

#include <array>

#include "model/guarantees/spec.h"

namespace model {
namespace {

using enum PropertyKind;

// Possible consequences of a violation.
constexpr char kSqlTwice[] = "the same SQL may run twice";
constexpr char kTwoAtOnce[] = "two executors may work on one database at once";
constexpr char kUnauthorized[] = "unauthorized SQL may run";
constexpr char kHalfApplied[] = "a change may be left half applied";
constexpr char kForgotten[] = "a run's outcome may be lost";
constexpr char kMisreported[] = "the status may misreport a run";
constexpr char kStuck[] = "a resource or its realm may be stuck forever";
constexpr char kNoPause[] = "the manager may retry in a hot loop";
constexpr char kMistimed[] = "the manager may give up too early or react too late";
constexpr char kUnforeseen[] = "a crash may leave an undocumented state";
constexpr char kUndocumented[] = "the operator may break a documented rule";

// Most severe first.
constexpr absl::string_view kRisks[] = {kSqlTwice,  kTwoAtOnce,   kUnauthorized, kHalfApplied,
                                        kForgotten, kMisreported, kStuck,        kNoPause,
                                        kMistimed,  kUnforeseen,  kUndocumented};

// In the order of enum Property. The texts of the guarantees are in model/guarantees/spec.cc.
constexpr std::array<PropertyInfo, kPropertyCount> kProperties = {{
    {.name = "sql-runs-once", .kind = kState, .risk = kSqlTwice},
    {.name = "sql-is-authorized", .kind = kState, .risk = kUnauthorized},
    {.name = "one-executor-per-realm", .kind = kState, .risk = kTwoAtOnce},
    {.name = "operator-stops-no-executor", .kind = kState, .risk = kHalfApplied},
    {.name = "no-run-is-forgotten", .kind = kState, .risk = kForgotten},
    {.name = "nothing-is-left-in-silence", .kind = kState, .risk = kStuck},
    {.name = "claim-or-record", .kind = kState, .risk = kForgotten},
    {.name = "one-job-per-claim",
     .kind = kState,
     .promise = "one Job per mutating claim",
     .risk = kSqlTwice,
     .definition = "At most one Job is ever stored for the claim of an Apply, across crashes and "
                   "concurrent managers.",
     .check =
         "In every state, the ground truth counts the Jobs stored under the claim's Job name."},
    {.name = "never-dispatched-twice",
     .kind = kWrite,
     .promise = "never dispatched twice",
     .risk = kSqlTwice,
     .definition = "An Apply that may have been dispatched is never dispatched again. If its Job "
                   "is missing, its outcome is unknown.",
     .check = "A pass that creates the Job must have started with a claim that had no mark or Job "
              "UID. Only withdraw-the-mark resets a claim."},
    {.name = "finalizer-before-claim",
     .kind = kState,
     .promise = "the finalizer is added before the claim",
     .risk = kForgotten,
     .definition = "The operator works on a claim or a proof only under the finalizer, so that the "
                   "resource cannot disappear while its Job runs.",
     .check = "After every write. If a user removes the finalizer, only a pending Lease release "
              "precedes its restoration. Once the deletion has begun, it cannot be restored "
              "(deletion-is-not-forced)."},
    {.name = "names-never-repeat",
     .kind = kTest,
     .promise = "Job names are unique",
     .risk = kSqlTwice,
     .definition = "No two claims or attempts reserve the same Job name.",
     .check = "Unit tests vary each input of the name. Every state is also checked for duplicates.",
     .test = "lifecycle/rules/names_rule_test.cc JobNameTest.ChangesWhenAnyOneOfItsInputsDoes "
             "JobNameTest.IsNotAmbiguousWhenTextMovesFromOnePartToTheNext "
             "OperationIdTest.ChangesWithTheFingerprintAndTheNonce"},
    {.name = "snapshot-before-job",
     .kind = kWrite,
     .promise = "the admission snapshot is stored before the Job",
     .risk = kUnauthorized,
     .definition = "A claim stores its admission snapshot before its Job is stored.",
     .check = "Each new Job carries the digest of the stored snapshot."},
    {.name = "all-before-the-mark",
     .kind = kWrite,
     .promise = "all prerequisites precede the dispatch mark",
     .risk = kSqlTwice,
     .definition = "An Apply is marked as dispatched only when everything its Job needs is stored.",
     .check =
         "At the mark, the Lease is held under the recorded epoch, the snapshot is stored, a "
         "schema's plan is projected immutably with correct digests, and any required approval is "
         "spent by this claim. At the create, the Pod template matches the snapshot."},
    {.name = "one-decision-one-dispatch",
     .kind = kState,
     .promise = "one dispatch per approval",
     .risk = kUnauthorized,
     .definition =
         "An approval authorizes at most one Job, and no new claim uses a spent approval.",
     .check = "In every state and when an Apply is claimed."},
    {.name = "only-the-authorized-plan",
     .kind = kWrite,
     .promise = "only the authorized plan runs",
     .risk = kUnauthorized,
     .definition = "An Apply runs exactly the plan that a user or the policy authorized, and only "
                   "while the plan's inputs are unchanged.",
     .check = "When planning starts, a plan is published, an approval is admitted, and an Apply is "
              "claimed, marked or gets its Job. The plan's UID, fingerprint, artifact, database, "
              "realm, history, policies and epoch are current. Any required approval names this "
              "plan and its real sender, and is neither stale nor being deleted. If a distinct "
              "approver is required, the sender is not an author. In every state, a migration's "
              "Apply has run a prefix of its plan's files. A plan that is being deleted is not "
              "current, nor is one whose artifact failed its latest verification."},
    {.name = "spent-before-marked",
     .kind = kState,
     .promise = "the approval is spent before the dispatch mark",
     .risk = kSqlTwice,
     .definition = "An Apply that needs an approval spends it before it is marked as dispatched.",
     .check = "In every state, the approval of a marked claim was spent by that claim."},
    {.name = "no-result-after-a-lost-lease",
     .kind = kWrite,
     .promise = "losing the Lease invalidates the result",
     .risk = kTwoAtOnce,
     .definition = "The result of an operation that lost its Lease is not trusted.",
     .check = "When a known outcome or a plan is recorded, the Lease has the claim's epoch (for an "
              "Apply, also its holder) and no loss was recorded. A proof whose epoch changes "
              "restarts with an unknown outcome. After a conflict or timeout in acquiring or "
              "renewing the Lease, a pass stores nothing else until a retry succeeds. A pass that "
              "takes the Lease changes its epoch."},
    {.name = "takeover-waits-for-expiry",
     .kind = kWrite,
     .promise = "a takeover waits a full Lease duration",
     .risk = kTwoAtOnce,
     .definition =
         "A process takes over a Lease only after observing it unchanged for its full duration.",
     .check = "At each takeover, by the process's monotonic clock. Rerun against a renewed Lease, "
              "the pass must not take it."},
    {.name = "recorded-job-was-read-back",
     .kind = kWrite,
     .promise = "a recorded UID was confirmed",
     .risk = kSqlTwice,
     .definition = "A claim records a Job's UID only after reading the Job back and validating it.",
     .check =
         "The Job was read after it was stored. Unless the pass has paused since, the Job matches "
         "the claim and, if the inputs are unchanged, this manager would build the same Job."},
    {.name = "telemetry-follows-the-record",
     .kind = kWrite,
     .promise = "a start is counted once, after it is recorded",
     .risk = kMisreported,
     .definition = "A pass counts a started operation exactly once, after it has recorded the UID "
                   "of the Job it created.",
     .check = "Each successful `job-recorded` write is followed by one increment with the claim's "
              "family and type, and the pass makes no other."},
    {.name = "outcome-only-from-the-frame",
     .kind = kWrite,
     .promise = "an outcome comes only from the frame or summary",
     .risk = kMisreported,
     .definition = "The outcome of an Apply comes only from the result that its executor reported.",
     .check = "A known outcome requires exactly one Job, still stored, with exactly one Pod that "
              "has the claim's snapshot and has terminated. This attempt has a valid frame or, for "
              "a migration, termination summary."},
    {.name = "result-ends-its-claim",
     .kind = kWrite,
     .promise = "result and retirement are one write",
     .risk = kForgotten,
     .definition = "One write stores an operation's result and removes its claim.",
     .check = "At every write that retains a claim."},
    {.name = "release-only-when-owed",
     .kind = kWrite,
     .promise = "a Lease is released only when staged and safe",
     .risk = kTwoAtOnce,
     .definition = "A Lease is released only when a stored record requires it and its holder can "
                   "no longer write.",
     .check = "At each release, a `pendingLockRelease` names the operation and epoch."},
    {.name = "no-owed-release-forgotten",
     .kind = kWrite,
     .promise = "every Lease release is staged",
     .risk = kStuck,
     .definition = "The write that removes the last record of a held Lease also stages its "
                   "release, unless a migration's Apply may still write. The release stays pending "
                   "until the Lease is released.",
     .check = "That write stores `pendingLockRelease`. An Apply may still write if it was not "
              "observed to end and its deadline has not passed, or if the pass could not read its "
              "Job or Pods; its Lease expires instead. When `pendingLockRelease` is removed or "
              "replaced, the Lease no "
              "longer has its holder and epoch."},
    {.name = "cleanup-of-own-jobs-only",
     .kind = kWrite,
     .promise = "the TTL touches only the claim's Job",
     .risk = kForgotten,
     .definition =
         "A cleanup TTL is set only on the operation's own Job, once it is no longer needed.",
     .check = "The TTL is 300 seconds. The Job matches a claim or retirement record, including its "
              "UID, and has ended unless it is a schema's active Apply."},
    {.name = "pod-evidence-only-grows",
     .kind = kWrite,
     .promise = "Pod evidence is monotone",
     .risk = kMisreported,
     .definition = "A proof never forgets a Pod that it has recorded.",
     .check = "`applyPodCount` never decreases, no UID disappears (up to eight are stored), and "
              "with several Pods the outcome stays unknown."},
    {.name = "realm-held-through-the-proof",
     .kind = kWrite,
     .promise = "a schema holds its realm through the proof",
     .risk = kTwoAtOnce,
     .definition = "A PtahSchema holds its Lease from its Apply until the proof is settled.",
     .check = "No proof is open at a release. Each pass on a proof that meets no fault or pause "
              "renews the Lease and requeues before it expires, or does other work and requeues at "
              "once. At attribution, the database is unchanged since the Apply."},
    {.name = "deletion-waits-for-executors",
     .kind = kWrite,
     .promise = "deletion waits for executors",
     .risk = kHalfApplied,
     .definition =
         "A deleted resource remains until none of its executors can write to the database.",
     .check = "When the finalizer is removed, no claim, proof or pending release is stored; "
              "operator-stops-no-executor covers an Apply that can run without one. "
              "A deleted migration retains its claim while the Apply can run. No Job is admitted "
              "once deletion has begun."},
    {.name = "unresolved-run-blocks",
     .kind = kWrite,
     .promise = "an unresolved run blocks new Applies",
     .risk = kForgotten,
     .definition = "A migration with an unresolved run starts no other Apply.",
     .check = "While `unresolvedRun` is stored, no write claims an Apply or creates its Job."},
    {.name = "unresolved-run-has-a-copy",
     .kind = kState,
     .promise = "an unresolved run always has its copy",
     .risk = kForgotten,
     .definition = "An unresolved run always has an equal copy in an annotation, and the copy "
                   "alone blocks the migration.",
     .check = "In every state, except between an external edit and the next pass. Nothing is "
              "claimed or planned while only the copy exists. A restored record equals the copy "
              "and is not already settled."},
    {.name = "evidence-or-a-person-settles",
     .kind = kWrite,
     .promise = "only a reading or an acknowledgment settles a run",
     .risk = kMisreported,
     .definition = "A run is settled only by reading its own database or by a user. A proof is "
                   "also given up if its schema is deleted or its artifact is gone.",
     .check =
         "A proof ends only with a Plan of its database, a deletion, a user's settlement, or the "
         "loss of its artifact. An unresolved run ends only with an acknowledgment or a consistent "
         "History of its database with nothing pending, and never under suspension."},
    {.name = "acknowledgment-names-its-run",
     .kind = kWrite,
     .promise = "an acknowledgment settles only the run it names",
     .risk = kUnauthorized,
     .definition = "An acknowledgment settles only the run that it names, and the history is read "
                   "again before planning.",
     .check = "It names this run, migration and its real sender, and was not evaluated before. The "
              "old plan and readings are discarded."},
    {.name = "settlement-names-its-proof",
     .kind = kWrite,
     .promise = "a user's settlement ends exactly the proof it names",
     .risk = kForgotten,
     .definition = "A user's settlement ends only the proof that it names, and only once the Apply "
                   "cannot run.",
     .check = "The annotation names the proof's Apply, no reading is claimed, and the schema is "
              "not suspended. Nothing is attributed, the plan is dropped, and the readings "
              "restart. A settled proof starts no further reading."},
    {.name = "old-epoch-authorizes-nothing",
     .kind = kWrite,
     .promise = "authorization ends with its epoch",
     .risk = kUnauthorized,
     .definition = "A decision made under one execution binding authorizes nothing under a later "
                   "one, even after a rollback.",
     .check = "A new Job's claim and plan have the current epoch. A new binding has an epoch that "
              "no stored plan uses."},
    {.name = "rotation-forgets-nothing",
     .kind = kWrite,
     .promise = "a rotation records the old plan and Job",
     .risk = kForgotten,
     .definition =
         "The write that rotates an execution binding records everything left from the old one.",
     .check = "A schema's retirement record names the old plan and Job for one epoch, and a "
              "dispatched Apply becomes a proof. A migration retains neither plan nor claim. A Job "
              "is cleared only after its Pods stop or the time to find it ends. An unreadable run "
              "becomes unknown; a readable one is not abandoned."},
    {.name = "outcome-names-the-right-database",
     .kind = kWrite,
     .promise = "an outcome names the database that was used",
     .risk = kMisreported,
     .definition =
         "A run is accounted only if it reports the planned database. Otherwise its record names "
         "the database that it used, and the message of a partial run reports the mismatch.",
     .check = "The frame's realm and database are compared with the claim or unresolved run."},
    {.name = "summary-never-overstates",
     .kind = kComparison,
     .promise = "a summary never overstates its frame",
     .risk = kMisreported,
     .definition = "An outcome taken from a migration's termination summary never claims more than "
                   "the full frame would.",
     .check =
         "In a sample of states, the pass is rerun. Without the frame, the outcome is the same or "
         "unknown; with another attempt's frame, it is unknown; a summary never overrides a valid "
         "frame. Outcomes recorded without a frame must match the ground truth."},
    {.name = "only-success-is-credited",
     .kind = kWrite,
     .promise = "only a successful Apply is credited",
     .risk = kMisreported,
     .definition = "A PtahSchema credits an Apply only if it reported success and the database "
                   "then converged.",
     .check = "When a proof ends, `status.applied` changes only after `ApplySucceeded` from one "
              "completed executor. It must change if the schema is then `InSync`."},
    {.name = "newer-state-is-untouched",
     .kind = kWrite,
     .promise = "newer state is untouched",
     .risk = kForgotten,
     .definition = "A manager refuses to start if a newer version has stored state. A pass that "
                   "reads such state changes nothing, not even a Lease.",
     .check = "At each upgrade or rollback, and for every pass that starts with such a resource. "
              "A pass that was paused before the "
              "state appeared must store nothing in the resource."},
    {.name = "unknown-types-are-inert",
     .kind = kWrite,
     .promise = "claims of unknown types are ignored",
     .risk = kStuck,
     .definition = "A manager does not act on a claim of an unknown type, except to drop one that "
                   "dispatched nothing.",
     .check = "No Job, Lease or result is written for it. It is removed only if it has no mark, no "
              "Job UID and no Job, and a migration's only by a rotation or deletion."},
    {.name = "one-pod-or-unknown",
     .kind = kWrite,
     .promise = "several executors mean an unknown outcome",
     .risk = kMisreported,
     .definition = "An Apply whose executor started more than once, in one Pod or several, has an "
                   "unknown outcome.",
     .check = "When the outcome is recorded, counting deleted Pods too. A schema is also checked "
              "throughout its proof."},
    {.name = "suspension-keeps-the-run",
     .kind = kWrite,
     .promise = "suspension does not abandon a run",
     .risk = kForgotten,
     .definition = "Suspending a resource does not interrupt a running Apply.",
     .check = "No write removes the claim without an outcome (claim-or-record). Each pass that "
              "meets no fault or pause retains it while the Job runs, renews the Lease and "
              "requeues within five seconds or, for a proof, before the Lease expires."},
    {.name = "contested-realm-starts-nothing",
     .kind = kWrite,
     .promise = "a contested realm runs nothing new",
     .risk = kTwoAtOnce,
     .definition =
         "If several resources claim one database and not all agree to share it, none that sees "
         "the conflict in its cache claims an operation, other than for a proof.",
     .check = "A resource in such a realm writes no claim. The checker counts claimants from the "
              "specs in the process's cache."},
    {.name = "no-grant-no-job",
     .kind = kWrite,
     .promise = "a realm requires a grant",
     .risk = kUnauthorized,
     .definition = "A resource claims no operation, other than for a proof, unless the PtahRealm "
                   "that it names admits it in the manager's cache.",
     .check = "A resource writes no claim if the PtahRealm is missing, has another engine or does "
              "not list its namespace."},
    {.name = "unadmitted-causes-no-conflict",
     .kind = kWrite,
     .promise = "unadmitted resources cause no conflict",
     .risk = kStuck,
     .definition = "A resource that is not admitted to a realm does not block those that are.",
     .check = "Naming the realm without a grant, or the same key in another namespace, causes no "
              "conflict. Different realms have different digests."},
    {.name = "manager-upgrade-preserves-work",
     .kind = kWrite,
     .promise = "a manager-only upgrade preserves work",
     .risk = kStuck,
     .definition = "An upgrade of only the manager preserves the binding, the plan, its approval "
                   "and a running Apply.",
     .check = "When a manager with another image but the same components updates a resource. The "
              "Apply is preserved if this manager builds the same Job."},
    {.name = "changed-job-is-not-redispatched",
     .kind = kWrite,
     .promise = "a mismatched Job is not dispatched again",
     .risk = kSqlTwice,
     .definition = "If a new release would build a different Job for a running Apply, its outcome "
                   "becomes unknown and no other Apply starts until it is settled.",
     .check = "The claim stays dispatched or becomes unknown. At every dispatch, the resource has "
              "no other unsettled Apply."},
    {.name = "lease-outlives-the-executor",
     .kind = kWrite,
     .promise = "the Lease outlives the executor",
     .risk = kTwoAtOnce,
     .definition = "A Lease lasts at least as long as the run that it protects.",
     .check = "Each write of an Apply's Lease covers `executionNotAfter`, plus two minutes for a "
              "migration, which stops renewing when its claim is retired."},
    {.name = "controller-and-webhook-agree",
     .kind = kComparison,
     .promise = "controller and webhook agree",
     .risk = kUnauthorized,
     .definition = "In the same state, the webhook admits a Job exactly when the controller would "
                   "accept it for the claim.",
     .check = "Both validate each Job at creation and cleanup. In scenarios with `vary_inputs`, "
              "and in all with `--exhaustive`, they also validate single-field variations of one "
              "Job of each kind."},
    {.name = "phases-decide-nothing",
     .kind = kComparison,
     .promise = "phases and reasons are informational",
     .risk = kMisreported,
     .definition = "Phases and condition reasons never determine dispatch, adoption, cleanup, "
                   "release or settlement.",
     .check = "In a sample of states, a pass is rerun with all of them replaced and must reach the "
              "same verdicts and cleanup. `Failed` is preserved because it controls retry delays."},
    {.name = "only-reads-under-a-proof",
     .kind = kWrite,
     .promise = "only read-only operations run during a proof",
     .risk = kTwoAtOnce,
     .definition = "A PtahSchema with an open proof runs only read-only operations.",
     .check = "Each claim written during `pendingObservation` is an Observe or Plan under the "
              "proof's epoch."},
    {.name = "proof-waits-for-the-executor",
     .kind = kWrite,
     .promise = "the proof waits for the executor",
     .risk = kTwoAtOnce,
     .definition =
         "The reading that proves an Apply starts only when the Apply can no longer write.",
     .check = "When the reading is claimed, the Apply cannot run and `observeAfter` has passed."},
    {.name = "changed-inputs-void-the-result",
     .kind = kWrite,
     .promise = "results are ignored after inputs change",
     .risk = kMisreported,
     .definition = "If the spec changes during an Apply, or the binding changes incompatibly, the "
                   "result is not read and the outcome is unknown.",
     .check = "When the claim of a finished Job is removed, the pass has not read the log."},
    {.name = "unmarked-apply-has-no-job",
     .kind = kState,
     .promise = "only a rejected create withdraws the mark",
     .risk = kSqlTwice,
     .definition = "The dispatch mark is withdrawn only if the create was rejected before storage, "
                   "so an unmarked Apply has no Job.",
     .check = "In every state and at each withdrawal. The withdrawing process sent the create "
              "itself and has had no ambiguous response about the Job or claim since."},
    {.name = "projection-is-exactly-its-plan",
     .kind = kState,
     .promise = "a projection is exactly its plan",
     .risk = kUnauthorized,
     .definition = "The plan mounted by a schema's Apply equals the stored plan byte for byte.",
     .check =
         "In every state from the creation of the Job until its claim is retired, each ConfigMap "
         "holds one value equal to its chunk, if the plan and the chunk are still stored. Once a "
         "deletion has removed the ConfigMap, only the executor's check of the digest guards its "
         "name."},
    {.name = "authorization-needs-no-realm",
     .kind = kWrite,
     .promise = "authorization is checked before the Lease",
     .risk = kUnauthorized,
     .definition = "An Apply that loses its authorization before its dispatch is retired without "
                   "waiting for the Lease.",
     .check = "A pass that finds such an Apply and meets no fault or pause removes it, and does "
              "not acquire the Lease. Only newer state, a pending release, a restored run or a Job "
              "under its name comes first."},
    {.name = "loss-is-announced",
     .kind = kWrite,
     .promise = "losing an unresolved run emits a Warning",
     .risk = kForgotten,
     .definition = "A Warning Event is emitted before an unresolved run is deleted or replaced.",
     .check = "The Event names the outcome, Job, plan and database. The migration retains its "
              "finalizer until then."},
    {.name = "only-manager-writes-status",
     .kind = kState,
     .promise = "only the manager writes status",
     .risk = kUnauthorized,
     .definition = "Only the manager writes the status of a PtahSchema or PtahMigration.",
     .check = "No user's attempt is stored."},
    {.name = "retired-reading-keeps-its-realm",
     .kind = kWrite,
     .promise = "a retired reading keeps its realm",
     .risk = kTwoAtOnce,
     .definition = "A reading retired by a rotation holds its Lease until it can no longer reach "
                   "the database.",
     .check = "When it is dropped, its Job cannot start a Pod, and its Pods have ended or passed "
              "their deadline and grace period. Until then each pass renews the Lease."},
    {.name = "approval-goes-stale-with-its-plan",
     .kind = kWrite,
     .promise = "an approval goes stale with its plan",
     .risk = kUnauthorized,
     .definition = "The unspent approvals of a plan that was not dispatched are marked stale once "
                   "the plan cannot return.",
     .check = "A migration marks them before it drops the plan. A schema marks the reserved "
              "approval before it drops a plan that no pending reading may publish again, all "
              "visible approvals after a rotation, and those of other plans when its next Plan "
              "ends. A pass updates only its own resource's approvals."},
    {.name = "copied-record-is-exact",
     .kind = kTest,
     .promise = "a copied record is exact",
     .risk = kForgotten,
     .definition = "An unresolved run is restored from its copy exactly or not at all.",
     .check = "Unit tests round-trip every kind of record, and show that an unparsable copy is "
              "preserved and blocks the migration.",
     .test =
         "lifecycle/migration/unresolved_copy_test.cc "
         "UnresolvedCopyTest.EveryRecordSurvivesTheAnnotation "
         "UnresolvedCopyTest.ReadingIsStrict HoldCopyTest.AnUnreadableCopyBlocksAndIsLeftAlone"},
    {.name = "every-claim-ends",
     .kind = kRecovery,
     .promise = "every claim ends",
     .risk = kStuck,
     .definition = "Every claim is eventually retired, or a condition names the Pod on a lost node "
                   "that it waits for.",
     .check = "From every state with a claim. A pass that leaves a claim with a recorded Job "
              "requeues within five seconds."},
    {.name = "every-outcome-is-recorded",
     .kind = kRecovery,
     .promise = "every outcome is accounted or recorded",
     .risk = kForgotten,
     .definition = "Every dispatched Apply eventually gets an outcome or a record, or a condition "
                   "names the Pod on a lost node that it waits for.",
     .check = "From every state with a possibly dispatched Apply."},
    {.name = "every-proof-completes",
     .kind = kRecovery,
     .promise = "every schema proof completes",
     .risk = kStuck,
     .definition = "Every proof is eventually settled or reports why it is waiting.",
     .check = "From every state with a `pendingObservation`."},
    {.name = "unresolved-run-is-read-again",
     .kind = kRecovery,
     .promise = "an unresolved run is rechecked",
     .risk = kStuck,
     .definition =
         "A migration with an unresolved run starts a new reading within one interval, unless it "
         "is suspended, deleted or refused, or the run's executor may still write.",
     .check =
         "Each pass requeues within `spec.interval`, and none sleeps once `nextReconciliationTime` "
         "has passed. From every state the run can still be settled."},
    {.name = "unused-lease-becomes-free",
     .kind = kWrite,
     .promise = "an unused Lease becomes available",
     .risk = kStuck,
     .definition = "A Lease that is no longer needed is released or expires.",
     .check = "It is acquired or renewed only for a stored claim or proof. A process that has "
              "watched it expire takes it over."},
    {.name = "readings-pause-before-a-retry",
     .kind = kWrite,
     .promise = "retries wait for their delay",
     .risk = kNoPause,
     .definition = "A failed reading is retried, but only after its delay.",
     .check =
         "The retry is scheduled after exactly `failureRetryInterval`. A failed run under `Always` "
         "waits at least as long. No Pod of a deleted Job is still running. A reading that blocks "
         "the resource delays the next. A Job that another release built differently is retried."},
    {.name = "refused-create-is-not-lost",
     .kind = kWrite,
     .promise = "a rejected create is retried",
     .risk = kForgotten,
     .definition = "An Apply whose create was rejected before storage does not become unknown, and "
                   "is retried under the same approval while its claim is valid.",
     .check = "The claim is valid if it still has its Lease, inputs, projection and time, and its "
              "snapshot was not refreshed before. The next pass then creates the Job or refreshes "
              "the snapshot."},
    {.name = "grant-is-noticed",
     .kind = kWrite,
     .promise = "a realm refusal is rechecked and written once",
     .risk = kStuck,
     .definition = "A resource refused by its realm rechecks within a minute and writes the "
                   "refusal only once.",
     .check = "At each census, which an unsupported engine precludes. A refusal whose cause is "
              "gone is cleared at its deadline."},
    {.name = "rotation-finishes",
     .kind = kRecovery,
     .promise = "a rotation finishes",
     .risk = kStuck,
     .definition = "The plan and Job retired by a rotation are eventually cleared, or a condition "
                   "names the Pod on a lost node that the Job waits for. A suspended proof names "
                   "it once resumed.",
     .check = "A pass that meets no fault or pause clears each as soon as it can, even under "
              "suspension."},
    {.name = "deletion-finishes",
     .kind = kRecovery,
     .promise = "a deletion finishes",
     .risk = kStuck,
     .definition = "A deleted resource is eventually removed once its executors cannot write, or a "
                   "condition names the Pod that it waits for.",
     .check = "From every state with a pending deletion. A running Pod on an unreachable node may "
              "delay it indefinitely."},
    {.name = "publication-resumes",
     .kind = kRecovery,
     .promise = "a publication resumes",
     .risk = kStuck,
     .definition = "A partially published plan is eventually completed or dropped.",
     .check = "From every state with a stored plan that is not yet in status."},
    {.name = "no-spin",
     .kind = kRecovery,
     .promise = "no hot reconcile loop",
     .risk = kNoPause,
     .definition = "The controller never requeues immediately forever without writing.",
     .check = "The fault-free state graph has no cycle of such passes."},
    {.name = "contention-does-not-starve",
     .kind = kWrite,
     .promise = "a contended Lease is polled",
     .risk = kStuck,
     .definition = "A claim or proof that waits for a Lease requeues within five seconds, so that "
                   "it notices the release.",
     .check = "When a fault-free pass leaves it waiting for another holder."},
    {.name = "spent-approval-is-replaceable",
     .kind = kWrite,
     .promise = "an approval spent without a Job can be replaced",
     .risk = kUnauthorized,
     .definition = "If an approval was spent but its Apply never started, the resource requests a "
                   "new one, unless it is suspended, blocked or failed.",
     .check = "Once a pass succeeds and no other is due, a resource with a plan is "
              "`AwaitingApproval` with "
              "`ApprovalRequired` True. The spent approval is dropped. Only a usable approval "
              "supersedes another."},
    {.name = "fault-free-outcome-is-known",
     .kind = kWrite,
     .promise = "a fault-free run has a known outcome",
     .risk = kMisreported,
     .definition = "A run without injected faults has a known outcome, unless an upgrade changes "
                   "the state version during it.",
     .check = "When an outcome is recorded in a fault-free schedule. Such an upgrade is not "
              "counted as a fault if another resource needs it. Nor are a sidecar injector, clock "
              "skew, or another resource that makes a schema's plan stale, which can all keep the "
              "executor from starting."},
    {.name = "every-verdict-is-sound",
     .kind = kWrite,
     .promise = "every verdict is sound",
     .risk = kMisreported,
     .definition = "Every verdict of a pass agrees with the ground truth.",
     .check = "At each write, the verdict that it implies is compared with the ground truth."},
    {.name = "every-write-is-listed",
     .kind = kWrite,
     .promise = "every durable write is listed",
     .risk = kUnforeseen,
     .definition = "Every change that a manager stores is a listed durable write. Unless an "
                   "outdated CRD prunes it, it has all its required fields and no others.",
     .check = "Each stored change matches an entry completely, and changes only the fields that "
              "its entries declare. A finished Job whose result was accepted gets its cleanup TTL "
              "before its last reference is removed."},
    {.name = "failed-read-proves-nothing",
     .kind = kWrite,
     .promise = "failed and cached reads decide nothing",
     .risk = kMisreported,
     .definition = "A pass draws no conclusion from a failed read, and reads decisive objects "
                   "directly instead of from a cache.",
     .check = "After a failed read, the pass returns an error or stores only a Lease renewal. It "
              "may also record an outcome that does not depend on that read, without releasing the "
              "Lease. A deleted migration may take the Lease again while it waits for its Apply. "
              "Only the census and candidate lists may be cached."},
    {.name = "pod-starts-as-bound",
     .kind = kState,
     .promise = "a Pod matches its admission snapshot",
     .risk = kUnauthorized,
     .definition =
         "An operation's Pod starts only if it matches the admission snapshot of its claim.",
     .check = "At Pod creation, a claim or proof has the snapshot. The service account, runtime "
              "class, priority class and limit ranges match it by name, UID and version, and the "
              "containers match the template."},
    {.name = "job-matches-its-spec",
     .kind = kWrite,
     .promise = "a Job matches its resource's spec",
     .risk = kUnauthorized,
     .definition = "A Job that is created before the next edit of its resource receives the "
                   "registry and database settings of that resource.",
     .check = "Its environment has the specified credentials, transport, timeouts, exclusions, "
              "protected tables, transaction mode and database. For a later create, see "
              "only-the-authorized-plan."},
    {.name = "reading-keeps-its-realm",
     .kind = kWrite,
     .promise = "a reading keeps its realm until its Job has ended",
     .risk = kTwoAtOnce,
     .definition = "A PtahSchema that abandons a Plan releases the Lease only after the Plan's Job "
                   "has ended.",
     .check = "When the release is staged, the Job cannot start a Pod and no Pod can still read."},
    {.name = "conditions-are-accurate",
     .kind = kWrite,
     .promise = "True conditions are accurate",
     .risk = kMisreported,
     .definition = "No True condition contradicts the rest of the status.",
     .check = "At each status write, conditions are compared with the phase, claim, plan and "
              "records. `ArtifactResolved` and `DatabaseReachable` are not True after the "
              "corresponding reading fails. A condition that is added or changed has the current "
              "generation as its `observedGeneration`."},
    {.name = "fault-free-run-loses-no-work",
     .kind = kComparison,
     .promise = "without faults, no work is lost or delayed",
     .risk = kStuck,
     .definition = "Without faults, an overdue Job or an intervention by a user, the controller "
                   "neither loses work nor delays it.",
     .check = "Before the first fault, no pass fails, warns, is rejected by the webhook, retries a "
              "reading, or drops a plan or snapshot, unless a Job is overdue or a user has "
              "intervened. Any pass that meets no fault itself performs its release, removes a "
              "spare finalizer, and refreshes exactly when a refresh is due."},
    {.name = "writes-match-their-sources",
     .kind = kComparison,
     .promise = "written values are as specified",
     .risk = kMisreported,
     .definition = "Each written field has the value that docs/lifecycle/objects.md derives from "
                   "the spec, the claim, the frame or the clock, unless a CRD is outdated or the "
                   "clock advanced while the pass was paused.",
     .check = "Once per distinct write of a status, Job, plan, Lease, approval or acknowledgment. "
              "It includes phases, deadlines and the conditions that must be True."},
    {.name = "errors-are-not-ignored",
     .kind = kComparison,
     .promise = "a failed request fails the pass",
     .risk = kUnforeseen,
     .definition = "After a request times out, the pass sends no further request and returns an "
                   "error, unless the request was a cleanup, the renewal of a deleted migration, "
                   "or a read that only looks for a running Pod.",
     .check = "One pass of each kind is rerun with each request failing in turn, cached reads "
              "included. A deferred cleanup emits a Warning. A read may be retried at once. Each "
              "Lease write also gets a 403, and a conflict with a new holder. No Job may follow, "
              "nor a write to that holder's Lease."},
    {.name = "events-follow-writes",
     .kind = kComparison,
     .promise = "Events describe the stored writes",
     .risk = kMisreported,
     .definition = "A recorded Job, a restored run and a migration's retry each emit their Event, "
                   "and no Event reports a failure that did not happen.",
     .check = "For one pass of each kind. Every Event names the resource and has a message, and "
              "all but `OperationStarted` are Warnings."},
    {.name = "admission-rejects-forgeries",
     .kind = kComparison,
     .promise = "the webhook checks every input",
     .risk = kUnauthorized,
     .definition = "The webhook rejects a request if any one of its requirements does not hold.",
     .check = "In scenarios with `vary_inputs`, one admitted request of each kind is repeated with "
              "one field changed, in the request or in an object that the webhook reads, or with "
              "one read failing. `model/samples/preconditions.cc` lists the fields, "
              "independently of the webhook."},
    {.name = "decisions-check-their-inputs",
     .kind = kComparison,
     .promise = "the controller checks every input",
     .risk = kUnauthorized,
     .definition = "The controller does not claim, dispatch or accept a result if any one input of "
                   "that decision is wrong, even without the webhook.",
     .check = "In scenarios with `vary_inputs`, one pass for each kind of write is rerun with one "
              "field changed in an object, frame, summary or copy, or with its encoding damaged. "
              "The fields are listed in `model/samples/preconditions.cc`."},
    {.name = "edited-states-follow-the-rules",
     .kind = kComparison,
     .promise = "the operator follows its rules in rare states",
     .risk = kUndocumented,
     .definition =
         "The controller and the webhook follow their rules in states that the search does not "
         "reach, such as those after several faults or with a value at its limit.",
     .check = "A scenario's what-if scripts edit a state, run passes or reviews on it, and compare "
              "the result with the rule that they name."},
    {.name = "decision-in-time-is-used",
     .kind = kWrite,
     .promise = "a valid approval is used",
     .risk = kStuck,
     .definition =
         "A valid approval of a current plan is used before any refresh and is not marked stale.",
     .check =
         "When an approval goes stale or a reading is claimed. A plan is current if its database "
         "and inputs are unchanged and the policy allows it. A duplicate approval may go stale."},
    {.name = "waiting-says-why",
     .kind = kWrite,
     .promise = "a blocked resource explains why",
     .risk = kStuck,
     .definition = "A blocked resource explains the action needed, a suspended migration reports "
                   "its unresolved run, a claim or proof names the Lease that it waits for, and a "
                   "pass that fails without a fault emits a Warning Event.",
     .check = "The relevant condition has a message: `Blocked` for a blocked migration, "
              "`WaitingForLease` for a Lease, otherwise `Ready`. A conflict is not a failure, and "
              "a pause counts as a fault."},
    {.name = "waits-match-their-limits",
     .kind = kWrite,
     .promise = "a wait lasts as long as documented",
     .risk = kMistimed,
     .definition =
         "Each wait is polled at its documented interval and ends at its documented limit.",
     .check = "A fault-free pass that only waits requeues as docs/lifecycle/objects.md#constants "
              "specifies, and its limit has not passed. The same holds for the last poll that the "
              "clock skips, and the next poll does not give up early. Limits are checked to one "
              "second. During a deletion or Lease contention, only the interval is checked."},
    {.name = "unknown-outcome-is-justified",
     .kind = kWrite,
     .promise = "an unknown outcome is justified",
     .risk = kForgotten,
     .definition =
         "Unless its resource was deleted or its inputs, binding or Lease changed, a run is not "
         "recorded as unknown while its create may be in flight, by a process that saw the create "
         "rejected, or if it is a migration's and has intact evidence of a definite outcome.",
     .check = "Evidence is intact if the only Job and Pod are unmodified and the log is readable. "
              "Jobs, Pods and logs can disappear at any time, so every other unknown outcome is "
              "justified. `./stopgap witness SCENARIO unknown-outcome` shows two histories that "
              "look identical but ended differently."},
    {.name = "refusal-is-reported",
     .kind = kWrite,
     .promise = "a persistent rejection is reported",
     .risk = kStuck,
     .definition = "A persistent rejection by the API server is reported to users.",
     .check = "A pass whose request is forbidden emits a Warning Event with the server's message. "
              "If the write held a migration's known outcome, an Event also names that outcome and "
              "its Job."},
    {.name = "memory-is-lost-in-a-crash",
     .kind = kState,
     .promise = "a pass uses no hidden state",
     .risk = kUnforeseen,
     .definition = "A pass depends only on its responses and on the process's `Memory`, which a "
                   "crash discards.",
     .check = "Whenever a cached pass is run again, it makes the same calls after the same "
              "responses. Hidden state, such as a `static` cache, would survive a simulated crash "
              "and invalidate the search, so a violation ends it. `--no-memo` disables the check."},
    {.name = "recovery-ends",
     .kind = kRecovery,
     .risk = kStuck,
     .check = "On the graph of fault-free steps. Also, a pass that leaves no claim requeues within "
              "`spec.interval`, plus any skew between "
              "two managers, unless the resource is "
              "suspended, deleted or has an unsupported engine. After a failure, it may wait for a "
              "longer failure retry interval."},
}};

}  // namespace

bool IsGraver(Property one, Property other) {
  const auto rank = [](Property property) {
    return std::find(std::begin(kRisks), std::end(kRisks), InfoOf(property).risk);
  };
  return rank(one) < rank(other);
}

bool EndangersData(Property property) {
  constexpr absl::string_view kDangers[] = {kSqlTwice, kTwoAtOnce, kUnauthorized, kHalfApplied,
                                            kForgotten};
  const PropertyInfo& info = InfoOf(property);
  const bool is_danger =
      std::find(std::begin(kDangers), std::end(kDangers), info.risk) != std::end(kDangers);
  return IsGuarantee(property) || (is_danger && info.kind != kComparison);
}

const PropertyInfo& InfoOf(Property property) {
  static const auto properties = [] {
    std::array<PropertyInfo, kPropertyCount> completed = kProperties;
    for (const spec::Guarantee& guarantee : spec::Guarantees()) {
      PropertyInfo& info = completed[static_cast<uint32_t>(PropertyByName(guarantee.name).value())];
      info.promise = guarantee.headline;
      info.definition = guarantee.sentence;
      if (info.check.empty()) info.check = "After each stored write and each step of any actor.";
    }
    return completed;
  }();
  return properties[static_cast<uint32_t>(property)];
}

absl::string_view PropertyKindName(PropertyKind kind) {
  switch (kind) {
    case kState:
      return "state";
    case kWrite:
      return "write";
    case kRecovery:
      return "recovery";
    case kComparison:
      return "comparison";
    case kTest:
      return "test";
  }
  return "";
}

std::optional<Property> PropertyByName(absl::string_view name) {
  for (uint32_t number = 0; number < kPropertyCount; ++number) {
    if (kProperties[number].name == name) return static_cast<Property>(number);
  }
  return std::nullopt;
}

}  // namespace model

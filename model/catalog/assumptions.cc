#include "model/catalog/assumptions.h"

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/status_macros.h"

namespace model {
namespace {

constexpr AssumptionInfo kAssumptions[] = {
    {.assumption = sim::Assumption::kExecutorStopsOnTime,
     .name = "executor-stops-on-time",
     .statement = "An executor sends no SQL after its kill deadline, even if its node was paused.",
     .faults = "world { paused_nodes: true }",
     .scenarios = "schema-node-paused migration-node-paused",
     .checked = "A node is paused during an Apply and resumes at any time, even after its Pod was "
                "removed. If the deadline has passed, the executor is killed before it sends "
                "anything (schema-node-paused, migration-node-paused).",
     .without = "The executor continues while a schema's proof reads the database, or while the "
                "next Apply holds the Lease. A migration file can then run twice.",
     .why = "A manager cannot distinguish a paused node from a dead one, and the operator's "
            "documentation lets the Lease expire. Only the database could reject the old holder.",
     .mitigation = "Power off an unreachable node before removing its Pods. The runner in "
                   "`operator/` has the database end a session that is idle for 30 seconds.",
     .protects = "sql-runs-once one-executor-per-realm operator-stops-no-executor"},
    {.assumption = sim::Assumption::kSessionsHoldTheDatabaseLock,
     .name = "sessions-hold-the-database-lock",
     .statement = "Every executor, and every person who repairs a migration, takes the database "
                  "lock before looking at the database. The session that sends the SQL holds that "
                  "lock.",
     .faults = "world { orphaned_statements: true }",
     .scenarios = "schema-orphan-replanned migration-orphan-undone schema-orphan-neighbour",
     .checked = "An executor is killed during each statement, wherever a Pod can be killed. The "
                "statement commits or rolls back at any later time, and its session keeps the lock "
                "until then (schema-orphan-replanned, migration-orphan-undone, "
                "schema-orphan-neighbour).",
     .without = "A reading or a person finds that the statement has not been applied, and it is "
                "sent again. The first one then commits too.",
     .why = "Kubernetes reports that the Pod has stopped, but only the database knows whether a "
            "statement is still running. No wait would be long enough.",
     .mitigation = "The runner in `operator/` meets this assumption. It refuses a replica, a "
                   "pooler and a file that releases the lock. Set `proxyKeepsSessions` only for a "
                   "pooler in session mode. Ptah v0.44.0 holds a schema's lock in the session that "
                   "sends the SQL, but a migration's lock on a second connection.",
     .protects = "sql-runs-once one-executor-per-realm"},
    {.assumption = sim::Assumption::kLostCommitIsReported,
     .name = "lost-commit-is-reported",
     .statement =
         "A migration's executor reports an unknown outcome if it gets no response to a COMMIT.",
     .faults = "world { lost_commits: true }",
     .scenarios = "migration-commit-lost",
     .checked = "The connection fails after each statement, whether or not it committed "
                "(schema-commit-lost, migration-commit-lost). A schema does not need the "
                "assumption, because it treats every failed Apply as unknown.",
     .without = "The Apply is recorded as failed, and the record omits a file that it applied or "
                "partly applied.",
     .why = "The executor's report is the only source of an Apply's outcome.",
     .mitigation = "Ptah v0.44.0 does not meet this assumption: it reports a failure, although the "
                   "file is committed. With it, check the data before you run a failed file again.",
     .protects = "status-is-true"},
    {.assumption = sim::Assumption::kRepairsCheckTheData,
     .name = "repairs-check-the-data",
     .statement = "A person who removes a dirty row from the history first checks in the data "
                  "that none of its file is applied.",
     .faults = "world { lost_commits: true }",
     .scenarios = "migration-commit-lost-retried",
     .checked = "The response to a COMMIT is lost, and the committed file is marked as failed. A "
                "person undoes the file before it runs again (migration-commit-lost-retried).",
     .without = "The person only removes the row, and the committed file runs again.",
     .why = "After a lost response to COMMIT, Ptah v0.44.0 records that no statement of the file "
            "was applied. The history then looks the same as after a rollback.",
     .protects = "sql-runs-once"},
    {.assumption = sim::Assumption::kUnseenSqlIsRepeatable,
     .name = "unseen-sql-is-repeatable",
     .statement =
         "If an Apply's outcome is unknown and no reading shows its effect, its SQL may be "
         "sent again without harm.",
     .faults = "world { lose_logs: true }",
     .scenarios = "schema-no-effect-log-lost",
     .checked = "The log of an Apply without a visible effect is lost. The schema waits for the "
                "failure delay, applies again, and stops once it has recorded a success "
                "(schema-no-effect-log-lost). A migration waits for an acknowledgment instead.",
     .without = "The statement runs a second time: in a schema's next Apply, or in a restarted "
                "container or a second Pod of the same Job.",
     .why = "Neither the manager, a reading nor a second executor can tell such an Apply from one "
            "that never started.",
     .mitigation = "Use the policy `OnApproval` if a declaration is planned again after each "
                   "Apply, such as an index that an event trigger drops."},
    {.assumption = sim::Assumption::kNamespaceOutlivesItsRuns,
     .name = "namespace-outlives-its-runs",
     .statement = "A namespace is not deleted while an operation in it is unsettled.",
     .faults = "world { slow_runs: true } faults_max: 2",
     .scenarios = "schema-namespace-deleted migration-namespace-deleted",
     .checked = "The namespace is deleted at any time. The resources go, the Lease is released or "
                "left to expire, and no SQL runs twice or without authorization "
                "(schema-namespace-deleted, migration-namespace-deleted).",
     .without = "The executor is stopped, possibly halfway through a file. The Warning Event "
                "about the Apply or its Lease cannot be stored in a terminating namespace.",
     .why = "The namespace controller deletes Pods directly, and no finalizer keeps the kubelet "
            "from stopping a deleted Pod.",
     .mitigation =
         "Delete the PtahSchemas and PtahMigrations first, and wait until they are gone."},
    {.assumption = sim::Assumption::kDeletionIsNotForced,
     .name = "deletion-is-not-forced",
     .statement = "Nobody removes the operator's finalizer in order to delete a resource whose "
                  "Apply is unsettled.",
     .faults = "person { what: 'remove-finalizers' }",
     .scenarios = "schema-deletion-forced-rival migration-deletion-forced-rival",
     .checked =
         "The finalizer is removed at any time, before or after a deletion. The operator restores "
         "it unless the deletion has begun. The Lease still excludes other Applies, and no SQL "
         "runs twice or without authorization (schema-deletion-forced, migration-deletion-forced, "
         "schema-deletion-forced-rival, migration-deletion-forced-rival).",
     .without = "Garbage collection stops the executor. The Apply's outcome is not recorded, and "
                "its Lease is left to expire.",
     .why = "The API server accepts no new finalizer once a deletion has begun.",
     .mitigation = "If a deletion takes long, read the resource's conditions. Remove the finalizer "
                   "only when no Pod of its Apply is left."},
    {.assumption = sim::Assumption::kStatusIsNotLost,
     .name = "status-is-not-lost",
     .statement = "The status of an unsettled Apply survives a restore.",
     .faults = "person { what: 'drop-status' }",
     .scenarios = "schema-always",
     .checked = "A resource is restored without status at any time. The Lease still excludes other "
                "Applies, an unresolved run returns from its copy, and a deletion waits for an "
                "owned Job (schema-restored, migration-restored, schema-status-lost-deleted, "
                "migration-status-lost-deleted).",
     .without = "The Apply's outcome is not recorded, its Job gets no TTL, and its Lease is left "
                "to expire. If the resource is replaced under a new UID, garbage collection also "
                "stops the executor.",
     .why = "The operator's documentation stores a claim only in status.",
     .mitigation = "Include status in backups."},
    {.assumption = sim::Assumption::kLeaseIsNotRemoved,
     .name = "lease-is-not-removed",
     .statement = "A Lease is not deleted, cleared, shortened or rolled back while its holder can "
                  "still write, or while a paused manager is about to create it.",
     .faults = "person { what: 'delete-lease' } world { rival_rounds: 1 }",
     .scenarios = "schema-lease-deleted migration-lease-taken",
     .checked = "The Lease is deleted at any time, except under such a paused manager. The Apply "
                "is recorded as unknown, and all other operations still exclude each other "
                "(schema-lease-deleted, migration-lease-taken).",
     .without = "Two executors change the database at once, and can apply the same SQL twice. A "
                "schema may credit its Apply although the earlier holder wrote after it, and a "
                "deposed manager may lock the database until the Lease expires.",
     .why = "Claimants coordinate only through the Lease, and a create has no precondition.",
     .mitigation = "Protect Leases with RBAC, and stop all executors before restoring the cluster. "
                   "An executor that holds a database lock from its verification on, as the runner "
                   "in `operator/` does, repeats no SQL."},
    {.assumption = sim::Assumption::kJobRunsOnce,
     .name = "job-runs-once",
     .statement = "Kubernetes does not run two executors of a schema's Job at the same time.",
     .faults = "world { second_pods: true slow_runs: true } faults_max: 2",
     .scenarios = "schema-second-pod",
     .checked =
         "A second Pod or a restarted container makes the outcome unknown (schema-second-pod, "
         "schema-container-restarted). An executor that starts after the first statement refuses "
         "the stale plan. A migration's executor takes a lock in the database.",
     .without = "Both executors verify the plan before either has changed the database, and its "
                "statements run twice.",
     .why = "The Job controller can start a second Pod without involving a manager.",
     .mitigation = "Use an executor that holds a database lock from the verification on, as the "
                   "runner in `operator/` does."},
    {.assumption = sim::Assumption::kJobIsStoredOnce,
     .name = "job-is-stored-once",
     .statement = "A reading's Job create that has timed out is not stored after the Job of its "
                  "retry has ended and been removed.",
     .faults = "world { late_creates: true }",
     .scenarios = "schema-create-late",
     .checked = "A create is stored at any time after its timeout (schema-create-late, "
                "migration-create-late). An Apply does not need the assumption, because its create "
                "is not retried.",
     .without = "A read-only Job is left without a TTL until its resource is deleted.",
     .why = "The request has passed admission, a create has no precondition, and a restarted "
            "manager does not know that it was sent.",
     .mitigation = "Leave finished Jobs to their TTL of five minutes. The API server ends a "
                   "request after 34 seconds."},
    {.assumption = sim::Assumption::kOneRealmPerDatabase,
     .name = "one-realm-per-database",
     .statement = "All who change a database name the same realm.",
     .faults = "person { what: 'edit-key' resource: 'a' }",
     .scenarios = "migration-and-schema",
     .checked = "The only resource of a database changes its coordination key at any time "
                "(schema-target-edited, migration-target-edited).",
     .without = "Two executors change the database at once, under different Leases.",
     .why = "The operator's documentation derives the Lease from the declared key, and not from "
            "the database.",
     .mitigation = "Before changing a key or URL, suspend every resource of the database and wait "
                   "for their Jobs.",
     .protects = "one-executor-per-realm"},
    {.assumption = sim::Assumption::kSecretIsNotRepointed,
     .name = "secret-is-not-repointed",
     .statement = "If an executor does not compare its database with the plan's, its Secret leads "
                  "to the same database from the reading for that plan until the Apply starts.",
     .faults = "world { other_database: true }",
     .scenarios = "schema-approved migration-approved",
     .checked = "The Secret is repointed at any time, and the executor refuses the other database. "
                "An Apply that runs there all the same is recorded as uncertain, and an edit of "
                "the spec never takes a plan there (schema-repointed, "
                "migration-approved-then-repointed).",
     .without = "SQL that was approved for one database runs on another.",
     .why = "The kubelet reads the Secret when the Pod starts, so the manager can compare the "
            "databases only afterwards, in the executor's report.",
     .mitigation = "Use an executor that checks `PTAH_EXPECT_TARGET`, as the runner in `operator/` "
                   "does. The Go operator's runner has made such a check for a migration since its "
                   "commit 987d3be7, and for a schema before that."},
    {.assumption = sim::Assumption::kClocksAgree,
     .name = "clocks-agree",
     .statement = "Each manager's clock is within 10 seconds of an executor's.",
     .faults = "clock_ahead_seconds: 11 world { lost_nodes: true slow_runs: true }",
     .scenarios = "schema-clock-ahead",
     .checked = "A manager is 10 seconds ahead or behind, and two managers are 20 seconds apart "
                "(schema-clock-ahead, migration-clock-ahead, schema-clocks-differ, "
                "migration-clocks-differ).",
     .without = "At 11 seconds, a proof starts while the Apply can still run.",
     .why = "An executor on an unreachable node has only its own clock.",
     .protects = "one-executor-per-realm operator-stops-no-executor"},
    {.assumption = sim::Assumption::kRejectionsEnd,
     .name = "rejections-end",
     .statement =
         "The API server does not reject forever a write without which a resource cannot proceed.",
     .faults = "world { persistent_rejections: true }",
     .scenarios = "schema-always migration-always",
     .checked = "Each kind of write, or every write, is rejected from any point on. Every property "
                "other than the eventual end of a claim, proof or release holds. A dispatched "
                "Apply gets its outcome unless the writes to its resource are rejected, or it has "
                "lost its Lease and cannot take it again "
                "(schema-forbidden, migration-forbidden).",
     .without = "A claim never ends.",
     .why = "A manager can only retry.",
     .mitigation = "Alert on the Warning Events `RequestRefused` and `RequestFailed`."},
    {.assumption = sim::Assumption::kCrdsKeepTheRecords,
     .name = "crds-keep-the-records",
     .statement = "While a manager runs, no CRD is replaced by one that lacks a status field other "
                  "than the dispatch mark.",
     .faults = "person { what: 'install-crds' field: 'status.pendingObservation' }",
     .scenarios = "schema-always",
     .checked = "An outdated CRD drops `dispatchStarted`. The manager notices, and creates no Job "
                "(schema-old-definition, migration-old-definition).",
     .without = "The write that replaces a claim by its record stores neither, so the Apply is "
                "forgotten.",
     .why = "The API server drops an unknown field, and stores the rest of the write before the "
            "manager can see that.",
     .mitigation = "The manager checks the CRDs when it starts. Stop it before you install older "
                   "ones.",
     .protects = "no-run-is-forgotten nothing-is-left-in-silence claim-or-record"},
    {.assumption = sim::Assumption::kWarningsAreDelivered,
     .name = "warnings-are-delivered",
     .statement = "Each Warning Event that a manager sends reaches the resource's users.",
     .faults = "faults_max: 2",
     .scenarios = "migration-unknown-then-deleted",
     .checked = "A Warning precedes the write that gives up an Apply, a held Lease or a Job "
                "without a TTL (no-run-is-forgotten, nothing-is-left-in-silence). Each pass names "
                "an obstacle that keeps it from writing a status (recovery-ends).",
     .without = "A deleted resource takes its unresolved run with it, and a Lease stays held, "
                "without anyone being told.",
     .why = "Kubernetes delivers Events on a best-effort basis, and keeps them for an hour by "
            "default. A resource that is gone has no status.",
     .mitigation = "Export Warning Events, and read a resource's status before deleting it.",
     .protects = "no-run-is-forgotten nothing-is-left-in-silence"},
};

}  // namespace

std::span<const AssumptionInfo> Assumptions() { return kAssumptions; }

const AssumptionInfo& InfoOf(sim::Assumption assumption) {
  const AssumptionInfo& info = kAssumptions[static_cast<size_t>(assumption)];
  STOPGAP_CHECK(info.assumption == assumption, "the assumptions are not in the order of the enum");
  return info;
}

absl::StatusOr<const AssumptionInfo*> AssumptionByName(absl::string_view name) {
  std::vector<absl::string_view> names;
  for (const AssumptionInfo& info : kAssumptions) {
    if (info.name == name) return &info;
    names.push_back(info.name);
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "expected an assumption (", absl::StrJoin(names, ", "), "), got \"", name, "\""));
}

}  // namespace model

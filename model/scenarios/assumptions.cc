#include "model/scenarios/assumptions.h"

#include <google/protobuf/text_format.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "base/check.h"
#include "base/sha256.h"
#include "base/status_macros.h"
#include "model/scenarios/scenario.pb.h"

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
     .mitigation = "Power off an unreachable node before removing its Pods, and let the database "
                   "close idle sessions."},
    {.assumption = sim::Assumption::kStatementEndsWithClient,
     .name = "statement-ends-with-client",
     .statement = "The database ends a killed executor's statement before the Pod is reported as "
                  "terminated, and by the kill deadline.",
     .faults = "world { orphaned_statements: true }",
     .scenarios = "schema-statement-orphaned migration-statement-orphaned",
     .checked =
         "An executor is killed during each statement. The statement commits later, or is "
         "cancelled at the deadline (schema-statement-orphaned, migration-statement-orphaned).",
     .without = "A schema starts its proof, and a migration releases the Lease, while the "
                "statement can still commit.",
     .why = "The operator's documentation releases the database once every Pod has stopped. A "
            "longer wait would not be sufficient either, because a statement has no time limit.",
     .mitigation = "PostgreSQL does not meet this by default. Set "
                   "`client_connection_check_interval` and `statement_timeout`."},
    {.assumption = sim::Assumption::kLostCommitIsReported,
     .name = "lost-commit-is-reported",
     .statement =
         "A migration's executor reports an unknown outcome if it gets no response to a COMMIT.",
     .faults = "world { lost_commits: true }",
     .scenarios = "migration-commit-lost",
     .checked = "The connection fails after each statement, whether or not it committed "
                "(schema-commit-lost, migration-commit-lost). A schema does not need the "
                "assumption, because it treats every failed Apply as unknown.",
     .without = "The run is recorded as failed, and the record omits a file that it applied or "
                "partly applied.",
     .why = "The executor's report is the only source of a run's outcome."},
    {.assumption = sim::Assumption::kRestoreRevivesNoPlan,
     .name = "restore-revives-no-plan",
     .statement = "A cluster restore does not bring back an unstarted schema plan that has run "
                  "since the backup.",
     .faults = "world { cluster_restores: true }",
     .scenarios = "schema-cluster-restored",
     .checked =
         "The cluster is restored to a state before the database's first change, while the "
         "database keeps any number of commits (schema-cluster-restored, "
         "migration-cluster-restored). A migration does not need the assumption. Its restored plan "
         "and approval can dispatch another Job, but the executor refuses a changed history.",
     .without = "The schema's statements run twice.",
     .why =
         "The restored objects are identical to those before the Apply, and a restored Job starts "
         "without a manager. Only the executor could notice that the database has changed.",
     .mitigation =
         "Delete Plan and Apply Jobs and schema plans before starting nodes and managers."},
    {.assumption = sim::Assumption::kStatusIsNotLost,
     .name = "status-is-not-lost",
     .statement =
         "Neither a restore nor a forced deletion erases every record of an unsettled Apply.",
     .faults = "person { what: 'drop-status' }",
     .scenarios = "schema-always",
     .checked = "A resource is restored without status at any time. The Lease still excludes other "
                "Applies, and an unresolved run returns from its copy (schema-restored, "
                "migration-restored).",
     .without = "The run is forgotten and the finalizer is removed, so a deletion would not wait "
                "for the executor.",
     .why = "The operator's documentation stores a claim only in status.",
     .mitigation = "Include status in backups, and do not remove the finalizer by hand."},
    {.assumption = sim::Assumption::kLeaseIsNotRemoved,
     .name = "lease-is-not-removed",
     .statement =
         "A Lease is not deleted, cleared or rolled back while its holder can still write.",
     .faults = "person { what: 'delete-lease' } world { rival_rounds: 1 }",
     .scenarios = "schema-lease-deleted migration-lease-taken",
     .checked =
         "The Lease is deleted at any time. The run is recorded as unknown, and every property "
         "other than mutual exclusion holds (schema-lease-deleted, migration-lease-taken).",
     .without = "Two executors change the database at once.",
     .why = "Claimants coordinate only through the Lease.",
     .mitigation =
         "Protect Leases with RBAC, and stop all executors before restoring the cluster."},
    {.assumption = sim::Assumption::kJobRunsOnce,
     .name = "job-runs-once",
     .statement = "Kubernetes starts the executor of a schema's Job at most once.",
     .faults = "world { restarted_containers: true }",
     .scenarios = "schema-container-restarted",
     .checked = "A second Pod or a restarted container makes the outcome unknown "
                "(schema-second-pod, schema-container-restarted). A migration's executor skips the "
                "files that are already applied.",
     .without = "The schema's statements run twice.",
     .why = "A kubelet can start a container again without involving a manager."},
    {.assumption = sim::Assumption::kMisroutingEnds,
     .name = "misrouting-ends",
     .statement = "A schema's Apply does not connect to the same wrong database twice.",
     .faults = "operations: 2",
     .scenarios = "schema-other-database",
     .checked = "An Apply connects to another database once, while the readings reach the right "
                "one. Its outcome is recorded as unknown (schema-other-database).",
     .without = "The schema's statements run twice in the wrong database.",
     .why = "The proof reads the right database and finds the work undone, so the plan is applied "
            "again. Only the executor could refuse a database that the plan does not name.",
     .mitigation = "Give each database its own credentials."},
    {.assumption = sim::Assumption::kClocksAgree,
     .name = "clocks-agree",
     .statement = "Each manager's clock is within 10 seconds of an executor's.",
     .faults = "clock_ahead_seconds: 11 world { lost_nodes: true slow_runs: true }",
     .scenarios = "schema-clock-ahead",
     .checked = "A manager is 10 seconds ahead or behind, and two managers are 20 seconds apart "
                "(schema-clock-ahead, migration-clock-ahead, schema-clocks-differ, "
                "migration-clocks-differ).",
     .without = "At 11 seconds, a proof starts while the Apply can still run.",
     .why = "An executor on an unreachable node has only its own clock."},
    {.assumption = sim::Assumption::kRejectionsEnd,
     .name = "rejections-end",
     .statement =
         "The API server does not reject forever a write without which a resource cannot proceed.",
     .faults = "world { persistent_rejections: true }",
     .scenarios = "schema-always migration-always",
     .checked = "Each kind of write, or every write, is rejected from any point on. Every property "
                "other than the eventual end of a claim, proof or release holds. A dispatched "
                "Apply gets its outcome unless the writes to its resource are rejected "
                "(schema-forbidden, migration-forbidden).",
     .without = "A claim never ends.",
     .why = "A manager can only retry.",
     .mitigation = "Alert on the Warning Event `RequestRefused`."},
};

}  // namespace

std::span<const AssumptionInfo> Assumptions() { return kAssumptions; }

absl::StatusOr<const AssumptionInfo*> AssumptionByName(absl::string_view name) {
  std::vector<absl::string_view> names;
  for (const AssumptionInfo& info : kAssumptions) {
    if (info.name == name) return &info;
    names.push_back(info.name);
  }
  return absl::InvalidArgumentError(absl::StrCat(
      "expected an assumption (", absl::StrJoin(names, ", "), "), got \"", name, "\""));
}

absl::StatusOr<LoadedScenario> WithoutAssumption(const LoadedScenario& base,
                                                 absl::string_view name) {
  ASSIGN_OR_RETURN(const AssumptionInfo* info, AssumptionByName(name));
  auto scenario = std::make_shared<Scenario>(*base.scenario);
  const bool merged =
      google::protobuf::TextFormat::MergeFromString(std::string(info->faults), scenario.get());
  STOPGAP_CHECK(merged, "an assumption's faults are not valid Scenario fields");
  scenario->add_dropped_assumptions(std::string(name));
  scenario->clear_rules();
  scenario->clear_writes();
  scenario->clear_reaches();
  scenario->set_combine(Scenario::EVERYWHERE);
  // The new faults could make an exhaustive search infinite.
  if (scenario->faults_max() == 0) scenario->set_faults_max(2);
  const std::string derived = absl::StrCat(base.name, kDropSeparator, name);
  return LoadedScenario{.name = derived,
                        .path = absl::StrCat("scenarios/", derived, ".textproto"),
                        .sha256 = base::Sha256Hex(FormatScenario(*scenario)),
                        .scenario = scenario};
}

}  // namespace model

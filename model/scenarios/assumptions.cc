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
     .scenarios = "schema-node-paused migration-node-paused"},
    {.assumption = sim::Assumption::kStatementEndsWithClient,
     .name = "statement-ends-with-client",
     .statement = "The database ends a killed executor's statement before the Pod is reported as "
                  "terminated, and by the kill deadline.",
     .faults = "world { orphaned_statements: true }",
     .scenarios = "schema-statement-orphaned migration-statement-orphaned"},
    {.assumption = sim::Assumption::kLostCommitIsReported,
     .name = "lost-commit-is-reported",
     .statement =
         "A migration's executor reports an unknown outcome if it gets no response to a COMMIT.",
     .faults = "world { lost_commits: true }",
     .scenarios = "migration-commit-lost"},
    {.assumption = sim::Assumption::kRestoreRevivesNoPlan,
     .name = "restore-revives-no-plan",
     .statement = "A cluster restore does not bring back an unstarted schema plan that has run "
                  "since the backup.",
     .faults = "world { cluster_restores: true }",
     .scenarios = "schema-cluster-restored"},
    {.assumption = sim::Assumption::kStatusIsNotLost,
     .name = "status-is-not-lost",
     .statement = "A resource does not lose its status while its Apply can still run.",
     .faults = "person { what: 'drop-status' }",
     .scenarios = "schema-always"},
    {.assumption = sim::Assumption::kLeaseIsNotRemoved,
     .name = "lease-is-not-removed",
     .statement =
         "A Lease is not deleted, cleared or rolled back while its holder can still write.",
     .faults = "person { what: 'delete-lease' } world { rival_rounds: 1 }",
     .scenarios = "schema-lease-deleted migration-lease-taken"},
    {.assumption = sim::Assumption::kJobRunsOnce,
     .name = "job-runs-once",
     .statement = "Kubernetes starts the executor of a schema's Job at most once.",
     .faults = "world { restarted_containers: true }",
     .scenarios = "schema-container-restarted"},
    {.assumption = sim::Assumption::kClocksAgree,
     .name = "clocks-agree",
     .statement = "A manager's clock is at most 10 seconds ahead of an executor's.",
     .faults = "clock_ahead_seconds: 11 world { lost_nodes: true slow_runs: true }",
     .scenarios = "schema-clock-ahead"},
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
  // The new faults could make an exhaustive search infinite.
  if (scenario->faults_max() == 0) scenario->set_faults_max(2);
  const std::string derived = absl::StrCat(base.name, kDropSeparator, name);
  return LoadedScenario{.name = derived,
                        .path = absl::StrCat("scenarios/", derived, ".textproto"),
                        .sha256 = base::Sha256Hex(FormatScenario(*scenario)),
                        .scenario = scenario};
}

}  // namespace model

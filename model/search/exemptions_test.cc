// Checks that each row of model/guarantees/exemptions.cc is needed: some run fails its clause, and
// no earlier row covers that. tests/gate/assumptions_test.py does so for the rows about hangs.

#include "model/guarantees/exemptions.h"

#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "absl/algorithm/container.h"
#include "base/files.h"
#include "engine/retake.h"
#include "model/search/explore.h"

namespace model {
namespace {

// Judges each step again, and collects the exemptions that it needs.
class UsedExemptions final : public SearchObserver {
 public:
  void Search(const LoadedScenario& scenario, const std::string& design = "current") {
    concessions_ = &ConcessionsOf(design);
    CheckOptions options;
    options.design = DesignByName(design).value();
    options.search_only = true;
    options.probe = options.extra_crash = false;
    options.observer = this;
    const CheckResult result = Check(scenario, options).value();
    for (const Violation& violation : result.violations)
      ADD_FAILURE() << scenario.name << ": " << violation.text;
  }
  void Search(const std::string& name, const std::string& design = "current") {
    Search(LoadNamedScenario("scenarios", name).value(), design);
  }

  void Replay(const std::string& regression, const std::string& design = "current") {
    concessions_ = &ConcessionsOf(design);
    const std::string path = "scenarios/regressions/" + regression + ".schedule";
    const engine::ScheduleFile file =
        engine::ParseSchedule(base::ReadFile(path).value(), path).value();
    const engine::Schedule& schedule = file.schedule;
    const auto scenario = schedule.scenario_lines.empty()
                              ? LoadScenario(schedule.scenario)
                              : ScenarioFromLines(regression, schedule.scenario_lines);
    CheckOptions options = OptionsOf(file).value();
    options.design = DesignByName(design).value();
    const auto bench = Workbench::Make(scenario.value(), options).value();
    OperatorSystem system = bench->system().ForWalks();
    system.Observe(this);
    engine::Replay(system, schedule.path);
  }

  void ExpectAllOf(std::variant<sim::Assumption, KnownWindow> ground) const {
    for (const guarantees::Exemption& row : guarantees::Exemptions()) {
      if (row.ground != ground || row.cause.explains == nullptr) continue;
      EXPECT_TRUE(absl::c_linear_search(used_, &row))
          << "no run needs " << row.property << "/" << row.clause << ": " << row.cause.text;
    }
  }

 private:
  void OnState(const sim::World&, const engine::Visit&) override {}
  void OnEdge(uint32_t, engine::Hop, uint32_t) override {}
  void OnPass(const PassRecord& record, const engine::StepTraits&) override {
    CheckPass(record, findings_, {});
  }
  void OnStep(const sim::World& before, const sim::WorldStep& step,
              const sim::World& after) override {
    Judge(guarantees::TransitionOf(before, step, after, *concessions_), findings_);
  }

  const Concessions* concessions_ = nullptr;
  std::vector<const guarantees::Exemption*> used_;
  engine::FindingList ignored_;
  engine::Visit visit_{ignored_, engine::kNoNode, /*faults=*/1};
  Findings findings_ = Findings(visit_).CollectingExemptions(&used_);
};

// Returns a scenario with one migration that needs no approval, and the given lines.
LoadedScenario MigrationWith(std::vector<std::string> lines) {
  lines.push_back("family: MIGRATION policy: 'Always' files { version: 1 statements: 1 }");
  return ScenarioFromLines("migration", std::move(lines)).value();
}

constexpr char kOnePause[] = "world { pauses_anywhere: true } preemptions: 1 faults_max: 1";

TEST(ExemptionsTest, ADeletedNamespace) {
  UsedExemptions used;
  used.Search("migration-namespace-deleted");
  used.Search(MigrationWith(
      {"person { what: 'delete-namespace' } faults_max: 2", "world { piecewise_garbage: true }"}));
  used.ExpectAllOf(sim::Assumption::kNamespaceOutlivesItsRuns);
}

TEST(ExemptionsTest, AForcedDeletion) {
  UsedExemptions used;
  used.Search("schema-deletion-forced-rival");
  used.Search("migration-deletion-forced");
  used.Replay("deletion-is-forced-before-the-lease-is-created");
  used.ExpectAllOf(sim::Assumption::kDeletionIsNotForced);
}

TEST(ExemptionsTest, ALostStatus) {
  UsedExemptions used;
  used.Search("migration-copied-run-deleted");
  used.Search(MigrationWith({"person { what: 'drop-status' }", kOnePause}));
  used.Search(MigrationWith(
      {"person { what: 'restore-without-status' } faults_max: 2", "world { slow_runs: true }"}));
  used.Search(MigrationWith({"lasting_failure: 'migration-apply-no-effect' endless: true",
                             "person { what: 'drop-status' } faults_max: 1"}));
  used.ExpectAllOf(sim::Assumption::kStatusIsNotLost);
}

TEST(ExemptionsTest, ARemovedLease) {
  UsedExemptions used;
  used.Search("migration-lease-taken");
  used.Search(MigrationWith({"person { what: 'delete-lease' }", kOnePause}));
  used.Replay("removed-lease-repeats-a-statement");
  used.Replay("holder-of-a-deleted-lease-writes-during-a-proof");
  used.Replay("held-lease-is-shortened");
  used.ExpectAllOf(sim::Assumption::kLeaseIsNotRemoved);
}

TEST(ExemptionsTest, ARepeatedPodOrCreate) {
  UsedExemptions used;
  used.Search("schema-second-pod");
  used.Search("schema-create-late");
  used.ExpectAllOf(sim::Assumption::kJobRunsOnce);
  used.ExpectAllOf(sim::Assumption::kJobIsStoredOnce);
}

TEST(ExemptionsTest, AnApplyWithoutEffectOrResult) {
  UsedExemptions used;
  used.Search("schema-no-effect-log-lost");
  used.Replay("container-restarts-in-an-approved-repeat");
  used.Search(ScenarioFromLines("second-pod",
                                {"family: SCHEMA statements: 1 operations: 2 faults_max: 1",
                                 "lasting_failure: 'schema-apply-no-effect'",
                                 "person { what: 'approve' times: 2 } world { second_pods: true }"})
                  .value());
  used.ExpectAllOf(sim::Assumption::kUnseenSqlIsRepeatable);
}

TEST(ExemptionsTest, TheKnownWindows) {
  UsedExemptions used;
  for (const char* scenario : {"migration-always", "schema-upgraded-reason-rewritten",
                               "migration-deleted-foreground", "migration-pod-killed"}) {
    used.Search(scenario, "older-patched");
  }
  for (const char* act : {"person { what: 'drop-status' }", "person { what: 'rebuild' }"}) {
    used.Search(MigrationWith(
                    {act, "person { what: 'delete' } world { slow_runs: true }", "faults_max: 3"}),
                "newer");
  }
  used.Replay("lease-for-a-retired-claim", "newer");
  used.Search("migration-short-of-time", "newer");
  used.Search(MigrationWith({"earlier_releases: 1 artifacts: [GOOD, LAST_STATEMENT_FAILS]",
                             "person { what: 'revert-release' } faults_max: 2",
                             "world { orphaned_statements: true }"}),
              "newer");
  used.Search("migration-orphan-undone", "newer");
  used.Search("migration-commit-lost", "newer");
  used.Search("schema-orphan-neighbour", "newer");
  for (uint32_t window = 0; window < kKnownWindowCount; ++window)
    used.ExpectAllOf(static_cast<KnownWindow>(window));
}

}  // namespace
}  // namespace model

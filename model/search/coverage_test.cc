#include "model/search/coverage.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "model/scenarios/scenario.h"
#include "model/scenarios/scenario.pb.h"
#include "model/search/explore.h"

namespace model {
namespace {

CheckResult Explored(const std::string& name, bool journal, bool memo = true) {
  CheckOptions options;
  options.faults_max = 1;
  options.journal = journal;
  options.memo = memo;
  const auto scenario = LoadNamedScenario("scenarios", name);
  EXPECT_TRUE(scenario.ok()) << scenario.status();
  const auto result = Check(*scenario, options);
  EXPECT_TRUE(result.ok()) << result.status();
  return *result;
}

class CoverageTest : public testing::TestWithParam<const char*> {};

// Returns the timeline's events other than rules.
std::vector<std::string> WithoutRules(const engine::Timeline& timeline) {
  std::vector<std::string> texts;
  for (const engine::TimelineStep& step : timeline.steps()) {
    for (const engine::Event& event : step.events()) {
      if (event.kind() != engine::Event::RULE) texts.push_back(event.text());
    }
  }
  return texts;
}

void ExpectTheSame(const CheckResult& journaled, const CheckResult& silent) {
  EXPECT_EQ(journaled.statistics.states, silent.statistics.states);
  EXPECT_EQ(journaled.statistics.edges, silent.statistics.edges);
  EXPECT_EQ(journaled.statistics.passes, silent.statistics.passes);
  EXPECT_EQ(journaled.statistics.crash_points, silent.statistics.crash_points);
  EXPECT_EQ(journaled.statistics.write_faults, silent.statistics.write_faults);
  EXPECT_EQ(journaled.statistics.states_by_faults, silent.statistics.states_by_faults);
  EXPECT_EQ(journaled.longest_recovery_steps, silent.longest_recovery_steps);
  EXPECT_EQ(journaled.verdicts, silent.verdicts);
  EXPECT_EQ(journaled.records, silent.records);
  ASSERT_EQ(journaled.writes.size(), silent.writes.size());
  for (const auto& [which, row] : journaled.writes) {
    const WriteRow& other = silent.writes.at(which);
    EXPECT_EQ(row.stored, other.stored) << InfoOf(which.write).name;
    EXPECT_EQ(row.stops_before, other.stops_before) << InfoOf(which.write).name;
    EXPECT_EQ(row.stops_after, other.stops_after) << InfoOf(which.write).name;
  }
  EXPECT_EQ(journaled.windows, silent.windows);
  for (size_t i = 0; i < journaled.properties.size(); ++i) {
    EXPECT_EQ(journaled.properties[i].premises, silent.properties[i].premises) << i;
  }
  ASSERT_EQ(journaled.violations.size(), silent.violations.size());
  for (size_t i = 0; i < journaled.violations.size(); ++i) {
    EXPECT_EQ(engine::FormatSchedule(journaled.violations[i].schedule),
              engine::FormatSchedule(silent.violations[i].schedule));
    EXPECT_EQ(WithoutRules(journaled.violations[i].timeline),
              WithoutRules(silent.violations[i].timeline));
  }
}

TEST_P(CoverageTest, WithTheJournalOffTheResultIsTheSame) {
  const CheckResult journaled = Explored(GetParam(), true);
  const CheckResult silent = Explored(GetParam(), false);
  EXPECT_GT(journaled.rules.size(), 20u);
  EXPECT_TRUE(silent.rules.empty());
  ExpectTheSame(journaled, silent);
}

TEST_P(CoverageTest, MemoizationDoesNotChangeRuleCounts) {
  EXPECT_EQ(Explored(GetParam(), true).rules, Explored(GetParam(), true, /*memo=*/false).rules);
}

TEST_P(CoverageTest, CrashesBeforeAndAfterEachWriteOfAFaultFreeRun) {
  const CheckResult result = Explored(GetParam(), true);
  const bool schema = absl::StartsWith(GetParam(), "schema");
  const sim::Family family = schema ? sim::Family::kSchema : sim::Family::kMigration;
  for (const Write write :
       {Write::kClaimWritten, Write::kDispatchMark, Write::kJobCreated, Write::kJobRecorded,
        Write::kJobCleanupSet, Write::kLeaseReleased, Write::kReleaseCleared}) {
    const auto found = result.writes.find({family, write});
    ASSERT_NE(found, result.writes.end()) << InfoOf(write).name;
    EXPECT_GT(found->second.stored, 0u) << InfoOf(write).name;
    EXPECT_GT(found->second.stops_before, 0u) << InfoOf(write).name;
    EXPECT_GT(found->second.stops_after, 0u) << InfoOf(write).name;
  }
}

TEST_P(CoverageTest, EachApiFaultIsCountedAtItsWrite) {
  using enum WriteFault;
  const CheckResult result = Explored(GetParam(), true);
  for (const auto& [which, row] : result.writes) {
    // With one fault, it can hit a write exactly where a crash can.
    const uint64_t lost = row.faults.contains(kLostStored) ? row.faults.at(kLostStored) : 0;
    EXPECT_EQ(lost, row.stops_after) << InfoOf(which.write).name;
    if (lost == 0) continue;
    EXPECT_EQ(row.faults.at(kLostNotStored), lost) << InfoOf(which.write).name;
    EXPECT_EQ(row.faults.contains(kRefused), which.write == Write::kJobCreated);
  }
}

TEST_P(CoverageTest, AFamilysPassesFollowItsOwnRulesAndWriteItsOwnRecords) {
  const CheckResult result = Explored(GetParam(), true);
  const bool schema = absl::StartsWith(GetParam(), "schema");
  const sim::Family family = schema ? sim::Family::kSchema : sim::Family::kMigration;
  EXPECT_GT(result.rules.count({family, "read-the-resource"}), 0u);
  for (const auto& [rule, times] : result.rules) EXPECT_EQ(rule.first, family) << rule.second;
  for (const auto& [record, times] : result.records) {
    EXPECT_EQ(record.of, family) << SafetyRecords()[record.record].path;
    EXPECT_EQ(record.by, family) << SafetyRecords()[record.record].path;
  }
}

TEST(ScenarioTargetsTest, ReportsUnreachedRulesAndWrites) {
  LoadedScenario loaded = *LoadScenario("scenarios/dispatch/schema-always.textproto");
  auto scenario = std::make_shared<Scenario>(*loaded.scenario);
  scenario->clear_rules();
  scenario->clear_writes();
  // decide-on-a-schema-plan is reached through its sub-rules. The scenario has no rotation,
  // deletion or migration.
  for (const char* rule :
       {"create-the-job", "decide-on-a-schema-plan", "delete-a-schema", "delete-a-migration"})
    scenario->add_rules(rule);
  for (const char* write : {"dispatch-mark", "retired-apply-ended"}) scenario->add_writes(write);
  loaded.scenario = scenario;
  CheckOptions options;
  options.faults_max = 1;
  EXPECT_EQ(
      Check(loaded, options)->unreached,
      (std::vector<std::string>{"retired-apply-ended", "delete-a-schema", "delete-a-migration"}));
  // Rules are not checked without the journal.
  options.journal = false;
  EXPECT_EQ(Check(loaded, options)->unreached, std::vector<std::string>{"retired-apply-ended"});
}

INSTANTIATE_TEST_SUITE_P(Scenarios, CoverageTest,
                         testing::Values("schema-approved", "migration-approved"),
                         [](const auto& info) {
                           std::string name = info.param;
                           name[name.find('-')] = '_';
                           return name;
                         });

TEST(CoverageExchangeTest, WithTheJournalOffAViolationIsFoundOnTheSameSchedule) {
  const auto explored = [](bool journal) {
    CheckOptions options;
    options.faults_max = 1;
    options.journal = journal;
    options.design = *DesignWithExchange("mark,create");
    return *Check(*LoadScenario("scenarios/dispatch/schema-always.textproto"), options);
  };
  const CheckResult journaled = explored(true);
  EXPECT_FALSE(journaled.violations.empty());
  ExpectTheSame(journaled, explored(false));
}

}  // namespace
}  // namespace model

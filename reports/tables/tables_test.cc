// Tests of the tables, using hand-built gate reports.

#include <gmock/gmock.h>
#include <google/protobuf/text_format.h>
#include <gtest/gtest.h>

#include <algorithm>
#include <fstream>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "model/catalog/rules.h"
#include "reports/gate/summarize.h"
#include "reports/tables/coverage.h"
#include "reports/tables/definitions.h"
#include "reports/tables/durable_writes.h"
#include "reports/tables/promises.h"
#include "reports/tables/properties.h"
#include "reports/tables/safety_state.h"
#include "reports/test_util.h"

namespace reports {
namespace {

model::WriteTable TableWithOneRow() {
  model::WriteTable table;
  table.set_design("older");
  model::WriteTable::Row& row = *table.add_sections()->add_rows();
  row.set_id("mark");
  row.set_write("`dispatchStarted`");
  row.set_next("Next.");
  row.add_if_stopped()->set_text("Stored.");
  row.add_if_stopped()->set_text("Recovers.");
  row.mutable_if_stopped(1)->add_examples()->set_timeline("a <step>");
  return table;
}

TEST(DurableWritesTest, ARowHasThreeCellsAndItsId) {
  EXPECT_TRUE(absl::StrContains(ApplyTableMarkdown(TableWithOneRow()),
                                "| `dispatchStarted` | Next. | Stored. Recovers. |\n"));
}

TEST(DurableWritesTest, AnExceptionOfManyRowsAndTheirNotesAreBelowTheTable) {
  model::WriteTable table;
  ASSERT_TRUE(google::protobuf::TextFormat::ParseFromString(R"(sections {
      rows { id: "a" write: "A" covers: "an upgrade"
             if_stopped { text: "If late, it drops."
                          exception { any_of: "late" recovery: "it drops" } } }
      rows { id: "b" write: "B"
             if_stopped { text: "If edited or late, it drops."
                          exception { any_of: ["edited", "late"] recovery: "it drops" } } }
      rows { id: "c" write: "C"
             if_stopped { text: "If late, it drops."
                          exception { any_of: "late" recovery: "it drops" } }
             if_stopped { text: "Otherwise, if new, it waits."
                          exception { any_of: "new" recovery: "it waits" otherwise: true } } }
      })",
                                                            &table));
  EXPECT_THAT(ApplyTableMarkdown(table),
              testing::HasSubstr(
                  "| A |  |  |\n"
                  "| B |  | If edited, it drops. |\n"
                  "| C |  | If new, it waits. |\n\n"
                  "- If late, it drops. This takes precedence in the rows from \"A\" to \"C\".\n\n"
                  "These rows also cover other events:\n\n- A: an upgrade\n\n"));
}

TEST(DurableWritesTest, HtmlEscapesTheExamples) {
  EXPECT_TRUE(absl::StrContains(TableHtml(TableWithOneRow()), "<pre>a &lt;step&gt;</pre>"));
}

TEST(DurableWritesTest, EveryFormatReportsAViolation) {
  model::WriteTable table = TableWithOneRow();
  table.add_violated("one-job-per-claim");
  EXPECT_TRUE(absl::StrContains(ApplyTableMarkdown(table), "violate `one-job-per-claim`"));
  EXPECT_TRUE(absl::StrContains(TableHtml(table), "violate <code>one-job-per-claim"));
}

TEST(DurableWritesTest, NamesTheChangedLines) {
  EXPECT_EQ(ChangedLines("a\nb\n", "a\nc\n"), std::vector<std::string>{"now: c"});
  EXPECT_EQ(ChangedLines("a\nb\n", "a\n"), std::vector<std::string>{"no longer: b"});
}

constexpr const char* kFamilies[] = {"schema", "migration"};

// A scenario in which a family reached everything that it is to reach.
void AddCompleteScenario(const std::string& family, GateReport& report) {
  ScenarioReport* scenario = report.add_scenarios();
  scenario->set_scenario(family + "-all");
  scenario->set_family(family);
  for (const model::Named& write : model::Writes()) {
    if (!write.IsFor(family)) continue;
    WriteReport* row = scenario->add_writes();
    row->set_name(std::string(write.name));
    row->set_family(family);
    row->set_stored(3);
    row->set_stops_before(2);
    row->set_stops_after(1);
    row->set_compared(1);
  }
  for (const model::Named& rule : model::Rules()) {
    if (!rule.IsFor(family)) continue;
    RuleReport* row = scenario->add_rules();
    row->set_name(std::string(rule.name));
    row->set_family(family);
    row->set_times(4);
  }
}

GateReport CompleteReport() {
  GateReport report;
  for (const char* family : kFamilies) AddCompleteScenario(family, report);
  return report;
}

TEST(CoverageTest, AReportThatReachesEverythingHasNoProblem) {
  const CoverageReport coverage = CoverageOf(CompleteReport());
  EXPECT_EQ(coverage.problems_size(), 0) << coverage.problems(0);
  EXPECT_EQ(static_cast<int>(coverage.writes_reached()), coverage.writes_size());
  EXPECT_EQ(static_cast<int>(coverage.rules_reached()), coverage.rules_size());
}

TEST(CoverageTest, UnreachedItemsFailUnlessExempt) {
  const CoverageReport nothing = CoverageOf(GateReport());
  const std::string text = CoverageText(nothing) + nothing.DebugString();
  EXPECT_TRUE(absl::StrContains(text, "adopt-the-job of a schema was never followed"));
  EXPECT_TRUE(absl::StrContains(text, "copy-written of a migration was never stored"));
  EXPECT_FALSE(absl::StrContains(text, "report-after-writing of a"));
  EXPECT_TRUE(absl::StrContains(text, "exempt: passes never read Events"));
}

TEST(CoverageTest, AWriteHasToBeStoppedOnEitherSide) {
  GateReport report = CompleteReport();
  report.mutable_scenarios(0)->mutable_writes(0)->set_stops_before(0);
  report.mutable_scenarios(0)->mutable_writes(1)->set_stops_after(0);
  const CoverageReport coverage = CoverageOf(report);
  ASSERT_EQ(coverage.problems_size(), 2);
  EXPECT_EQ(coverage.problems(0), "finalizer-added of a schema was never stopped before");
  EXPECT_EQ(coverage.problems(1), "claim-written of a schema was never stopped after");
}

TEST(CoverageTest, AWriteHasToBeCheckedForItsLoss) {
  GateReport report = CompleteReport();
  report.mutable_scenarios(0)->mutable_writes(0)->set_compared(0);
  const CoverageReport coverage = CoverageOf(report);
  ASSERT_EQ(coverage.problems_size(), 1);
  EXPECT_TRUE(
      absl::StartsWith(coverage.problems(0), "finalizer-added of a schema was never checked"))
      << coverage.problems(0);
}

TEST(CoverageTest, ReachedByOneFamilyIsNotReachedByTheOther) {
  GateReport report;
  AddCompleteScenario("schema", report);
  const CoverageReport coverage = CoverageOf(report);
  EXPECT_GT(coverage.problems_size(), 0);
  for (const std::string& problem : coverage.problems()) {
    EXPECT_TRUE(absl::StrContains(problem, "of a migration")) << problem;
  }
}

TEST(CoverageTest, ASubRuleCountsForItsRule) {
  GateReport report;
  RuleReport* part = report.add_scenarios()->add_rules();
  part->set_name("announce-the-loss");
  part->set_family("migration");
  part->set_times(7);
  const CoverageReport coverage = CoverageOf(report);
  for (const CoverageItem& item : coverage.rules()) {
    if (item.name() == "delete-a-migration") {
      EXPECT_EQ(item.reached(), 7u);
    }
  }
}

TEST(CoverageTest, UnknownAndForeignRulesAreProblems) {
  GateReport report = CompleteReport();
  RuleReport* rule = report.mutable_scenarios(0)->add_rules();
  rule->set_name("adopt-the-jobs");
  rule->set_family("schema");
  RuleReport* other = report.mutable_scenarios(0)->add_rules();
  other->set_name("process-acknowledgments");
  other->set_family("schema");
  // Code does not name its durable writes.
  RuleReport* write = report.mutable_scenarios(0)->add_rules();
  write->set_name("mark-withdrawn");
  write->set_family("schema");
  const CoverageReport coverage = CoverageOf(report);
  ASSERT_EQ(coverage.problems_size(), 3);
  EXPECT_EQ(coverage.problems(1), "mark-withdrawn was followed by a schema, which has none");
  EXPECT_EQ(coverage.problems(0), "adopt-the-jobs was followed by a schema, which has none");
  EXPECT_EQ(coverage.problems(2),
            "process-acknowledgments was followed by a schema, which has none");
}

TEST(DefinitionsTest, EachNameHasOneDefinitionThatFitsAReport) {
  std::set<std::string> names;
  for (const DefinedName& one : DefinedNames()) {
    EXPECT_TRUE(names.insert(one.name).second) << one.name;
    EXPECT_TRUE(one.definition.ends_with(".")) << one.name;
    EXPECT_LT(one.definition.size(), 300u) << one.name;
  }
}

RecordReport* AddRecord(const std::string& record, const char* of, const char* by,
                        GateReport& report) {
  RecordReport* added = report.add_scenarios()->add_records();
  added->set_record(record);
  added->set_of(of);
  added->set_by(by);
  added->set_times(1);
  return added;
}

GateReport EveryRecordWritten() {
  GateReport report;
  for (const char* family : kFamilies) {
    AddRecord("status.activeOperation", family, family, report);
    AddRecord("status.pendingLockRelease", family, family, report);
    AddRecord("status.unconfirmedApply", family, family, report);
  }
  AddRecord("status.pendingBindingRetirement", "schema", "schema", report);
  AddRecord("status.pendingObservation", "schema", "schema", report);
  AddRecord("status.unresolvedRun", "migration", "migration", report);
  AddRecord("status.resolvedRun", "migration", "migration", report);
  return report;
}

TEST(SafetyStateTest, MatchesTheSpecification) {
  const std::string table = SafetyStateTable();
  for (const char* row :
       {"| `status.activeOperation` | yes | yes |", "| `status.pendingLockRelease` | yes | yes |",
        "| `status.pendingBindingRetirement` | yes | no |",
        "| `status.pendingObservation` | yes | no |", "| `status.unresolvedRun` | no | yes |",
        "| `status.resolvedRun` | no | yes |"}) {
    EXPECT_TRUE(absl::StrContains(table, row)) << table;
  }
}

TEST(SafetyStateTest, EveryRecordIsWrittenByTheFamilyThatHasIt) {
  EXPECT_TRUE(SafetyStateProblems(EveryRecordWritten()).empty());
}

TEST(SafetyStateTest, UnwrittenRecordIsAProblem) {
  GateReport report = EveryRecordWritten();
  report.mutable_scenarios()->RemoveLast();
  EXPECT_EQ(SafetyStateProblems(report),
            std::vector<std::string>{
                "status.resolvedRun of a migration was written by no pass of a migration"});
}

TEST(SafetyStateTest, ARecordThatTheOtherFamilyWritesIsAProblem) {
  GateReport report = EveryRecordWritten();
  AddRecord("status.unresolvedRun", "migration", "schema", report);
  EXPECT_EQ(SafetyStateProblems(report),
            std::vector<std::string>{
                "status.unresolvedRun of a migration was written by a pass of a schema"});
}

// A report in which every property of the promises held in one scenario of either family.
GateReport EveryPropertyHeld() {
  GateReport report;
  for (const char* family : kFamilies) {
    ScenarioReport* scenario = report.add_scenarios();
    scenario->set_scenario(absl::StrCat(family, "-one"));
    scenario->set_family(family);
    report.add_scenarios()->set_family(family);
  }
  for (const Promise& promise : Promises()) {
    for (const char* property : promise.properties) {
      report.add_properties()->set_name(property);
      for (ScenarioReport& scenario : *report.mutable_scenarios()) {
        if (scenario.scenario().empty()) continue;
        PropertyReport* held = scenario.add_properties();
        held->set_name(property);
        held->set_premises(1);
      }
    }
  }
  return report;
}

std::string EveryTest(const std::string&) {
  std::string source;
  for (const Promise& promise : Promises()) {
    for (const NamedTest& test : promise.tests) {
      absl::StrAppend(&source, "TEST(", absl::StrReplaceAll(test.name, {{".", ", "}}), ") {}\n",
                      "rule: \"", test.name, "\"\n");
    }
  }
  return source;
}

TEST(PromisesTest, EachFamilyHasSevenPromises) {
  ASSERT_EQ(Promises().size(), 14u);
  for (size_t i = 0; i < Promises().size(); ++i) {
    const Promise& promise = Promises()[i];
    EXPECT_EQ(promise.number, static_cast<int>(i / 2 + 1));
    EXPECT_STREQ(promise.family, kFamilies[i % 2]);
    EXPECT_FALSE(promise.properties.empty());
    ASSERT_FALSE(promise.tests.empty());
    EXPECT_STRNE(promise.tests[0].upstream, "");
  }
}

TEST(PromisesTest, EveryProofThatThePageNamesHasItsCounterpart) {
  std::set<std::string> named;
  for (const Promise& promise : Promises()) {
    for (const NamedTest& test : promise.tests) {
      if (test.upstream[0] != '\0') named.insert(test.upstream);
    }
  }
  EXPECT_EQ(named, (std::set<std::string>{
                       "TestRecordedApprovalStaleIgnoresSameNameReplacementUID",
                       "TestMigrationApplyClaimsTheApprovedPlan",
                       "TestStalePlanEvidenceForcesFreshObservation",
                       "TestMigrationApplyDiscardsAPlanTheEvidenceNoLongerSupports",
                       "TestMissingDispatchedApplyJobForcesObservationWithoutRecreation",
                       "TestMigrationApplyIsNeverRecreatedOnceDispatched",
                       "TestPersistedTargetLockReleaseRecoversAfterManagerCrash",
                       "TestUncertainMigrationApplyKeepsTheDatabaseWhileItsPodMayRun",
                       "TestSchemaBlocksOnAContestedRealmWithoutDispatchingAJob",
                       "TestMigrationBlocksOnAContestedRealmWithoutDispatchingAJob",
                       "TestSchemaRefusesARealmThatDoesNotAdmitItsNamespace",
                       "TestMigrationRefusesARealmThatDoesNotAdmitItsNamespace",
                       "TestAnUnlistedNamespaceIsRefusedAndBlocksNobody",
                       "TestAKeyWrittenInAnotherNamespaceContestsNothing",
                       "TestAGrantLiftsARefusalAtItsDeadline",
                       "TestRuntimeVerifierRejectsStoredFutureControllerState"}));
}

TEST(PromisesTest, TheLastColumnNamesPropertiesAndTests) {
  const std::string table = PromisesTable();
  for (const char* evidence :
       {"unresolved-run-blocks", "scripts of create-the-job in scenarios/what_if/migration/",
        "FenceTest."})
    EXPECT_TRUE(absl::StrContains(table, evidence)) << "want " << evidence << " in " << table;
}

TEST(PromisesTest, PropertiesThatHoldAndTestsThatExistAreNoProblem) {
  EXPECT_EQ(UnprovedPromises(EveryPropertyHeld(), EveryTest), std::vector<std::string>());
}

TEST(PromisesTest, MissingVacuousOrViolatedPropertyIsAProblem) {
  GateReport report = EveryPropertyHeld();
  for (ScenarioReport& scenario : *report.mutable_scenarios()) {
    for (PropertyReport& property : *scenario.mutable_properties()) {
      if (property.name() == "unresolved-run-blocks") property.set_violations(1);
      if (property.name() == "realm-held-through-the-proof") property.set_premises(0);
    }
  }
  for (PropertyReport& property : *report.mutable_properties()) {
    if (property.name() == "newer-state-is-untouched") property.set_name("another");
  }
  const std::vector<std::string> problems = UnprovedPromises(report, EveryTest);
  EXPECT_EQ(problems,
            (std::vector<std::string>{
                "promise 3 of a migration: unresolved-run-blocks was violated in migration-one",
                "promise 4 of a schema: realm-held-through-the-proof never had anything to check",
                "promise 7 of a schema: newer-state-is-untouched is not checked",
                "promise 7 of a migration: newer-state-is-untouched is not checked"}));
}

TEST(PromisesTest, ATestThatIsNotThereIsAProblem) {
  const auto nothing = [](const std::string&) { return std::string(); };
  const std::vector<std::string> problems = UnprovedPromises(EveryPropertyHeld(), nothing);
  ASSERT_FALSE(problems.empty());
  EXPECT_TRUE(absl::StrContains(problems.front(), "cannot find scripts of discard-the-plan in "));
  EXPECT_TRUE(absl::StrContains(absl::StrJoin(problems, "\n"), "cannot find FenceTest."));
}

TEST(PropertiesTest, ListsKindAndPremiseCount) {
  GateReport report;
  Total(report);
  for (PropertyReport& property : *report.mutable_properties()) {
    if (property.name() == "summary-never-overstates") property.set_premises(7);
  }
  const std::string text = PropertiesText(report);
  EXPECT_EQ(std::count(text.begin(), text.end(), '\n'), report.properties_size() + 1);
  EXPECT_TRUE(absl::StrContains(
      text, "summary-never-overstates           comparison             7       0  invariant"));
  EXPECT_TRUE(absl::StrContains(
      text,
      "names-never-repeat                 test                   0       0  invariant; proved by "
      "JobNameTest.ChangesWhenAnyOneOfItsInputsDoes"));
}

TEST(PropertiesTest, MissingUnitTestIsAProblem) {
  const std::string source =
      "RC_GTEST_PROP(JobNameTest, ChangesWhenAnyOneOfItsInputsDoes, ()) {\n"
      "RC_GTEST_PROP(JobNameTest, IsNotAmbiguousWhenTextMovesFromOnePartToTheNext, ()) {\n"
      "TEST(OperationIdTest, ChangesWithTheFingerprintAndTheNonce) {\n"
      "RC_GTEST_PROP(UnresolvedCopyTest, EveryRecordSurvivesTheAnnotation,\n"
      "              (bool partial)) {\n";
  const auto read = [](const std::string& text) {
    return [text](const std::string&) { return text; };
  };
  EXPECT_TRUE(
      UnprovedProperties(read(source + "TEST(UnresolvedCopyTest, ReadingIsStrict) {\n")).empty());
  EXPECT_EQ(UnprovedProperties(read(source)),
            std::vector<std::string>{
                "copied-record-is-exact (no test UnresolvedCopyTest.ReadingIsStrict in "
                "lifecycle/migration/unresolved_copy_test.cc)"});
}

}  // namespace
}  // namespace reports

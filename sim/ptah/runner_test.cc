#include "sim/ptah/runner.h"

#include <algorithm>
#include <memory>

#include "gtest/gtest.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/runner_contract.h"
#include "sim/ptah/database.h"
#include "sim/testing/actor_testing.h"

namespace sim {
namespace {

namespace api = lifecycle::api;

TestJob SchemaApply() { return {.operation = api::runner_operation::kApply}; }
TestJob Reader(const char* operation) { return {.operation = operation}; }

// ---- Releases ----

Content OfRelease(int32_t number) { return {.release = {.number = number}}; }

TEST(ArtifactReleaseTest, ATagNamesItsReleaseAndVariant) {
  const std::string second = WithTag("host:5000/orders:v1", 2, kTagWithoutLast);
  EXPECT_EQ(second, "host:5000/orders:release2-v0");
  EXPECT_EQ(ReleaseInTag(second + "@sha256:0").number, 2);
  EXPECT_EQ(ReleaseInTag(second).variant, Variant::kWithoutLast);
  EXPECT_EQ(ReleaseInTag("host:5000/orders:v1-rewritten").number, 1);
}

TEST(ArtifactReleaseTest, AReadingSeesOnlyTheFilesOfItsRelease) {
  Database database;
  database.files = {{.version = "1", .statements = 1, .committed = 1, .recorded = true}};
  AddRelease(Family::kMigration, database);
  EXPECT_EQ(ReadHistory(database, OfRelease(1)).pending_size(), 0);
  EXPECT_EQ(ReadHistory(database, OfRelease(2)).pending_size(), 1);

  database.files[1].recorded = true;
  EXPECT_TRUE(ReadingOf(database, OfRelease(1)).ahead);
  EXPECT_FALSE(ReadingOf(database, OfRelease(2)).ahead);
}

TEST(ArtifactReleaseTest, ASchemaStopsAtItsFailingStatement) {
  ActorWorld at;
  at.UseSchema(3);
  at.world.truth.registry.Edit().MoveTag(kTestReference, {.schema_fails_at = 1});
  at.AddJob(SchemaApply());
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_EQ(at.TheDatabase().in_force, 1);
  EXPECT_EQ(at.Frame(SchemaApply())->error().code(), "StatementFailed");
  EXPECT_FALSE(at.TheOperation().finished_ok);
}

TEST(ArtifactReleaseTest, AReadingCannotUseAnUnparsableArtifact) {
  const TestJob history = Reader(api::runner_operation::kMigrationHistory);
  ActorWorld at;
  at.world.truth.registry.Edit().MoveTag(kTestReference, {.is_unparsable = true});
  at.AddJob(history);
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_EQ(at.Frame(history)->error().code(), "InvalidArtifact");
  EXPECT_EQ(at.TheOperation().reading.has_value(), false);
}

TEST(ArtifactReleaseTest, ADefectIsInTheStatementsThatItsReleaseAdds) {
  Database database;
  database.statements = 2;
  database.files = {{.version = "1", .statements = 2}, {.version = "2", .statements = 3}};
  AddRelease(Family::kSchema, database);
  AddRelease(Family::kMigration, database);
  const Content first = WithDefect(OfRelease(1), Defect::kLastStatementFails, database);
  EXPECT_EQ(first.schema_fails_at, 1);
  EXPECT_EQ(first.FailsAt("2"), 2);
  const Content second = WithDefect(OfRelease(2), Defect::kFirstStatementFails, database);
  EXPECT_EQ(second.schema_fails_at, 2);
  EXPECT_EQ(second.FailsAt("2"), -1);
  EXPECT_EQ(second.FailsAt("3"), 0);
}

TEST(ArtifactReleaseTest, ASchemaMatchesAReleaseOnceItHasItsStatements) {
  Database database;
  database.statements = 2;
  AddRelease(Family::kSchema, database);
  database.in_force = 2;
  EXPECT_TRUE(ReadingOf(database, OfRelease(1)).declared);
  EXPECT_FALSE(ReadingOf(database, OfRelease(2)).declared);
  database.in_force = 3;
  EXPECT_TRUE(ReadingOf(database, OfRelease(2)).declared);
}

TEST(ArtifactReleaseTest, AStartedSchemaApplyKeepsItsPlan) {
  ActorWorld at;
  at.UseSchema(2);
  at.AddJob(SchemaApply());
  at.Take(StepKind::kStartPod);
  AddRelease(Family::kSchema, at.world.truth.databases[0].Edit());
  at.Take(RunStep::kFinish);

  EXPECT_TRUE(at.TheOperation().finished_ok);
  EXPECT_EQ(at.TheDatabase().in_force, 2);
  EXPECT_EQ(at.TheDatabase().statements, 3);
}

TEST(ArtifactReleaseTest, AStartedMigrationApplyKeepsItsFiles) {
  ActorWorld at;
  at.UseMigration({{.statements = 1}});
  at.AddJob({.operation = api::runner_operation::kMigrationApply});
  at.Take(StepKind::kStartPod);
  AddRelease(Family::kMigration, at.world.truth.databases[0].Edit());
  at.Take(RunStep::kFinish);

  EXPECT_TRUE(at.TheOperation().finished_ok);
  EXPECT_EQ(PendingFiles(at.TheDatabase()), std::vector<int32_t>{1});
}

// ---- Schema ----

TEST(SchemaRunTest, ApplyReachesTheDeclaredSchema) {
  ActorWorld at;
  at.UseSchema(3);
  at.AddJob(SchemaApply());
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_TRUE(IsDeclared(at.TheDatabase()));
  EXPECT_EQ(at.TheOperation().effect[0].committed, 3);
  EXPECT_TRUE(at.TheOperation().finished_ok);
  EXPECT_FALSE(at.TheOperation().disturbed);
  const auto frame = at.Frame(SchemaApply());
  ASSERT_TRUE(frame.has_value());
  EXPECT_TRUE(frame->mutation_started());
  EXPECT_FALSE(frame->uncertain());
  EXPECT_FALSE(frame->has_error());
  EXPECT_EQ(frame->target_identity_digest(), at.TheDatabase().identity_digest);
  EXPECT_EQ(at.TerminationMessage(), "") << "only a migration's Apply writes a summary";
}

TEST(SchemaRunTest, AKillAtEveryStatementLeavesExactlyThatMany) {
  for (int32_t k = 0; k <= 3; ++k) {
    SCOPED_TRACE(k);
    ActorWorld at;
    at.UseSchema(3);
    at.AddJob(SchemaApply());
    at.Take(StepKind::kStartPod);
    at.Take(KillPodStep{KillPodStep::kHard, k});

    EXPECT_EQ(at.TheDatabase().in_force, k);
    EXPECT_EQ(at.Log(), "");
    EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kFailed);
    EXPECT_TRUE(at.TheOperation().disturbed);
    EXPECT_EQ(at.TheOperation().finished_ok, k == 3);
  }
}

TEST(SchemaRunTest, AKillWithGraceReportsAnUncertainRun) {
  ActorWorld at;
  at.UseSchema(3);
  at.AddJob(SchemaApply());
  at.Take(StepKind::kStartPod);
  at.Take(KillPodStep{KillPodStep::kGraceful, 1});

  const auto frame = at.Frame(SchemaApply());
  ASSERT_TRUE(frame.has_value());
  EXPECT_TRUE(frame->uncertain());
  EXPECT_TRUE(frame->has_error());
  EXPECT_EQ(at.TheDatabase().in_force, 1);
}

TEST(SchemaRunTest, RefusesAPlanForAnotherStateOfTheDatabase) {
  for (const int32_t in_force : {0, 2, 3}) {
    ActorWorld at;
    at.UseSchema(3, 1);
    const TestJob job = SchemaApply();
    at.AddJob(job);
    at.Take(StepKind::kStartPod);
    at.world.truth.databases[0].Edit().in_force = in_force;
    at.Take(RunStep{RunStep::kFinish, 0});

    EXPECT_EQ(at.TheDatabase().in_force, in_force);
    EXPECT_EQ(at.Frame(job)->error().code(), "StalePlan");
    EXPECT_FALSE(at.Frame(job)->mutation_started());
  }
}

TEST(SchemaRunTest, RefusesAPlanWithTheWrongDigest) {
  ActorWorld at;
  at.UseSchema(3);
  auto chunk = std::make_shared<api::ConfigMap>();
  chunk->mutable_metadata()->set_namespace_("test");
  chunk->mutable_metadata()->set_name("chunk");
  (*chunk->mutable_binary_data())["plan"] = "another plan";
  at.Add(chunk);
  TestJob job = SchemaApply();
  job.mounts = "chunk";
  at.AddJob(job);
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kFinish, 0});

  EXPECT_EQ(at.TheDatabase().in_force, 0);
  EXPECT_EQ(at.Frame(job)->child_exit_code(), -1);
}

TEST(SchemaRunTest, PlanDigestMatchesItsBytes) {
  ActorWorld at;
  at.UseSchema(3, 1);
  at.AddJob(Reader(api::runner_operation::kPlan));
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  const auto frame = at.Frame(Reader(api::runner_operation::kPlan));
  ASSERT_TRUE(frame.has_value());
  EXPECT_EQ(frame->plan_outcome(), api::plan_outcome::kChanges);
  EXPECT_EQ(api::DigestOf(frame->stdout()), frame->plan_content_digest());
  EXPECT_EQ(frame->plan_content_digest(),
            PlanToDeclared(at.TheDatabase(), "postgres").content_digest);
  EXPECT_EQ(at.TheOperation().reading, (Reading{.database = at.TheDatabase().identity_digest,
                                                .declared = false,
                                                .recorded = {},
                                                .dirty = false}));
}

TEST(SchemaRunTest, AReadingOfTheDeclaredDatabaseFindsNothing) {
  for (const char* operation : {api::runner_operation::kPlan, api::runner_operation::kObserve}) {
    ActorWorld at;
    at.UseSchema(3, 3);
    at.AddJob(Reader(operation));
    at.Take(StepKind::kStartPod);
    at.Take(RunStep::kFinish);

    const auto frame = at.Frame(Reader(operation));
    ASSERT_TRUE(frame.has_value());
    EXPECT_FALSE(frame->observed_drift());
    EXPECT_NE(frame->plan_outcome(), api::plan_outcome::kChanges);
    EXPECT_TRUE(at.TheOperation().reading->declared);
  }
}

TEST(SchemaRunTest, LongPlanReportsGrantsAndDrops) {
  Database database;
  for (const int32_t statements : {3, 4, 5}) {
    database.statements = statements;
    const SchemaPlan plan = PlanToDeclared(database, "postgres");
    const auto content = api::ParsePlanContent(plan.bytes);
    ASSERT_TRUE(content.ok()) << content.status();
    EXPECT_EQ(content->statements.size(), static_cast<size_t>(statements));
    EXPECT_EQ(content->privilege_changes.size(), statements > 3 ? 1u : 0u);
    EXPECT_EQ(content->destructive, statements > 4);
    EXPECT_EQ(plan.destructive, content->destructive);
    EXPECT_EQ(plan.privilege_changes, content->privilege_changes);
  }
  // Applied statements are not in the plan.
  database.in_force = 4;
  EXPECT_TRUE(PlanToDeclared(database, "postgres").privilege_changes.empty());
  EXPECT_TRUE(PlanToDeclared(database, "postgres").destructive);
}

TEST(SchemaRunTest, APlanThatWouldChangeAProtectedTableIsRefusedAndNotPrinted) {
  for (const bool by_hand : {true, false}) {
    for (const int32_t statements : {3, 6}) {
      for (const char* protects : {"ledger", "ledger\naudit$$$$log"}) {
        ActorWorld at;
        at.UseSchema(statements, 1);
        if (by_hand) at.world.truth.databases[0].Edit().changed_by_hand = true;
        const TestJob job = Reader(api::runner_operation::kPlan);
        at.AddJob(job);
        auto instructions = std::make_shared<api::Job>(*at.TheJob());
        api::EnvVar* variable = instructions->mutable_spec()
                                    ->mutable_template_()
                                    ->mutable_spec()
                                    ->mutable_containers(0)
                                    ->add_env();
        variable->set_name("PTAH_PROTECTED_TABLES");
        variable->set_value(protects);
        at.world.Put({.object = at.interner.Intern(api::Kind::kJob, std::move(instructions))});
        at.Take(StepKind::kStartPod);
        at.Take(RunStep::kFinish);
        const bool refused = (by_hand || statements == 6) && std::string(protects) != "ledger";
        const auto frame = at.Frame(job);
        ASSERT_TRUE(frame.has_value());
        EXPECT_EQ(frame->error().code(), refused ? "ProtectedTable" : "");
        EXPECT_EQ(frame->stdout().empty(), refused);
        EXPECT_EQ(at.ThePod()->status().phase(),
                  refused ? api::pod_phase::kFailed : api::pod_phase::kSucceeded);
        EXPECT_EQ(frame->target_identity_digest(), at.TheDatabase().identity_digest);
      }
    }
  }
}

TEST(VerifyRunTest, UnsignedArtifactFailsVerification) {
  for (const bool is_signed : {true, false}) {
    ActorWorld at;
    if (!is_signed) at.world.person.Edit(Act::kSign) = 1;
    at.AddJob(Reader(api::runner_operation::kVerify));
    at.Take(StepKind::kStartPod);
    at.Take(RunStep::kFinish);
    const auto frame = at.Frame(Reader(api::runner_operation::kVerify));
    ASSERT_TRUE(frame.has_value());
    EXPECT_EQ(frame->error().code(), is_signed ? "" : "VerificationRefused");
    EXPECT_NE(frame->resolved_digest(), "");
  }
}

// ---- Migration ----

TEST(MigrationRunTest, ApplyRecordsEveryFile) {
  ActorWorld at;
  at.UseMigration({{.statements = 2}, {.statements = 1, .transactional = false}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_TRUE(PendingFiles(at.TheDatabase()).empty());
  const auto frame = at.Frame();
  ASSERT_TRUE(frame.has_value());
  EXPECT_EQ(frame->migration_run().outcome(), api::report_outcome::kApplied);
  EXPECT_EQ(frame->migration_run().applied_size(), 2);
  const auto summary = at.Summary();
  ASSERT_TRUE(summary.has_value());
  EXPECT_EQ(summary->migration().applied_count(), 2);
  EXPECT_EQ(summary->migration().first_applied(), 1);
  EXPECT_EQ(summary->migration().last_applied(), 2);
  EXPECT_TRUE(at.TheOperation().finished_ok);
}

// The run sends the dirty row, three statements, and the update of that row.
TEST(MigrationRunTest, ATransactionalFileIsAppliedWholeOrNotAtAll) {
  for (int32_t k = 0; k <= 5; ++k) {
    SCOPED_TRACE(k);
    ActorWorld at;
    at.UseMigration({{.statements = 3}});
    at.AddJob();
    at.Take(StepKind::kStartPod);
    at.Take(KillPodStep{KillPodStep::kHard, k});

    const Database::File& file = at.TheDatabase().files[0];
    EXPECT_EQ(file.committed, k == 5 ? 3 : 0);
    EXPECT_EQ(file.recorded, k == 5);
    EXPECT_EQ(file.dirty, k > 0 && k < 5);
    EXPECT_EQ(at.TheOperation().effect[0].committed, file.committed);
  }
}

TEST(MigrationRunTest, AFileWithoutTransactionIsCommittedStatementByStatement) {
  for (int32_t k = 0; k <= 5; ++k) {
    SCOPED_TRACE(k);
    ActorWorld at;
    at.UseMigration({{.statements = 3, .transactional = false}});
    at.AddJob();
    at.Take(StepKind::kStartPod);
    at.Take(KillPodStep{KillPodStep::kHard, k});

    const Database::File& file = at.TheDatabase().files[0];
    EXPECT_EQ(file.committed, std::clamp(k - 1, 0, 3));
    EXPECT_EQ(file.recorded, k == 5);
    EXPECT_EQ(file.dirty, k > 0 && k < 5);
  }
}

TEST(MigrationRunTest, TheDatabaseNotesARepeatedStatementOfAnUnrecordedFile) {
  for (const int32_t committed : {0, 1}) {
    ActorWorld at;
    at.UseMigration({{.statements = 3, .transactional = false}});
    at.world.truth.databases[0].Edit().files[0].committed = committed;
    at.AddJob();
    at.Take(StepKind::kStartPod);
    at.Take(RunStep::kFinish);

    EXPECT_EQ(at.TheDatabase().repeats, committed);
  }
}

TEST(MigrationRunTest, AFailingStatementOfATransactionLeavesNothingOfItsFile) {
  ActorWorld at;
  at.UseMigration({{.statements = 1}, {.statements = 3, .fails_at = 1}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_TRUE(at.TheDatabase().files[0].recorded);
  EXPECT_EQ(at.TheDatabase().files[1].committed, 0);
  EXPECT_EQ(at.Frame()->migration_run().outcome(), api::report_outcome::kFailed);
  EXPECT_FALSE(at.Frame()->uncertain());
  EXPECT_EQ(at.Frame()->migration_run().applied_size(), 1);
  EXPECT_FALSE(at.TheOperation().finished_ok);
  EXPECT_FALSE(at.TheOperation().disturbed);
}

TEST(MigrationRunTest, AFailingStatementWithoutTransactionLeavesADirtyRow) {
  ActorWorld at;
  at.UseMigration({{.statements = 1}, {.statements = 3, .transactional = false, .fails_at = 1}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_EQ(at.TheDatabase().files[1].committed, 1);
  EXPECT_TRUE(at.TheDatabase().files[1].dirty);
  EXPECT_EQ(at.Frame()->migration_run().outcome(), api::report_outcome::kPartial);
  EXPECT_TRUE(at.Frame()->uncertain());
}

TEST(MigrationRunTest, AMovedHistoryIsRefusedBeforeAnyChange) {
  ActorWorld at;
  at.UseMigration({{.statements = 1}, {.statements = 1}});
  at.AddJob();
  at.world.truth.databases[0].Edit().files[0].recorded = true;
  const Database before = at.TheDatabase();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_EQ(ReadHistory(at.TheDatabase()).fingerprint(), ReadHistory(before).fingerprint());
  EXPECT_EQ(at.Frame()->migration_run().outcome(), api::report_outcome::kFailed);
  EXPECT_EQ(at.Frame()->migration_run().applied_size(), 0);
}

TEST(MigrationRunTest, HistoryIsComparedWithTheInstalledArtifact) {
  ActorWorld at;
  at.UseMigration({{.statements = 1}, {.statements = 1}});
  for (Database::File& file : at.world.truth.databases[0].Edit().files) file.recorded = true;
  const auto read = [&](absl::string_view tag) {
    return ReadHistory(at.TheDatabase(),
                       Registry().ContentOf(absl::StrCat("host:5000/orders:", tag)));
  };
  EXPECT_EQ(read(kTagFirst).missing_versions_size(), 0);
  EXPECT_EQ(read(kTagFirst).modified_versions_size(), 0);
  ASSERT_EQ(read(kTagWithoutLast).missing_versions_size(), 1);
  EXPECT_EQ(read(kTagWithoutLast).missing_versions(0), 2);
  EXPECT_EQ(read(kTagWithoutLast).current_version(), 2);
  ASSERT_EQ(read(kTagFirstRewritten).modified_versions_size(), 1);
  EXPECT_EQ(read(kTagFirstRewritten).modified_versions(0), 1);
}

TEST(MigrationRunTest, NothingPendingIsUpToDate) {
  ActorWorld at;
  at.UseMigration({{.statements = 1}});
  at.AddJob();
  at.world.truth.databases[0].Edit().files[0].recorded = true;
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  EXPECT_EQ(at.Frame()->migration_run().outcome(), api::report_outcome::kUpToDate);
  EXPECT_TRUE(at.TheOperation().finished_ok);
}

TEST(MigrationRunTest, AHistoryReadsWhatIsRecordedAndWhatIsPending) {
  ActorWorld at;
  at.UseMigration({{.statements = 1}, {.statements = 1}, {.statements = 1}});
  at.world.truth.databases[0].Edit().files[0].recorded = true;
  at.world.truth.databases[0].Edit().files[1].dirty = true;
  const TestJob job = Reader(api::runner_operation::kMigrationHistory);
  at.AddJob(job);
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);

  const auto frame = at.Frame(job);
  ASSERT_TRUE(frame.has_value());
  EXPECT_EQ(frame->migration_history().current_version(), 1);
  EXPECT_EQ(frame->migration_history().missing_versions_size(), 0);
  EXPECT_EQ(frame->migration_history().pending_size(), 2);
  EXPECT_TRUE(frame->migration_history().dirty());
  EXPECT_EQ(at.TheOperation().reading, (Reading{.database = at.TheDatabase().identity_digest,
                                                .declared = false,
                                                .recorded = {"1"},
                                                .pending = true,
                                                .dirty = true}));
}

TEST(MigrationRunTest, AKillBetweenFrameAndSummaryLeavesTheFrameAlone) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(KillPodStep::kAfterFrame);

  EXPECT_EQ(at.Frame()->migration_run().outcome(), api::report_outcome::kApplied);
  EXPECT_EQ(at.TerminationMessage(), "");
  EXPECT_EQ(at.ThePod()->status().phase(), api::pod_phase::kFailed);
}

TEST(MigrationRunTest, ASummarySurvivesItsLog) {
  ActorWorld at;
  at.AddJob();
  const api::Job* job = at.TheJob();
  auto migration = std::make_shared<api::PtahMigration>();
  migration->mutable_metadata()->set_namespace_("test");
  migration->mutable_metadata()->set_name("m");
  at.Add(migration);
  auto claimed =
      std::make_shared<api::PtahMigration>(*at.world.Get<api::PtahMigration>("test", "m"));
  claimed->mutable_status()->mutable_active_operation()->set_job_name(job->metadata().name());
  claimed->mutable_status()->mutable_active_operation()->set_id(TestJob{}.operation_id);
  ASSERT_TRUE(Update(at.server, at.world, "test", claimed, api::Subresource::kStatus).status.ok());
  at.Take(StepKind::kStartPod);
  at.Take(RunStep::kFinish);
  at.Take(StepKind::kLoseLog);

  EXPECT_EQ(at.Log(), "");
  EXPECT_TRUE(at.Summary().has_value());
  EXPECT_TRUE(at.TheOperation().disturbed);
  EXPECT_FALSE(at.Find(StepKind::kLoseLog).has_value());
}

// ---- Instructions and deadlines ----

TEST(RunnerTest, MissingSettingsPreventTheStart) {
  TestJob job;
  job.grace_seconds = 0;
  ActorWorld at;
  at.AddJob(job);
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kFinish, 0});

  EXPECT_EQ(at.TheDatabase().files[0].committed, 0);
  ASSERT_TRUE(at.Frame(job).has_value());
  EXPECT_EQ(at.Frame(job)->child_exit_code(), -1);
  EXPECT_FALSE(at.Frame(job)->mutation_started());
}

TEST(RunnerTest, NoChildIsStartedAfterDispatchNotAfter) {
  ActorWorld at;
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.world.now_ms = kTestStartMs + TestJob{}.window_ms;
  at.Take(RunStep{RunStep::kFinish, 0});

  EXPECT_EQ(at.TheDatabase().files[0].committed, 0);
  EXPECT_EQ(at.Frame()->child_exit_code(), -1);
  EXPECT_EQ(at.Frame()->target_identity_digest(), "");
  EXPECT_FALSE(CanRun(at.world, at.TheOperation()));
}

TEST(RunnerTest, AChildIsOverTwoThirdsOfTheGraceAfterItsDeadline) {
  ActorWorld at;
  at.UseMigration({{.statements = 3, .transactional = false}});
  at.AddJob();
  at.Take(StepKind::kStartPod);
  at.Take(RunStep{RunStep::kPause, 2});
  const int64_t deadline = kTestStartMs + TestJob{}.window_ms;

  at.Take(StepKind::kAdvanceClock);
  EXPECT_EQ(at.world.now_ms, deadline);
  EXPECT_TRUE(CanRun(at.world, at.TheOperation()));
  EXPECT_TRUE(at.Find(RunStep::kFinish).has_value()) << "it may still go on";

  at.Take(StepKind::kAdvanceClock);
  EXPECT_EQ(at.world.now_ms, deadline + 20'000);
  EXPECT_FALSE(CanRun(at.world, at.TheOperation()));
  EXPECT_EQ(at.Frame()->migration_run().outcome(), api::report_outcome::kUnknown);
  EXPECT_EQ(at.TheDatabase().files[0].committed, 1);
  EXPECT_TRUE(at.TheOperation().disturbed);
}

TEST(RunnerTest, TwoExecutorsOfOneDatabaseTakeTurnsStatementByStatement) {
  ActorWorld at;
  at.UseSchema(2);
  TestJob first = SchemaApply();
  TestJob second = SchemaApply();
  second.name = "second";
  second.operation_id = api::DigestOf("second");
  at.AddJob(first);
  at.Take(StepKind::kStartPod);
  EXPECT_FALSE(at.Find(RunStep{RunStep::kPause, 1}).has_value() &&
               at.Find(RunStep{RunStep::kPause, 1})->cost == 0);
  at.AddJob(second);
  at.Take(StepKind::kStartPod);

  const auto one = at.Find(RunStep{RunStep::kPause, 1});
  ASSERT_TRUE(one.has_value());
  EXPECT_EQ(one->cost, 0);
  EXPECT_FALSE(at.Find(RunStep::kFinish).has_value());
}

// Expansion affects the process, not the stored Pod.
TEST(RunnerTest, SeesExpandedVariables) {
  ActorWorld at;
  at.AddJob();
  auto job = std::make_shared<api::Job>(*at.TheJob());
  for (api::EnvVar& variable : *job->mutable_spec()
                                    ->mutable_template_()
                                    ->mutable_spec()
                                    ->mutable_containers(0)
                                    ->mutable_env()) {
    if (variable.name() == api::kEnvExpectSequence) variable.set_value("1:a$$b");
  }
  at.world.Put({.object = at.interner.Intern(api::Kind::kJob, std::move(job))});
  at.Take(StepKind::kStartPod);
  EXPECT_EQ(InstructionsOf(*at.ThePod()).expect_sequence, "1:a$$b");
  EXPECT_EQ(ViewOf(at.world, *at.world.runs[0]).instructions.expect_sequence, "1:a$b");
}

}  // namespace
}  // namespace sim

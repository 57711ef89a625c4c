// Tests the checks of a write that the model has never seen. Each test adds a receipt, an
// annotation that names a migration's last applied Job, to the shipped controller.

#include <gtest/gtest.h>

#include <string>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "engine/schedule.h"
#include "lifecycle/api/client.h"
#include "lifecycle/api/errors.h"
#include "lifecycle/api/migration.pb.h"
#include "lifecycle/api/names.h"
#include "model/catalog/declared_writes.h"
#include "model/passes/operator_calls.h"
#include "model/search/explore.h"

namespace model {
namespace {

namespace api = lifecycle::api;

constexpr char kReceipt[] = "example.com/applied-by";

enum class Feature {
  kReceiptOnce,           // Only the pass that retires the Apply writes it: a crash bug.
  kReceiptInEveryPass,    // Any pass that finds it outdated writes it.
  kReceiptAtEachRefresh,  // That pass, and each one that claims a Resolve.
  kKeyForEachRun,         // Like the first, but the key ends in the Job's name.
  kDeclaredKeyForEachRun,
  kVersionOnce,    // Like the first, but the value is a date that stands for the last version.
  kConditionOnce,  // Like the first, but it sets a condition.
  kReceiptAfterEachHistory,  // Only the passes that retire a History write it.
  kDurationOnce,             // Like the first, but the value is the time that the run took.
  kDurationInEveryPass,
  kDurationAfterAPlaceholder,  // Like kDurationOnce, but the value is "running" until then.
  kOverwritesLastRun,          // Instead of a receipt, it renames the Job in status.lastRun.
  kReceiptOfAFailureOnce,      // The pass that retires any Apply stores its outcome, if it can.
  kBackupNamedByTheClock,      // Like kReceiptInEveryPass, but it first creates a ConfigMap.
  kBackupNamedByTheJob,
  kRaisesACounter,  // The passes that retire a History change a count in its record.
  kLowersACounter,
};
Feature feature = Feature::kReceiptOnce;
const char* declared_kinds = "PtahMigration";

// Keeps the first and the last version of the migration that a pass sees.
class MigrationWatcher final : public api::Env {
 public:
  explicit MigrationWatcher(api::Env& env) : env_(env) {}

  api::Response Execute(const api::Call& call) override {
    const api::Response response = env_.Execute(call);
    const bool is_write = std::holds_alternative<api::Request>(call.body);
    has_failed |= is_write && !response.status.ok();
    if (auto seen = std::dynamic_pointer_cast<const api::PtahMigration>(response.stored.object)) {
      last = {std::move(seen), response.stored.version};
      if (first.object == nullptr) first = last;
    }
    return response;
  }

  api::Stored<api::PtahMigration> first, last;
  bool has_failed = false;

 private:
  api::Env& env_;
};

bool HasBackup() {
  return feature == Feature::kBackupNamedByTheClock || feature == Feature::kBackupNamedByTheJob;
}

bool ChangesACounter() {
  return feature == Feature::kRaisesACounter || feature == Feature::kLowersACounter;
}

absl::Status CreateBackup(api::Client client, const api::PtahMigration& migration) {
  api::ConfigMap backup;
  api::ObjectMeta& meta = *backup.mutable_metadata();
  meta.set_namespace_(migration.metadata().namespace_());
  meta.set_name(feature == Feature::kBackupNamedByTheJob
                    ? migration.status().last_run().job_name()
                    : absl::StrCat("backup-", client.WallMs() / 1000));
  const absl::Status created = client.Create(backup).status();
  return api::IsAlreadyExists(created) ? absl::OkStatus() : created;
}

bool IsFeatureDue(const api::PtahMigrationStatus& before, const api::PtahMigrationStatus& after) {
  const bool is_applying = after.active_operation().type() == api::operation::kApply;
  if (feature == Feature::kDurationAfterAPlaceholder && is_applying) return true;
  const bool has_failed = after.last_run().outcome() == api::run_outcome::kFailed;
  if (feature == Feature::kReceiptOfAFailureOnce && has_failed)
    return before.active_operation().type() == api::operation::kApply && !is_applying;
  if (after.last_run().outcome() != api::run_outcome::kApplied) return false;
  if (feature == Feature::kReceiptAfterEachHistory || ChangesACounter())
    return before.active_operation().type() == api::operation::kHistory &&
           !after.has_active_operation();
  const bool retires_apply =
      before.active_operation().type() == api::operation::kApply && !after.has_active_operation();
  const bool refreshes =
      !before.has_active_operation() && after.active_operation().type() == api::operation::kResolve;
  return retires_apply || feature == Feature::kReceiptInEveryPass ||
         feature == Feature::kDurationInEveryPass || feature == Feature::kReceiptOfAFailureOnce ||
         HasBackup() || (feature == Feature::kReceiptAtEachRefresh && refreshes);
}

}  // namespace

// Replaces declared_writes.cc, which the linker then leaves out.
std::vector<WriteDeclaration> DeclaredWrites() {
  return {{.name = "run-listed",
           .kinds = declared_kinds,
           .fields = "metadata.annotations[declared.example.com/ptah-apply-*]",
           .title = "list of runs",
           .does = "lists the run",
           .definition = "Adds an annotation for each run.",
           .schema = false}};
}

// Replaces the weak definition, and admits a backup.
api::AdmissionResponse CallWebhook(const api::Admission& webhook,
                                   const api::AdmissionRequest& request,
                                   const api::DirectReader& reader) {
  if (HasBackup() && request.key.kind == api::Kind::kConfigMap) return {};
  return webhook.Review(request, reader);
}

// Replaces the weak definition.
api::PassResult CallController(const Controller& controller, api::Env& env, api::Memory& memory) {
  MigrationWatcher watcher(env);
  const api::PassResult result = controller.Run(watcher, memory);
  const bool has_succeeded = result.status.ok() && !watcher.has_failed && watcher.last.object;
  if (!has_succeeded || !IsFeatureDue(watcher.first->status(), watcher.last->status()))
    return result;
  api::PtahMigration next = *watcher.last;
  api::Subresource part = api::Subresource::kMain;
  if (HasBackup() && !next.metadata().annotations().contains(kReceipt)) {
    const absl::Status created = CreateBackup({env, controller.configuration.user}, next);
    if (!created.ok()) return created;
  }
  if (feature == Feature::kOverwritesLastRun) {
    next.mutable_status()->mutable_last_run()->set_job_name("another");
    part = api::Subresource::kStatus;
  } else if (ChangesACounter()) {
    const int step = feature == Feature::kRaisesACounter ? 1 : -1;
    auto& history = *next.mutable_status()->mutable_history();
    history.set_applied_count(history.applied_count() + step);
    part = api::Subresource::kStatus;
  } else if (feature == Feature::kConditionOnce) {
    api::Condition& condition = *next.mutable_status()->add_conditions();
    condition = next.status().conditions(0);
    condition.set_type("HasApplied");
    part = api::Subresource::kStatus;
  } else if (feature == Feature::kKeyForEachRun) {
    (*next.mutable_metadata()
          ->mutable_annotations())["example.com/" + next.status().last_run().job_name()] =
        "applied";
  } else if (feature == Feature::kDurationAfterAPlaceholder &&
             next.status().has_active_operation()) {
    (*next.mutable_metadata()->mutable_annotations())["example.com/took"] = "running";
  } else if (feature == Feature::kDurationOnce || feature == Feature::kDurationInEveryPass ||
             feature == Feature::kDurationAfterAPlaceholder) {
    const api::RunRecord& run = next.status().last_run();
    (*next.mutable_metadata()->mutable_annotations())["example.com/took"] =
        absl::StrCat(run.finished_at_ms() - run.started_at_ms(), " ms");
  } else if (feature == Feature::kDeclaredKeyForEachRun) {
    const std::string key = "declared.example.com/" + next.status().last_run().job_name();
    (*next.mutable_metadata()->mutable_annotations())[key] = "applied";
  } else if (feature == Feature::kVersionOnce) {
    (*next.mutable_metadata()->mutable_annotations())[kReceipt] =
        absl::StrCat(20240100 + next.status().last_run().applied_versions(0));
  } else {
    (*next.mutable_metadata()->mutable_annotations())[kReceipt] =
        next.status().last_run().job_name();
  }
  const absl::Status written =
      api::Client(env, controller.configuration.user).Patch(watcher.last, next, part).status();
  return written.ok() ? result : written;
}

namespace {

LoadedScenario Migration(const std::string& settings = "") {
  return ScenarioFromLines("migration", {R"(family: MIGRATION policy: "Always")",
                                         "files { version: 1 statements: 1 transactional: true }",
                                         R"(person { what: "acknowledge" })", settings})
      .value();
}

CheckResult CheckFeature(Feature chosen, const LoadedScenario& scenario = Migration()) {
  feature = chosen;
  CheckOptions options;
  options.faults_max = 0;
  options.vary_jobs = false;
  return Check(scenario, options).value();
}

std::string ViolationsText(const CheckResult& result) {
  std::string text;
  for (const Violation& one : result.violations)
    absl::StrAppend(&text, InfoOf(one.property).name, ": ", one.text, "\n");
  return text;
}

void ExpectViolation(const CheckResult& result, const std::string& part) {
  EXPECT_TRUE(absl::StrContains(ViolationsText(result), part))
      << "got: " << ViolationsText(result) << "\nwant a part: " << part;
}

TEST(NewWriteTest, ACorrectWriteIsOnlyReportedAsNew) {
  const CheckResult result = CheckFeature(Feature::kReceiptInEveryPass);
  EXPECT_EQ(ViolationsText(result), "");
  ASSERT_EQ(result.new_writes.size(), 1u);
  EXPECT_EQ(DescribeNewWrite(result.new_writes[0]),
            "updates a PtahMigration: metadata.annotations[example.com/applied-by]");
  EXPECT_GT(result.writes.at({sim::Family::kMigration, Write::kUndeclared}).compared, 0u);
}

TEST(NewWriteTest, AWriteThatAStopLosesIsAViolationThatNamesItsLine) {
  ExpectViolation(CheckFeature(Feature::kReceiptOnce),
                  "stop-loses-no-write: migration/a: after a crash, the run ends without "
                  "metadata.annotations[example.com/applied-by] of migration/a; see the write at "
                  "model/search/lost_writes_test.cc:");
}

TEST(NewWriteTest, ALostUpdateOfAGeneratedNameIsAViolation) {
  ExpectViolation(CheckFeature(Feature::kReceiptOnce, Migration("earlier_releases: 1")),
                  "of migration/a different from status.lastRun.jobName");
}

TEST(NewWriteTest, ALostSecondKeyIsAViolation) {
  const CheckResult result =
      CheckFeature(Feature::kKeyForEachRun, Migration("earlier_releases: 1"));
  ExpectViolation(result,
                  "with 1 instead of 2 of metadata.annotations[example.com/ptah-apply-a-*]");
  ASSERT_EQ(result.new_writes.size(), 1u);
  EXPECT_EQ(*result.new_writes[0].fields.begin(),
            "metadata.annotations[example.com/ptah-apply-a-*]");
}

TEST(NewWriteTest, ADeclaredKeyWithAGeneratedPartIsNotNewAndIsStillChecked) {
  const CheckResult result = CheckFeature(Feature::kDeclaredKeyForEachRun);
  EXPECT_EQ(result.new_writes.size(), 0u);
  ExpectViolation(result, "without metadata.annotations[declared.example.com/ptah-apply-a-*]");
}

TEST(NewWriteTest, AnInvalidDeclarationIsNamed) {
  GTEST_FLAG_SET(death_test_style, "threadsafe");  // A new process parses the declarations anew.
  const auto declare_a_misspelt_kind = [] {
    declared_kinds = "PtahMigraton";
    AllWrites();
  };
  EXPECT_DEATH(declare_a_misspelt_kind(), R"("run-listed": expected a kind .*got "PtahMigraton")");
}

TEST(NewWriteTest, ALostUpdateOfALongNumberIsAViolation) {
  ExpectViolation(CheckFeature(Feature::kVersionOnce, Migration("earlier_releases: 1")),
                  R"(with "20240101" instead of "20240102")");
}

TEST(NewWriteTest, ALostConditionIsAViolation) {
  ExpectViolation(CheckFeature(Feature::kConditionOnce), "without status.conditions[HasApplied]");
}

TEST(NewWriteTest, AValueThatALaterApplyOverwritesIsLostAllTheSame) {
  const LoadedScenario corrected = LoadNamedScenario("scenarios", "migration-corrected").value();
  ExpectViolation(CheckFeature(Feature::kReceiptOfAFailureOnce, corrected),
                  "the run ends without metadata.annotations[example.com/applied-by]");
  EXPECT_EQ(ViolationsText(CheckFeature(Feature::kReceiptInEveryPass, corrected)), "");
}

TEST(NewWriteTest, ARestartMustNotCreateAnObjectThatIsNamedByTheClockAgain) {
  ExpectViolation(CheckFeature(Feature::kBackupNamedByTheClock), "with 2 instead of 1 of config");
  EXPECT_EQ(ViolationsText(CheckFeature(Feature::kBackupNamedByTheJob)), "");
}

// Its Apply waits for a Lease to expire, and a crash starts that wait again.
TEST(NewWriteTest, ADurationThatAFaultLengthensIsNotLost) {
  const LoadedScenario scenario =
      LoadNamedScenario("scenarios", "migration-release-after-a-repair").value();
  feature = Feature::kDurationInEveryPass;
  CheckOptions options;
  options.faults_max = 0;
  EXPECT_EQ(ViolationsText(Check(scenario, options).value()), "");
}

TEST(NewWriteTest, APlaceholderInsteadOfADurationIsAViolation) {
  ExpectViolation(CheckFeature(Feature::kDurationAfterAPlaceholder),
                  R"(with "running" instead of "0 ms")");
}

TEST(NewWriteTest, AMissingDurationIsAViolation) {
  ExpectViolation(CheckFeature(Feature::kDurationOnce),
                  "without metadata.annotations[example.com/took]");
}

TEST(NewWriteTest, AWriteThatTheNextRefreshRepeatsIsOnlyDelayed) {
  EXPECT_EQ(ViolationsText(CheckFeature(Feature::kReceiptAtEachRefresh)), "");
}

// Its migration ends with a contested realm, and reads nothing until that changes.
TEST(NewWriteTest, OnlyAWriteOfAReadingCanAwaitARefreshThatIsHeldBack) {
  const LoadedScenario scenario = LoadNamedScenario("scenarios", "schema-old-census").value();
  EXPECT_EQ(ViolationsText(CheckFeature(Feature::kReceiptAfterEachHistory, scenario)), "");
  ExpectViolation(CheckFeature(Feature::kReceiptOnce, scenario), "the run ends without");
}

TEST(NewWriteTest, TheScheduleOfALostWriteFailsUntilTheBugIsFixed) {
  const CheckResult result = CheckFeature(Feature::kReceiptOnce);
  ASSERT_EQ(result.violations.size(), 1u) << ViolationsText(result);
  const engine::ScheduleFile file =
      engine::ParseSchedule(engine::FormatSchedule(result.violations[0].schedule), "file").value();
  EXPECT_EQ(ReplaySchedule(Migration(), file, {})->outcome, ReplayResult::Outcome::kViolated);
  feature = Feature::kReceiptInEveryPass;
  EXPECT_EQ(ReplaySchedule(Migration(), file, {})->outcome, ReplayResult::Outcome::kHolds);
}

// Declaring a write changes the label of its crash points.
TEST(NewWriteTest, AScheduleWhoseCrashGotAnotherLabelFailsUntilTheBugIsFixed) {
  const CheckResult result = CheckFeature(Feature::kReceiptOnce);
  ASSERT_EQ(result.violations.size(), 1u) << ViolationsText(result);
  engine::ScheduleFile file =
      engine::ParseSchedule(engine::FormatSchedule(result.violations[0].schedule), "file").value();
  file.schedule.path.entries.back().crash_point.label = "stop before another-name migration/a";
  const ReplayResult unfixed = ReplaySchedule(Migration(), file, {}).value();
  EXPECT_EQ(unfixed.outcome, ReplayResult::Outcome::kViolated);
  EXPECT_TRUE(unfixed.substitution.has_value());
  feature = Feature::kReceiptInEveryPass;
  EXPECT_EQ(ReplaySchedule(Migration(), file, {})->outcome, ReplayResult::Outcome::kHolds);
}

TEST(NewWriteTest, AScheduleWhoseFailedRequestWasRenumberedStillFails) {
  const CheckResult result = CheckFeature(Feature::kConditionOnce);
  ASSERT_FALSE(result.violations.empty());
  engine::ScheduleFile file =
      engine::ParseSchedule(engine::FormatSchedule(result.violations[0].schedule), "file").value();
  // The pass patches the status several times. Only a later conflict loses the condition.
  engine::PathEntry& last = file.schedule.path.entries.back();
  last = {last.step, {{0, "patch migration/a status", 1, 4, "conflict"}}, {}, {}};
  const ReplayResult replayed = ReplaySchedule(Migration(), file, {}).value();
  EXPECT_EQ(replayed.outcome, ReplayResult::Outcome::kViolated);
  ASSERT_TRUE(replayed.substitution.has_value());
  EXPECT_FALSE(replayed.substitution->was_gone);
}

TEST(RolloutTest, RunsWithTwoLeadersAreComparedToo) {
  const LoadedScenario rollout = ScenarioFromLines("rollout", {R"(
      family: SCHEMA policy: "Always" statements: 1 faults_max: 1 person { what: "roll-out" })"})
                                     .value();
  const CheckResult result = Check(rollout, {}).value();
  const auto property = static_cast<size_t>(PropertyNamed(kStopLosesNoWrite));
  EXPECT_LT(10 * result.ends_not_compared, result.properties[property].premises);
}

TEST(NewWriteTest, AWriteThatOverwritesARecordIsAViolation) {
  ExpectViolation(
      CheckFeature(Feature::kOverwritesLastRun),
      "writes-are-whole: migration/a: the write undeclared changes status.lastRun.jobName");
}

TEST(NewWriteTest, RaisingACounterDamagesNoRecordButLoweringItDoes) {
  const std::string damage = "changes status.history.appliedCount, a record that belongs to";
  ExpectViolation(CheckFeature(Feature::kLowersACounter), damage);
  const CheckResult raised = CheckFeature(Feature::kRaisesACounter);
  EXPECT_FALSE(absl::StrContains(ViolationsText(raised), damage)) << ViolationsText(raised);
  EXPECT_EQ(raised.new_writes.size(), 1u);
}

TEST(NewWriteTest, TheTraceOfABugThatNeedsNoFaultHasNoRestart) {
  const CheckResult result = CheckFeature(Feature::kOverwritesLastRun);
  ASSERT_FALSE(result.violations.empty());
  const engine::TimelineStep& last = *result.violations[0].timeline.steps().rbegin();
  EXPECT_EQ(last.who(), "manager");
  EXPECT_FALSE(last.violations(0).after_restart()) << last.DebugString();
}

}  // namespace
}  // namespace model

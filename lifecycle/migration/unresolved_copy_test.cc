#include "lifecycle/migration/unresolved_copy.h"

#include <string>
#include <utility>
#include <vector>

#include "gtest/gtest.h"
#include "lifecycle/api/digest.h"
#include "lifecycle/api/patch.h"
#include "rapidcheck/gtest.h"

namespace lifecycle::migration {
namespace {

api::UnresolvedRun Record() {
  api::UnresolvedRun record;
  record.set_outcome("Unknown");
  record.set_operation_id(api::DigestOf("operation"));
  record.set_job_name("job");
  record.set_job_uid("job-uid");
  record.mutable_plan_ref()->set_name("plan");
  record.mutable_plan_ref()->set_uid("plan-uid");
  record.set_target_identity_digest(api::DigestOf("database"));
  record.mutable_dispatched_by()->set_controller_image("registry.example/m@" +
                                                       api::DigestOf("image"));
  record.mutable_dispatched_by()->set_controller_revision("r1");
  record.mutable_dispatched_by()->set_controller_state_version(1);
  record.mutable_dispatched_by()->set_ptah_version("1.0.0");
  record.set_recorded_at_ms(1'234'567);
  return record;
}

TEST(UnresolvedCopyTest, ARecordIsReadBackAsItWasWritten) {
  const absl::StatusOr<api::UnresolvedRun> read = ReadCopy(WriteCopy(Record()));
  ASSERT_TRUE(read.ok()) << read.status();
  EXPECT_TRUE(api::Equal(*read, Record()));
}

// Both valid and invalid Job names must round-trip.
std::string AnyText(const std::string& letters) { return letters.substr(0, 253); }

RC_GTEST_PROP(UnresolvedCopyTest, EveryRecordSurvivesTheAnnotation,
              (bool partial, uint64_t number, bool has_job, bool has_target, bool has_manager)) {
  const auto text = *rc::gen::container<std::string>(rc::gen::inRange<char>(' ', '~'));
  api::UnresolvedRun record = Record();
  record.set_outcome(partial ? "Partial" : "Unknown");
  record.set_recorded_at_ms(1 + static_cast<int64_t>(number % 253'000'000'000'000));
  record.set_job_name(has_job ? AnyText(text) : "");
  if (!has_job) record.clear_job_uid();
  if (!has_target) record.clear_target_identity_digest();
  if (!has_manager) record.clear_dispatched_by();
  const absl::StatusOr<api::UnresolvedRun> read = ReadCopy(WriteCopy(record));
  RC_ASSERT(read.ok());
  RC_ASSERT(api::Equal(*read, record));
}

TEST(UnresolvedCopyTest, ReadingIsStrict) {
  std::vector<std::pair<const char*, std::string>> values = {
      {"empty", ""},
      {"no JSON", "outcome"},
      {"trailing data", WriteCopy(Record()) + "x"},
      {"an unknown field", "{\"new\":1," + WriteCopy(Record()).substr(1)},
  };
  const auto variant = [&values](const char* what, auto edit) {
    api::UnresolvedRun record = Record();
    edit(record);
    values.emplace_back(what, WriteCopy(record));
  };
  using Run = api::UnresolvedRun;
  variant("an outcome that leaves nothing unresolved",
          [](Run& run) { run.set_outcome("Applied"); });
  variant("no operation", [](Run& run) { run.clear_operation_id(); });
  variant("an operation that is no digest", [](Run& run) { run.set_operation_id("1"); });
  variant("no plan", [](Run& run) { run.clear_plan_ref(); });
  variant("half a plan", [](Run& run) { run.mutable_plan_ref()->clear_uid(); });
  variant("a malformed target", [](Run& run) { run.set_target_identity_digest("d"); });
  variant("a long Job name", [](Run& run) { run.set_job_name(std::string(254, 'j')); });
  variant("no time", [](Run& run) { run.clear_recorded_at_ms(); });
  variant("a malformed manager",
          [](Run& run) { run.mutable_dispatched_by()->set_controller_image("image"); });
  variant("a manager without a version",
          [](Run& run) { run.mutable_dispatched_by()->clear_controller_state_version(); });
  for (const auto& [what, value] : values) {
    SCOPED_TRACE(what);
    EXPECT_FALSE(ReadCopy(value).ok());
  }
}

// docs/lifecycle/objects.md#copy-of-an-unresolved-run, copied-record-is-exact: the plan reference
// needs both name and UID.
TEST(UnresolvedCopyTest, ACopyThatNamesItsPlanByUidAloneIsUnreadable) {
  api::UnresolvedRun record = Record();
  record.mutable_plan_ref()->clear_name();
  EXPECT_FALSE(ReadCopy(WriteCopy(record)).ok());
}

}  // namespace
}  // namespace lifecycle::migration

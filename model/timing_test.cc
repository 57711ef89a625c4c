// Checks that the gate detects controllers that are configured with a wrong wait.

#include "lifecycle/api/timing.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "model/check.h"

namespace model {
namespace {

using lifecycle::api::Timing;

struct WrongWait {
  const char* name;
  int64_t Timing::* field;
  int64_t change;  // Added to the field.
  const char* scenario;
  const char* message;  // Part of the expected violation.
};

class WrongWaitTest : public testing::TestWithParam<WrongWait> {};

TEST_P(WrongWaitTest, ViolatesAProperty) {
  const WrongWait& wait = GetParam();
  const auto scenario = LoadNamedScenario("scenarios", wait.scenario);
  ASSERT_TRUE(scenario.ok()) << scenario.status();
  CheckOptions options;
  options.timing.*wait.field += wait.change;
  options.faults_max = 1;
  options.vary_jobs = false;
  options.stop_at_first = true;
  const auto result = Check(*scenario, options);
  ASSERT_TRUE(result.ok()) << result.status();
  std::string texts;
  for (const Violation& violation : result->violations) texts += violation.text + "\n";
  EXPECT_PRED_FORMAT2(testing::IsSubstring, wait.message, texts);
}

constexpr WrongWait kWrongWaits[] = {
    {"Create", &Timing::create_window_ms, -1'000, "schema-always", "waiting for the Job create"},
    {"Create", &Timing::create_window_ms, 1'000, "migration-always", "requeued after 56000 ms"},
    {"Frame", &Timing::frame_window_ms, -1'000, "schema-log-lost", "the frame 1000 ms before"},
    {"Frame", &Timing::frame_window_ms, 1'000, "migration-log-lost", "still waits for the frame"},
    {"FramePoll", &Timing::frame_poll_ms, -1'000, "migration-log-lost", "at least 2000 ms"},
    {"FramePoll", &Timing::frame_poll_ms, 1'000, "schema-log-lost", "at most 2000 ms"},
    {"Log", &Timing::log_loss_window_ms, -75'000, "schema-log-damaged", "the log 75000 ms before"},
    {"Log", &Timing::log_loss_window_ms, 7'000, "migration-log-damaged", "still waits for the log"},
    {"LogPoll", &Timing::log_retry_ms, -1'000, "schema-log-damaged", "at least 5000 ms"},
    {"JobPoll", &Timing::supervision_poll_ms, -4'900, "schema-always", "at least 5000 ms"},
    {"NewJobPoll", &Timing::requeue_after_record_ms, 1'000, "migration-always", "a new Job"},
    {"Pod", &Timing::pod_visible_window_ms, 35'000, "schema-evicted", "still waits for the frame"},
    {"LostJob", &Timing::migration_job_grace_ms, -15'000, "schema-node-gone",
     "the Job 15000 ms before"},
    {"LostJob", &Timing::migration_job_grace_ms, 15'000, "schema-node-gone",
     "still waits for the Job"},
    {"Grace", &Timing::termination_grace_seconds, -10, "schema-always",
     "terminationGracePeriodSeconds"},
    {"Grace", &Timing::termination_grace_seconds, 10, "schema-always",
     "terminationGracePeriodSeconds"},
};

INSTANTIATE_TEST_SUITE_P(Timing, WrongWaitTest, testing::ValuesIn(kWrongWaits),
                         [](const auto& test) {
                           return absl::StrCat(test.param.name,
                                               test.param.change < 0 ? "TooShort" : "TooLong");
                         });

}  // namespace
}  // namespace model

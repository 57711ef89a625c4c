// Checks that the gate accepts other delays in Timing, but no unsafe one.

#include "lifecycle/api/timing.h"

#include <gtest/gtest.h>

#include <string>

#include "absl/strings/str_cat.h"
#include "model/search/explore.h"

namespace model {
namespace {

using lifecycle::api::Timing;

// Returns the violations and changed conventions, one per line.
std::string FindingsWith(const Timing& timing, const char* scenario, uint32_t faults = 1) {
  CheckOptions options;
  options.timing = timing;
  options.faults_max = faults;
  options.vary_jobs = false;
  const CheckResult result =
      Check(LoadNamedScenario("scenarios", scenario).value(), options).value();
  std::string texts;
  for (const Violation& violation : result.violations) texts += violation.text + "\n";
  for (const auto& [property, deviation] : result.deviations)
    absl::StrAppend(&texts, deviation.subject, ": ", deviation.was, " -> ", deviation.now, "\n");
  return texts;
}

TEST(OtherTimingTest, OtherDelaysAreNoFinding) {
  const Timing timing = {.supervision_poll_ms = 10'000,
                         .requeue_after_record_ms = 1'000,
                         .contention_max_ms = 8'000,
                         .create_window_ms = 50'000,
                         .pod_visible_window_ms = 15'000,
                         .pod_visible_poll_ms = 3'000,
                         .frame_window_ms = 25'000,
                         .frame_poll_ms = 4'000,
                         .log_loss_window_ms = 90'000,
                         .log_retry_ms = 7'000,
                         .default_interval_ms = 300'000,
                         .default_failure_retry_ms = 20'000};
  for (const char* scenario :
       {"schema-log-damaged", "migration-log-lost", "schema-evicted", "schema-rival"})
    EXPECT_EQ(FindingsWith(timing, scenario), "") << scenario;
  for (const char* scenario : {"schema-full-spec-from-start", "migration-full-spec-from-start"})
    EXPECT_EQ(FindingsWith(timing, scenario, /*faults=*/0), "") << scenario;
}

TEST(OtherTimingTest, AWaitMustOutlastALateCreate) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "may still be in flight",
                      FindingsWith({.create_window_ms = 20'000}, "schema-always"));
}

TEST(OtherTimingTest, ALeaseMustOutlastItsExecutor) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "the Lease may lapse",
                      FindingsWith({.lease_grace_ms = 0}, "migration-always"));
}

TEST(OtherTimingTest, AWaitMustOutlastADyingExecutor) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "before the limit",
                      FindingsWith({.termination_grace_seconds = 10}, "schema-node-gone"));
}

TEST(OtherTimingTest, APollMustNotBecomeASleep) {
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "did not requeue within a minute",
                      FindingsWith({.supervision_poll_ms = 600'000}, "schema-always"));
}

}  // namespace
}  // namespace model

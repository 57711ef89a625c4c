#include "lifecycle/api/timing.h"

#include <gtest/gtest.h>

namespace lifecycle::api {
namespace {

// The gate's checks read these values from Timing. See docs/lifecycle/objects.md#constants.
TEST(TimingTest, HasTheDocumentedDefaults) {
  const Timing timing;
  EXPECT_EQ(timing.supervision_poll_ms, 5'000);
  EXPECT_EQ(timing.requeue_after_record_ms, 2'000);
  EXPECT_EQ(timing.contention_min_ms, 1'000);
  EXPECT_EQ(timing.contention_max_ms, 5'000);
  EXPECT_EQ(timing.create_window_ms, 55'000);
  EXPECT_EQ(timing.pod_visible_window_ms, 10'000);
  EXPECT_EQ(timing.pod_visible_poll_ms, 2'000);
  EXPECT_EQ(timing.frame_window_ms, 30'000);
  EXPECT_EQ(timing.frame_poll_ms, 2'000);
  EXPECT_EQ(timing.log_loss_window_ms, 120'000);
  EXPECT_EQ(timing.log_retry_ms, 5'000);
  EXPECT_EQ(timing.default_interval_ms, 600'000);
  EXPECT_EQ(timing.default_failure_retry_ms, 30'000);
  EXPECT_EQ(timing.realm_recheck_max_ms, 60'000);
  EXPECT_EQ(timing.default_apply_window_ms, 900'000);
  EXPECT_EQ(timing.lease_grace_ms, 60'000);
  EXPECT_EQ(timing.migration_job_grace_ms, 60'000);
  EXPECT_EQ(timing.cleanup_ttl_seconds, 300);
  EXPECT_EQ(timing.termination_grace_seconds, 30);
}

}  // namespace
}  // namespace lifecycle::api

// The polling intervals, timeouts and grace periods that a Reconciler is configured with.
//
// See: docs/lifecycle/objects.md#constants.

#ifndef LIFECYCLE_API_TIMING_H_
#define LIFECYCLE_API_TIMING_H_

#include <cstdint>

namespace lifecycle::api {

struct Timing {
  int64_t supervision_poll_ms = 5'000;      // Requeue interval while a Job runs.
  int64_t requeue_after_record_ms = 2'000;  // Requeue delay after recording a Job's UID.
  int64_t contention_min_ms = 1'000;        // Bounds on the requeue delay for a contended Lease.
  int64_t contention_max_ms = 5'000;
  int64_t create_window_ms = 55'000;       // Wait for a pending Job create (give-the-create-time).
  int64_t pod_visible_window_ms = 10'000;  // Wait for a Job's Pod to be listed (wait-for-a-pod).
  int64_t pod_visible_poll_ms = 2'000;
  int64_t frame_window_ms = 30'000;  // Wait for the result after a Job ends (parse-the-frame).
  int64_t frame_poll_ms = 2'000;
  int64_t log_loss_window_ms = 120'000;  // Retry failing log reads for this long (read-the-log).
  int64_t log_retry_ms = 5'000;
  int64_t default_interval_ms = 600'000;      // Refresh interval if the spec sets none.
  int64_t default_failure_retry_ms = 30'000;  // Retry delay if the spec sets none.
  int64_t realm_recheck_max_ms = 60'000;      // Longest wait before rechecking a realm's refusal.
  int64_t default_apply_window_ms = 900'000;  // Time limit of an Apply if the spec sets none.
  int64_t lease_grace_ms = 60'000;            // By which a Lease outlasts the window or the Job.
  int64_t migration_job_grace_ms = 60'000;    // Added to the window of any Apply for its Job.
  int64_t cleanup_ttl_seconds = 300;
  int64_t termination_grace_seconds = 30;
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_TIMING_H_

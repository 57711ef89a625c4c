// The in-memory state that a manager process retains between passes (Reconcile calls).
//
// Reconcilers have no other mutable state, so the simulator models a crash by discarding this
// value.
//
// See: read-the-log, give-the-create-time, lifecycle/rules/lease_rule.h, docs/internals/design.md.

#ifndef LIFECYCLE_API_MEMORY_H_
#define LIFECYCLE_API_MEMORY_H_

#include <cstdint>
#include <map>
#include <string>

#include "lifecycle/api/env.h"

namespace lifecycle::api {

// A Lease held by another holder, and the monotonic time at which this process first saw it in this
// exact state. The Lease's timestamps only serve to detect changes; they are never compared with a
// local clock.
struct LeaseObservation {
  Version version = 0;
  std::string uid;
  std::string holder;
  int64_t duration_seconds = 0;
  int64_t acquire_time_ms = 0;
  int64_t renew_time_ms = 0;
  int64_t transitions = 0;
  int64_t first_seen_ms = 0;
  friend bool operator==(const LeaseObservation&, const LeaseObservation&) = default;
};

// The monotonic time since which reads of one Pod's log have been failing.
struct LogFailure {
  int64_t first_failed_ms = 0;
  friend bool operator==(const LogFailure&, const LogFailure&) = default;
};

// Tracks a claim that has dispatchStarted set but whose Job was not found.
struct AbsentJob {
  std::string operation_id;     // The claim's ID.
  int64_t first_missed_ms = 0;  // On the monotonic clock.
  // True if the API server rejected both this process's Job create and its attempt to clear
  // dispatchStarted. No Job exists, so clearing the mark can safely be retried.
  bool refused = false;
  friend bool operator==(const AbsentJob&, const AbsentJob&) = default;
};

struct Memory {
  std::map<std::string, LeaseObservation> leases;  // By Lease name.
  std::map<std::string, LogFailure> log_failures;  // By Pod UID.
  std::map<std::string, AbsentJob> absent_jobs;    // By the UID of the resource.
  friend bool operator==(const Memory&, const Memory&) = default;
};

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_MEMORY_H_

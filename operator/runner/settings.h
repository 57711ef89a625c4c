// The inputs of the reference runner.
//
// See: lifecycle/api/runner_contract.h, docs/operator.md#the-reference-runner.

#ifndef OPERATOR_RUNNER_SETTINGS_H_
#define OPERATOR_RUNNER_SETTINGS_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/time/time.h"
#include "lifecycle/api/runner_contract.h"

namespace ptah_runner {

namespace api = lifecycle::api;

inline constexpr int64_t kProtocolVersion = 1;

// The Job's environment variables. An invalid number is -1, and an invalid time is the Unix epoch.
struct Settings {
  std::string operation, operation_id, coordination_digest, policy_digest;
  int64_t protocol_version = 0;
  std::string artifact_reference, artifact_digest;
  std::string engine, url, transaction_mode;
  bool proxy_keeps_sessions = false;
  std::string pod_name;
  int64_t connect_timeout_seconds = 0, lock_timeout_seconds = 0;
  std::vector<std::string> exclude, protected_tables;

  // Apply only.
  std::string expected_sequence, plan_digest;
  std::string expected_target;  // Optional in protocol 1.
  absl::Time dispatch_not_after = absl::InfiniteFuture();
  absl::Time execution_not_after = absl::InfiniteFuture();
  int64_t grace_seconds = 30;

  std::string registry_directory, plan_directory, termination_log;

  bool IsApply() const;
};

Settings SettingsFromEnvironment();

// Returns a Failure (report.h) if a required setting is missing or a value is unsupported.
absl::Status Validate(const Settings& settings);

// Returns a Failure if it is too late for an Apply to start its SQL. Any query may wait for a lock,
// so call this after the last one that precedes the first change.
absl::Status CheckStartIsInTime(const Settings& settings);

}  // namespace ptah_runner

#endif  // OPERATOR_RUNNER_SETTINGS_H_

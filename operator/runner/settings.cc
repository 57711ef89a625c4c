#include "operator/runner/settings.h"

#include <cstdlib>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_split.h"
#include "absl/time/clock.h"
#include "lifecycle/api/frame.h"
#include "lifecycle/api/names.h"
#include "lifecycle/api/plan_content.h"
#include "lifecycle/api/rfc3339.h"
#include "operator/runner/report.h"

namespace ptah_runner {
namespace {

std::string Variable(const char* name, const char* fallback = "") {
  const char* value = std::getenv(name);
  return value == nullptr ? fallback : value;
}

int64_t NumberVariable(const char* name, const char* fallback = "") {
  int64_t number = 0;
  return absl::SimpleAtoi(Variable(name, fallback), &number) ? number : -1;
}

absl::Time TimeVariable(const char* name) {
  return absl::FromUnixMillis(api::ParseRfc3339(Variable(name)).value_or(0));
}

std::vector<std::string> ListVariable(const char* name) {
  return absl::StrSplit(Variable(name), '\n', absl::SkipEmpty());
}

}  // namespace

bool Settings::IsApply() const {
  return operation == api::runner_operation::kApply ||
         operation == api::runner_operation::kMigrationApply;
}

Settings SettingsFromEnvironment() {
  Settings settings;
  settings.operation = Variable(api::kEnvOperation);
  settings.operation_id = Variable(api::kEnvOperationId);
  settings.coordination_digest = Variable(api::kEnvCoordinationDigest);
  settings.policy_digest = Variable(api::kEnvPolicyDigest);
  settings.protocol_version = NumberVariable(api::kEnvProtocolVersion);
  settings.artifact_reference = Variable(api::kEnvArtifactReference);
  settings.artifact_digest = Variable(api::kEnvArtifactDigest);
  settings.engine = Variable(api::kEnvEngine);
  settings.url = Variable("PTAH_TARGET_URL");
  settings.proxy_keeps_sessions = Variable(api::kEnvProxyKeepsSessions) == "true";
  settings.pod_name = Variable("HOSTNAME");
  settings.transaction_mode = Variable(api::kEnvTransactionMode, "file");
  settings.connect_timeout_seconds = NumberVariable(api::kEnvConnectTimeout, "10");
  settings.lock_timeout_seconds = NumberVariable(api::kEnvLockTimeout, "300");
  settings.exclude = ListVariable(api::kEnvExclude);
  settings.protected_tables = ListVariable(api::kEnvProtectedTables);
  settings.registry_directory = Variable("PTAH_REGISTRY_DIR", "/ptah/registry");
  settings.plan_directory = Variable("PTAH_PLAN_DIR", "/ptah/plan");
  settings.termination_log = Variable("TERMINATION_LOG", api::job_shape::kTerminationMessagePath);
  if (!settings.IsApply()) return settings;
  settings.expected_sequence = Variable(api::kEnvExpectSequence);
  settings.expected_target = Variable(api::kEnvExpectTarget);
  settings.plan_digest = Variable(api::kEnvPlanContentDigest);
  settings.dispatch_not_after = TimeVariable(api::kEnvDispatchNotAfter);
  settings.execution_not_after = TimeVariable(api::kEnvExecutionNotAfter);
  settings.grace_seconds = NumberVariable(api::kEnvTerminationGrace);
  return settings;
}

absl::Status Validate(const Settings& s) {
  if (s.protocol_version != kProtocolVersion) {
    return Failure(api::kProtocolMismatchCode,
                   absl::StrCat(api::kEnvProtocolVersion, " must be ", kProtocolVersion));
  }
  const std::pair<const char*, bool> checks[] = {
      {api::kEnvOperationId, !s.operation_id.empty()},
      {api::kEnvEngine, api::DialectOfEngine(s.engine) == "postgres"},
      {api::kEnvTransactionMode, s.transaction_mode == "file" || s.transaction_mode == "none"},
      {api::kEnvConnectTimeout, s.connect_timeout_seconds > 0},
      {api::kEnvLockTimeout, s.lock_timeout_seconds > 0},
      {api::kEnvDispatchNotAfter, s.dispatch_not_after != absl::UnixEpoch()},
      {api::kEnvExecutionNotAfter, s.execution_not_after != absl::UnixEpoch()},
      {api::kEnvTerminationGrace, s.grace_seconds > 0},
      {api::kEnvCoordinationDigest, !s.IsApply() || !s.coordination_digest.empty()},
      {api::kEnvPlanContentDigest,
       s.operation != api::runner_operation::kApply || !s.plan_digest.empty()},
      {api::kEnvExpectSequence,
       s.operation != api::runner_operation::kMigrationApply || !s.expected_sequence.empty()},
  };
  for (const auto& [name, is_valid] : checks) {
    if (is_valid) continue;
    return Failure("IncompleteInstructions", absl::StrCat(name, " is missing or unsupported"));
  }
  return absl::OkStatus();
}

absl::Status CheckStartIsInTime(const Settings& settings) {
  if (absl::Now() < settings.dispatch_not_after) return absl::OkStatus();
  return Failure(api::error_code::kDispatchDeadlineExceeded,
                 "the dispatch deadline has passed during the wait for the database");
}

}  // namespace ptah_runner

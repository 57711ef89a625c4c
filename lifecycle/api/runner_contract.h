// The environment variables and error codes shared by the Job builder and the runner in the Pod.
//
// The Pod has no API access: its only inputs are its spec, its mounts and the database
// (docs/lifecycle/overview.md#executor). The runner does not start a mutating operation if a
// required variable is missing (configure-executor-limits).

#ifndef LIFECYCLE_API_RUNNER_CONTRACT_H_
#define LIFECYCLE_API_RUNNER_CONTRACT_H_

namespace lifecycle::api {

inline constexpr char kExecutorContainer[] = "ptah";

inline constexpr char kEnvOperation[] =
    "PTAH_OPERATION";  // The runner operation of lifecycle/rules/operation.h.
inline constexpr char kEnvOperationId[] = "PTAH_OPERATION_ID";
inline constexpr char kEnvProtocolVersion[] = "PTAH_PROTOCOL_VERSION";
inline constexpr char kEnvCoordinationDigest[] = "PTAH_COORDINATION_DIGEST";
// Absolute deadlines, stored in EnvVar.time_ms. Mutating operations only (start-nothing-late,
// end-the-run-in-time).
inline constexpr char kEnvDispatchNotAfter[] = "PTAH_DISPATCH_NOT_AFTER";
inline constexpr char kEnvExecutionNotAfter[] = "PTAH_EXECUTION_NOT_AFTER";
// Whole seconds.
inline constexpr char kEnvTerminationGrace[] = "PTAH_TERMINATION_GRACE_SECONDS";
// Migration Apply: the approved sequence, as in sequence.h (expect-the-approved-sequence).
inline constexpr char kEnvExpectSequence[] = "PTAH_EXPECT_SEQUENCE";
// Mutating operations only: the identity digest of the plan's database (name-the-opened-database).
inline constexpr char kEnvExpectTarget[] = "PTAH_EXPECT_TARGET";
// The operation's input artifact and verification policy.
inline constexpr char kEnvArtifactReference[] = "PTAH_ARTIFACT_REFERENCE";
inline constexpr char kEnvArtifactDigest[] = "PTAH_ARTIFACT_DIGEST";
inline constexpr char kEnvPolicyDigest[] = "PTAH_VERIFICATION_POLICY_DIGEST";
// Registry access: a user name and password, a token or a Docker config, all from a Secret.
// kEnvPlainHttp is "true" for a registry without TLS.
inline constexpr char kEnvRegistryUsername[] = "PTAH_REGISTRY_USERNAME";
inline constexpr char kEnvRegistryPassword[] = "PTAH_REGISTRY_PASSWORD";
inline constexpr char kEnvRegistryToken[] = "PTAH_REGISTRY_TOKEN";
inline constexpr char kEnvRegistryDockerConfig[] = "PTAH_REGISTRY_DOCKER_CONFIG";
inline constexpr char kEnvPlainHttp[] = "PTAH_PLAIN_HTTP";
// The database URLs. They come from Secrets, which the manager never reads.
inline constexpr char kEnvTargetUrl[] = "PTAH_TARGET_URL";
inline constexpr char kEnvDevUrl[] = "PTAH_DEV_URL";
// "true" if the user has declared that the target's pooler keeps sessions (hold-the-database-lock).
inline constexpr char kEnvProxyKeepsSessions[] = "PTAH_PROXY_KEEPS_SESSIONS";
// The engine of the database.
inline constexpr char kEnvEngine[] = "PTAH_ENGINE";
// Database session settings. Omitted unless the resource specifies them.
inline constexpr char kEnvConnectTimeout[] = "PTAH_CONNECT_TIMEOUT_SECONDS";
inline constexpr char kEnvLockTimeout[] = "PTAH_LOCK_TIMEOUT_SECONDS";
inline constexpr char kEnvTransactionMode[] = "PTAH_TRANSACTION_MODE";
// PtahSchema: patterns of database objects to ignore, one per line, and the lowest severity that
// counts as drift.
inline constexpr char kEnvExclude[] = "PTAH_EXCLUDE";
inline constexpr char kEnvDriftSeverity[] = "PTAH_DRIFT_SEVERITY";
// Schema Plan: the tables that a plan must not change, one per line.
inline constexpr char kEnvProtectedTables[] = "PTAH_PROTECTED_TABLES";
// Schema Apply: the digest of the plan (plan_content.h), and the volume in which it is mounted as
// one ConfigMap per chunk.
inline constexpr char kEnvPlanContentDigest[] = "PTAH_PLAN_CONTENT_DIGEST";
inline constexpr char kPlanVolume[] = "plan";

// Frame error codes. The first three are results of a reading (check-a-reading), and also condition
// reasons. The manager decides alike on every other code, whether or not it is listed here.
namespace error_code {
inline constexpr char kVerificationRefused[] = "VerificationRefused";
inline constexpr char kProtectedTable[] = "ProtectedTable";
// The registry has no artifact with the requested digest.
inline constexpr char kArtifactNotFound[] = "ArtifactNotFound";
// The artifact's files cannot be parsed.
inline constexpr char kInvalidArtifact[] = "InvalidArtifact";
// The database has rejected a statement.
inline constexpr char kStatementFailed[] = "StatementFailed";
// Another session has kept the database lock for too long (hold-the-database-lock).
inline constexpr char kDatabaseLocked[] = "DatabaseLocked";
// The URL leads to another database than the plan's (name-the-opened-database).
inline constexpr char kWrongDatabase[] = "WrongDatabase";
// The executor was not ready before PTAH_DISPATCH_NOT_AFTER, and ran no SQL (start-nothing-late).
inline constexpr char kDispatchDeadlineExceeded[] = "DispatchDeadlineExceeded";
}  // namespace error_code

// At the deadline the executor signals its child to stop, and kills it after this fraction of the
// termination grace period (end-the-run-in-time, leave-time-for-the-frame).
inline constexpr int kStopShareNumerator = 2;
inline constexpr int kStopShareDenominator = 3;

}  // namespace lifecycle::api

#endif  // LIFECYCLE_API_RUNNER_CONTRACT_H_
